CREATE TABLE rollcall_directories (customer varchar(63) PRIMARY KEY, directory text NOT NULL,
    revision bigint NOT NULL DEFAULT 0);
CREATE TABLE rollcall_links (id serial PRIMARY KEY, customer varchar(63) NOT NULL, login varchar(255) NOT NULL,
    user_id text NOT NULL, user_key text NOT NULL, state text NOT NULL, UNIQUE (customer, login));
INSERT INTO logins (id, email, name, verified) VALUES
    (1, 'owner@v0-11-0.example', NULL, True),
    (2, 'gil@v0-11-0.example', NULL, True),
    (3, 'ann@v0-11-0.example', 'Kim Lee', True),
    (4, 'bob@v0-11-0.example', 'Kim Lee', True),
    (5, 'cem@v0-11-0.example', 'Kim Lee', True),
    (6, 'dan@v0-11-0.example', 'Kim Lee', True),
    (7, 'eve@v0-11-0.example', 'Kim Lee', True),
    (8, 'fay@v0-11-0.example', 'Kim Lee', True),
    (9, 'hal@v0-11-0.example', 'Kim Lee', True),
    (10, 'ivy@v0-11-0.example', 'Kim Lee', True);
INSERT INTO memberships (org, login_id, role) VALUES
    ('v0-11-0', 1, 'owner'),
    ('v0-11-0', 2, 'guest'),
    ('v0-11-0', 3, 'member'),
    ('v0-11-0', 6, 'member'),
    ('v0-11-0', 7, 'admin'),
    ('v0-11-0', 9, 'member'),
    ('v0-11-0', 10, 'member');
INSERT INTO rollcall_directories (customer, directory, revision) VALUES
    ('v0-11-0', '{directory}', 20);
INSERT INTO rollcall_links (customer, login, user_id, user_key, state) VALUES
    ('v0-11-0', '1', '{owner}', 'key-of-owner', '7af289771b81696de891389371af4c6138dbee130b791a19c67373bcfe12e968'),
    ('v0-11-0', '10', '{ivy}', 'key-of-ivy', 'bed643ccf4b8a4210f05401d1818debe4341196d187caedbc400db98d054094e?!'),
    ('v0-11-0', '2', '', '', ''),
    ('v0-11-0', '3', '{ann}', 'key-of-ann', 'a72987868f0095c22832d6ffa7d3c1c34bd88d50952fc51d16f8cc2b1d71703f'),
    ('v0-11-0', '4', '{bob}', 'key-of-bob', ''),
    ('v0-11-0', '5', '{cem}', 'key-of-cem', ''),
    ('v0-11-0', '6', '{dan}', 'key-of-dan', '95c40a809e66c842c268e8ee6525ed10710132c0d3889fbea14e86289a576a9a'),
    ('v0-11-0', '7', '{eve}', 'key-of-eve', '3ed1f9d5073bda946ccc55b3ff47a70f1a36238e09608e78d5f656f847195f60'),
    ('v0-11-0', '8', '{fay}', 'key-of-fay', 'out'),
    ('v0-11-0', '9', '{hal}', 'key-of-hal', 'leaving');
