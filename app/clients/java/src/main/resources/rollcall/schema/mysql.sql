-- The tables of Rollcall's mirror, for MySQL. Copy this file into your migrations.

-- A negative revision is the negated time of a disconnection that Rollcall has not acknowledged.
CREATE TABLE rollcall_directories (
    customer varchar(63) PRIMARY KEY,
    directory text NOT NULL,
    revision bigint NOT NULL DEFAULT 0
);

-- The default collation ignores case, and so could confuse the ids of two logins.
-- A state may end in question marks and an exclamation mark, if the email may be outdated.
CREATE TABLE rollcall_links (
    id serial PRIMARY KEY,
    customer varchar(63) NOT NULL,
    login varchar(255) NOT NULL,
    user_id text NOT NULL,
    user_key text NOT NULL,
    state text NOT NULL,
    UNIQUE (customer, login)
) COLLATE utf8mb4_0900_bin;
