CREATE TABLE rollcall_directories (customer varchar(63) PRIMARY KEY, directory text NOT NULL,
    revision bigint NOT NULL DEFAULT 0);
CREATE TABLE rollcall_links (id serial PRIMARY KEY, customer varchar(63) NOT NULL, login varchar(255) NOT NULL,
    user_id text NOT NULL, user_key text NOT NULL, state text NOT NULL, UNIQUE (customer, login));
INSERT INTO logins (id, email, name, verified) VALUES
    (1, 'owner@v0-13-0.example', NULL, True),
    (2, 'gil@v0-13-0.example', NULL, True),
    (3, 'ann@v0-13-0.example', 'Kim Lee', True),
    (4, 'bob@v0-13-0.example', 'Kim Lee', True),
    (5, 'cem@v0-13-0.example', 'Kim Lee', True),
    (6, 'dan@v0-13-0.example', 'Kim Lee', True),
    (7, 'eve@v0-13-0.example', 'Kim Lee', True),
    (8, 'fay@v0-13-0.example', 'Kim Lee', True),
    (9, 'hal@v0-13-0.example', 'Kim Lee', True),
    (10, 'ivy@v0-13-0.example', 'Kim Lee', True);
INSERT INTO memberships (org, login_id, role) VALUES
    ('v0-13-0', 1, 'owner'),
    ('v0-13-0', 2, 'guest'),
    ('v0-13-0', 3, 'member'),
    ('v0-13-0', 6, 'member'),
    ('v0-13-0', 7, 'admin'),
    ('v0-13-0', 9, 'member'),
    ('v0-13-0', 10, 'member');
INSERT INTO rollcall_directories (customer, directory, revision) VALUES
    ('v0-13-0', '{directory}', 20);
INSERT INTO rollcall_links (customer, login, user_id, user_key, state) VALUES
    ('v0-13-0', '1', '{owner}', 'key-of-owner', 'a6a61251d1961370ad4d411d520a27c1c0d489190bf55787aab03dbf4e212267'),
    ('v0-13-0', '10', '{ivy}', 'key-of-ivy', '239999586749e1d02e9b228a274606e06c0fcb984df4edc82d000a2c1af77bb4?!'),
    ('v0-13-0', '2', '', '', ''),
    ('v0-13-0', '3', '{ann}', 'key-of-ann', 'e0a787a452bd539828a003c6750a1028ce173c78fffb37c8c5af4eb34615b473'),
    ('v0-13-0', '4', '{bob}', 'key-of-bob', ''),
    ('v0-13-0', '5', '{cem}', 'key-of-cem', ''),
    ('v0-13-0', '6', '{dan}', 'key-of-dan', '646335f7907a14f88f9e5eeee61a818a35038380305a2499f502216e7bea8ab9'),
    ('v0-13-0', '7', '{eve}', 'key-of-eve', '64f7a923ef1055bd426421d632ac974be83c6b61ed48edcb2f0497787d1fefb4'),
    ('v0-13-0', '8', '{fay}', 'key-of-fay', 'out'),
    ('v0-13-0', '9', '{hal}', 'key-of-hal', 'leaving');
