-- The application of company.py. Its store is SQL, so that both languages run the same.
-- Each function `store_NAME` is a method. It gets the customer and the method's further arguments.
CREATE TABLE logins (
    id SERIAL PRIMARY KEY, email TEXT UNIQUE, verified BOOLEAN DEFAULT true,
    staff BOOLEAN DEFAULT false, password TEXT);
CREATE INDEX ON logins (lower(email));
CREATE TABLE members (
    org TEXT, login INT, role TEXT, groups JSONB DEFAULT '[]', serial SERIAL,
    PRIMARY KEY (login, org));

-- A customer without a row here has no limit.
CREATE TABLE seats (org TEXT PRIMARY KEY, total INT);

-- Every login also belongs to each of these, so the library renames none while there is one.
CREATE TABLE workspaces (org TEXT);
INSERT INTO workspaces VALUES ('personal');

-- No rollback resets a sequence, so these also count the calls that were undone.
CREATE SEQUENCE searches;
CREATE SEQUENCE creations;
CREATE SEQUENCE admissions;

-- A record comes last, so that a constraint on it fails a method that has written.
CREATE FUNCTION note(method TEXT, customer TEXT, subject JSONB) RETURNS VOID LANGUAGE sql AS $$
    INSERT INTO calls (callback, subject)
    VALUES (method, subject || jsonb_build_object('customer', customer))
$$;

CREATE FUNCTION store_members(customer TEXT, args JSONB) RETURNS JSON LANGUAGE plpgsql AS $$
DECLARE ids INT[];
BEGIN
    PERFORM note('members', customer, jsonb_build_object('ids', args -> 0));
    IF args -> 0 = 'null' THEN
        ids = ARRAY(SELECT login FROM members WHERE org = customer);
    ELSE
        ids = ARRAY(SELECT jsonb_array_elements_text(args -> 0));
    END IF;
    RETURN (SELECT coalesce(json_agg(member), '[]') FROM unnest(ids) wanted, LATERAL (
        SELECT id, email, NULL AS name, verified, staff,
               json_build_object(org, ARRAY[role]) AS roles
        FROM members JOIN logins ON id = login
        WHERE login = wanted AND org = customer OFFSET 0) member);
END $$;

CREATE FUNCTION store_login(customer TEXT, args JSONB) RETURNS JSON LANGUAGE sql AS $$
    SELECT to_json(one) FROM (
        SELECT id, email, NULL AS name, verified, staff, (
            SELECT coalesce(json_object_agg(org, ARRAY[role]), '{}') FROM (
                SELECT org, role FROM members WHERE login = id
                UNION ALL SELECT org, 'member' FROM workspaces) held) AS roles
        FROM logins WHERE id = (args ->> 0)::INT) one
$$;

CREATE FUNCTION store_holders(customer TEXT, args JSONB) RETURNS JSON LANGUAGE sql AS $$
    SELECT nextval('searches');
    SELECT coalesce(json_agg(id), '[]') FROM logins WHERE lower(email) = args ->> 0
$$;

CREATE FUNCTION store_add_login(customer TEXT, args JSONB) RETURNS INT LANGUAGE plpgsql AS $$
DECLARE added INT;
BEGIN
    PERFORM nextval('creations');
    INSERT INTO logins (email) VALUES (args ->> 0) RETURNING id INTO added;
    PERFORM note('add_login', customer, jsonb_build_object('email', args -> 0));
    RETURN added;
END $$;

CREATE FUNCTION store_set_email(customer TEXT, args JSONB) RETURNS VOID LANGUAGE sql AS $$
    UPDATE logins SET email = args ->> 1, verified = true WHERE id = (args ->> 0)::INT
$$;

CREATE FUNCTION store_end_credentials(customer TEXT, args JSONB) RETURNS VOID LANGUAGE sql AS $$
    UPDATE logins SET password = NULL WHERE id = (args ->> 0)::INT
$$;

CREATE FUNCTION store_add_member(customer TEXT, args JSONB) RETURNS VOID LANGUAGE sql AS $$
    INSERT INTO members VALUES (customer, (args ->> 0)::INT, args -> 1 ->> 0)
$$;

CREATE FUNCTION store_set_roles(customer TEXT, args JSONB) RETURNS VOID LANGUAGE sql AS $$
    UPDATE members SET role = args -> 2 ->> 0
    WHERE org = customer AND login = (args ->> 0)::INT AND role = args -> 1 ->> 0
$$;

CREATE FUNCTION store_remove_member(customer TEXT, args JSONB) RETURNS VOID LANGUAGE sql AS $$
    DELETE FROM members WHERE org = customer AND login = (args ->> 0)::INT
$$;

CREATE FUNCTION store_has_seat(customer TEXT, args JSONB) RETURNS BOOLEAN LANGUAGE sql AS $$
    SELECT NOT EXISTS (SELECT FROM seats WHERE org = customer
                       AND total <= (SELECT count(*) FROM members WHERE org = customer))
$$;

-- The record of a leaver has only `customer`, `id` and `open`.
CREATE FUNCTION store_synced(customer TEXT, args JSONB) RETURNS VOID LANGUAGE plpgsql AS $$
BEGIN
    IF args -> 1 = 'null' THEN
        PERFORM note('synced', customer, jsonb_build_object('id', args -> 0, 'open', false));
        RETURN;
    END IF;
    PERFORM nextval('admissions');
    UPDATE members SET groups = args -> 1 -> 'groups'
    WHERE org = customer AND login = (args ->> 0)::INT;
    PERFORM note('synced', customer, args -> 1);
END $$;

CREATE FUNCTION on_group(team JSONB) RETURNS VOID LANGUAGE sql AS $$
    INSERT INTO calls (callback, subject) VALUES ('group', team)
$$;
