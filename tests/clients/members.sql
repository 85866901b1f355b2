-- The application of company.py. Its callbacks are SQL, so that both languages run the same.
CREATE TABLE logins (id SERIAL PRIMARY KEY, email TEXT UNIQUE, verified BOOLEAN DEFAULT true);
CREATE TABLE members (
    org TEXT, login INT, role TEXT, groups JSONB DEFAULT '[]', serial SERIAL,
    PRIMARY KEY (login, org));

-- No rollback resets a sequence, so these also count the callbacks that were undone.
CREATE SEQUENCE creations;
CREATE SEQUENCE admissions;

CREATE FUNCTION on_list(asked JSONB) RETURNS JSON LANGUAGE plpgsql AS $$
DECLARE ids INT[];
BEGIN
    INSERT INTO calls (callback, subject) VALUES ('list', asked);
    IF asked -> 'ids' = 'null' THEN
        ids = ARRAY(SELECT login FROM members WHERE org = asked ->> 'customer');
    ELSE
        ids = ARRAY(SELECT jsonb_array_elements_text(asked -> 'ids'));
    END IF;
    RETURN (SELECT coalesce(json_agg(member), '[]') FROM unnest(ids) wanted, LATERAL (
        SELECT id, CASE WHEN verified THEN email END AS email, role = 'owner' AS keep
        FROM members JOIN logins ON id = login
        WHERE login = wanted AND org = asked ->> 'customer' OFFSET 0) member);
END $$;

CREATE FUNCTION on_create(account JSONB) RETURNS INT LANGUAGE plpgsql AS $$
BEGIN
    PERFORM nextval('creations');
    IF account ->> 'email' ~ '^outsider' OR account -> 'owned' = '[]' THEN RETURN NULL; END IF;
    INSERT INTO calls (callback, subject) VALUES ('create', account);
    INSERT INTO logins (email) VALUES (account ->> 'email') ON CONFLICT DO NOTHING;
    RETURN (SELECT id FROM logins WHERE email = account ->> 'email' AND verified);
END $$;

CREATE FUNCTION on_changed(account JSONB) RETURNS VOID LANGUAGE plpgsql AS $$
BEGIN
    IF account -> 'open' THEN
        PERFORM nextval('admissions');
        INSERT INTO members SELECT
            account ->> 'customer', id,
            coalesce(account -> 'roles' ->> 0, 'member'), account -> 'groups'
        FROM logins WHERE id = (account ->> 'id')::INT
        ON CONFLICT (login, org) DO UPDATE
        SET role = coalesce(account -> 'roles' ->> 0, members.role), groups = excluded.groups;
    ELSE
        DELETE FROM members WHERE org = account ->> 'customer' AND login = (account ->> 'id')::INT;
    END IF;
    INSERT INTO calls (callback, subject) VALUES ('changed', account);
END $$;

CREATE FUNCTION on_group(team JSONB) RETURNS VOID LANGUAGE sql AS $$
    INSERT INTO calls (callback, subject) VALUES ('group', team)
$$;
