CREATE TABLE rollcall_directories (customer varchar(63) PRIMARY KEY, directory text NOT NULL,
    revision bigint NOT NULL DEFAULT 0);
CREATE TABLE rollcall_links (id serial PRIMARY KEY, customer varchar(63) NOT NULL, login varchar(255) NOT NULL,
    user_id text NOT NULL, user_key text NOT NULL, state text NOT NULL, UNIQUE (customer, login));
INSERT INTO logins (id, email, name, verified) VALUES
    (1, 'owner@v0-12-0.example', NULL, True),
    (2, 'gil@v0-12-0.example', NULL, True),
    (3, 'ann@v0-12-0.example', 'Kim Lee', True),
    (4, 'bob@v0-12-0.example', 'Kim Lee', True),
    (5, 'cem@v0-12-0.example', 'Kim Lee', True),
    (6, 'dan@v0-12-0.example', 'Kim Lee', True),
    (7, 'eve@v0-12-0.example', 'Kim Lee', True),
    (8, 'fay@v0-12-0.example', 'Kim Lee', True),
    (9, 'hal@v0-12-0.example', 'Kim Lee', True),
    (10, 'ivy@v0-12-0.example', 'Kim Lee', True);
INSERT INTO memberships (org, login_id, role) VALUES
    ('v0-12-0', 1, 'owner'),
    ('v0-12-0', 2, 'guest'),
    ('v0-12-0', 3, 'member'),
    ('v0-12-0', 6, 'member'),
    ('v0-12-0', 7, 'admin'),
    ('v0-12-0', 9, 'member'),
    ('v0-12-0', 10, 'member');
INSERT INTO rollcall_directories (customer, directory, revision) VALUES
    ('v0-12-0', '{directory}', 20);
INSERT INTO rollcall_links (customer, login, user_id, user_key, state) VALUES
    ('v0-12-0', '1', '{owner}', 'key-of-owner', '39eb75efea6b0a590bbb829dff445c0c00ddb33dda08913051daf16b1c60d970'),
    ('v0-12-0', '10', '{ivy}', 'key-of-ivy', '779209cb8ac8872d5350bb977cef0098b39be3d2b742e2d3f89e39db45eaac67?!'),
    ('v0-12-0', '2', '', '', ''),
    ('v0-12-0', '3', '{ann}', 'key-of-ann', '8d8c5b6dfaf89707e240d6b93788f7943b549bcbbdbc1da3ffa612e5a8caf91c'),
    ('v0-12-0', '4', '{bob}', 'key-of-bob', ''),
    ('v0-12-0', '5', '{cem}', 'key-of-cem', ''),
    ('v0-12-0', '6', '{dan}', 'key-of-dan', 'ce1cb36644cd8d0a6428af9117a0d10b6d5c2d2fe45b26b1826f18aef8e5e8a1'),
    ('v0-12-0', '7', '{eve}', 'key-of-eve', '58b6e4cb3429ce3a74759b4ea7143033b9fa0a6485f3c6f58c135e20900ba948'),
    ('v0-12-0', '8', '{fay}', 'key-of-fay', 'out'),
    ('v0-12-0', '9', '{hal}', 'key-of-hal', 'leaving');
