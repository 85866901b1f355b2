CREATE TABLE rollcall_directories (customer varchar(63) PRIMARY KEY, directory text NOT NULL,
    revision bigint NOT NULL DEFAULT 0);
CREATE TABLE rollcall_links (id serial PRIMARY KEY, customer varchar(63) NOT NULL, login varchar(255) NOT NULL,
    user_id text NOT NULL, user_key text NOT NULL, state text NOT NULL, UNIQUE (customer, login));
INSERT INTO logins (id, email, name, verified) VALUES
    (1, 'owner@v0-15-0.example', NULL, True),
    (2, 'gil@v0-15-0.example', NULL, True),
    (3, 'ann@v0-15-0.example', 'Kim Lee', True),
    (4, 'bob@v0-15-0.example', 'Kim Lee', True),
    (5, 'cem@v0-15-0.example', 'Kim Lee', True),
    (6, 'dan@v0-15-0.example', 'Kim Lee', True),
    (7, 'eve@v0-15-0.example', 'Kim Lee', True),
    (8, 'fay@v0-15-0.example', 'Kim Lee', True),
    (9, 'hal@v0-15-0.example', 'Kim Lee', True),
    (10, 'ivy@v0-15-0.example', 'Kim Lee', True);
INSERT INTO memberships (org, login_id, role) VALUES
    ('v0-15-0', 1, 'owner'),
    ('v0-15-0', 2, 'guest'),
    ('v0-15-0', 3, 'member'),
    ('v0-15-0', 6, 'member'),
    ('v0-15-0', 7, 'admin'),
    ('v0-15-0', 9, 'member'),
    ('v0-15-0', 10, 'member');
INSERT INTO rollcall_directories (customer, directory, revision) VALUES
    ('v0-15-0', '{directory}', 20);
INSERT INTO rollcall_links (customer, login, user_id, user_key, state) VALUES
    ('v0-15-0', '1', '{owner}', 'key-of-owner', '1feb7f242e702d811eca4bb4f895abc9087933e20b9703c3f88fad4f09b9da3c'),
    ('v0-15-0', '10', '{ivy}', 'key-of-ivy', '86e3e21e70acc5d205525c6cef6f8171ff0b015896347a2c22cd3724aafb1741?!'),
    ('v0-15-0', '2', '', '', ''),
    ('v0-15-0', '3', '{ann}', 'key-of-ann', '64da0ff6e17b6965958747be91aae1c33b00c70b53c012629d6060189abae0fd'),
    ('v0-15-0', '4', '{bob}', 'key-of-bob', ''),
    ('v0-15-0', '5', '{cem}', 'key-of-cem', ''),
    ('v0-15-0', '6', '{dan}', 'key-of-dan', '2bd295bf8da471580ed85e5a63da9615d4af703623c3a7ffae2bd7997e44e64d'),
    ('v0-15-0', '7', '{eve}', 'key-of-eve', '596454347bd7385c719fe672b63971fafe7b919e770670528d19ef0a83765e03'),
    ('v0-15-0', '8', '{fay}', 'key-of-fay', 'out'),
    ('v0-15-0', '9', '{hal}', 'key-of-hal', 'leaving');
