-- The tables of Rollcall's mirror, for PostgreSQL. Copy this file into your migrations.

-- A negative revision is the negated time of a disconnection that Rollcall has not acknowledged.
CREATE TABLE rollcall_directories (
    customer varchar(63) PRIMARY KEY,
    directory text NOT NULL,
    revision bigint NOT NULL DEFAULT 0
);

-- A state may end in question marks and an exclamation mark, if the email may be outdated.
CREATE TABLE rollcall_links (
    id serial PRIMARY KEY,
    customer varchar(63) NOT NULL,
    login varchar(255) NOT NULL,
    user_id text NOT NULL,
    user_key text NOT NULL,
    state text NOT NULL,
    UNIQUE (customer, login)
);

-- Supabase grants new tables to the roles anon and authenticated, and its public API then serves them.
DO $$ DECLARE command text; BEGIN
    FOR command IN
        SELECT format('REVOKE ALL ON %s FROM %s CASCADE', pg_class.oid::regclass,
            string_agg(DISTINCT grantee::regrole::text, ', ')) AS revocation
        FROM pg_class LEFT JOIN pg_attribute ON attrelid = pg_class.oid, aclexplode(relacl || attacl)
        WHERE grantee IN (to_regrole('anon'), to_regrole('authenticated')) AND grantee <> relowner
            AND pg_class.oid IN (to_regclass('rollcall_directories'), to_regclass('rollcall_links'),
                to_regclass(pg_get_serial_sequence('rollcall_links', 'id')))
        GROUP BY pg_class.oid
    LOOP EXECUTE command; END LOOP;
END $$;
