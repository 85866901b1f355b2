CREATE TABLE rollcall_directories (customer varchar(63) PRIMARY KEY, directory text NOT NULL,
    revision bigint NOT NULL DEFAULT 0);
CREATE TABLE rollcall_links (id serial PRIMARY KEY, customer varchar(63) NOT NULL, login varchar(255) NOT NULL,
    user_id text NOT NULL, user_key text NOT NULL, state text NOT NULL, UNIQUE (customer, login));
INSERT INTO logins (id, email, name, verified) VALUES
    (1, 'owner@v0-10-0.example', NULL, True),
    (2, 'gil@v0-10-0.example', NULL, True),
    (3, 'ann@v0-10-0.example', 'Kim Lee', True),
    (4, 'bob@v0-10-0.example', 'Kim Lee', True),
    (5, 'cem@v0-10-0.example', 'Kim Lee', True),
    (6, 'dan@v0-10-0.example', 'Kim Lee', True),
    (7, 'eve@v0-10-0.example', 'Kim Lee', True),
    (8, 'fay@v0-10-0.example', 'Kim Lee', True),
    (9, 'hal@v0-10-0.example', 'Kim Lee', True),
    (10, 'ivy@v0-10-0.example', 'Kim Lee', True);
INSERT INTO memberships (org, login_id, role) VALUES
    ('v0-10-0', 1, 'owner'),
    ('v0-10-0', 2, 'guest'),
    ('v0-10-0', 3, 'member'),
    ('v0-10-0', 6, 'member'),
    ('v0-10-0', 7, 'admin'),
    ('v0-10-0', 9, 'member'),
    ('v0-10-0', 10, 'member');
INSERT INTO rollcall_directories (customer, directory, revision) VALUES
    ('v0-10-0', '{directory}', 16);
INSERT INTO rollcall_links (customer, login, user_id, user_key, state) VALUES
    ('v0-10-0', '1', '{owner}', 'key-of-owner', 'a94cc09526bc5382be70eda0b737144c04592ece46906710c9a69f297bd4f8d1'),
    ('v0-10-0', '10', '{ivy}', 'key-of-ivy', 'b96e28b1616974006b7901497013cc7a91b4bf61bf6a7e85164fa6592cccd953'),
    ('v0-10-0', '2', '', '', ''),
    ('v0-10-0', '3', '{ann}', 'key-of-ann', '8d27dc586934f294891dabe4ca7f4c53aa077249303ccf4e159d5e797f65499e'),
    ('v0-10-0', '4', '{bob}', 'key-of-bob', ''),
    ('v0-10-0', '5', '{cem}', 'key-of-cem', ''),
    ('v0-10-0', '6', '{dan}', 'key-of-dan', 'deb68a499c71877a0ba850d30f0a9e0a8d91fe26437b8a1cbd2fa209316463a7'),
    ('v0-10-0', '7', '{eve}', 'key-of-eve', 'df2ff1b704bad294a390bbe1ec80d5f1d85f535db09a49d11a580796e62ee054'),
    ('v0-10-0', '8', '{fay}', 'key-of-fay', 'out'),
    ('v0-10-0', '9', '{hal}', 'key-of-hal', 'b157c50569dd4987a91354e72e711219fe44461338280c637442def2c00a6cee');
