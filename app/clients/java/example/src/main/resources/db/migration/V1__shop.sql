CREATE TABLE logins (id bigserial PRIMARY KEY, email varchar(255) UNIQUE, name text,
    verified boolean NOT NULL DEFAULT false, staff boolean NOT NULL DEFAULT false, password_digest text NOT NULL);
CREATE TABLE memberships (id bigserial PRIMARY KEY, org varchar(63) NOT NULL,
    login_id bigint NOT NULL REFERENCES logins (id), role text NOT NULL, UNIQUE (org, login_id));
CREATE INDEX memberships_by_login ON memberships (login_id);
