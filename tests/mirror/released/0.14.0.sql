CREATE TABLE rollcall_directories (customer varchar(63) PRIMARY KEY, directory text NOT NULL,
    revision bigint NOT NULL DEFAULT 0);
CREATE TABLE rollcall_links (id serial PRIMARY KEY, customer varchar(63) NOT NULL, login varchar(255) NOT NULL,
    user_id text NOT NULL, user_key text NOT NULL, state text NOT NULL, UNIQUE (customer, login));
INSERT INTO logins (id, email, name, verified) VALUES
    (1, 'owner@v0-14-0.example', NULL, True),
    (2, 'gil@v0-14-0.example', NULL, True),
    (3, 'ann@v0-14-0.example', 'Kim Lee', True),
    (4, 'bob@v0-14-0.example', 'Kim Lee', True),
    (5, 'cem@v0-14-0.example', 'Kim Lee', True),
    (6, 'dan@v0-14-0.example', 'Kim Lee', True),
    (7, 'eve@v0-14-0.example', 'Kim Lee', True),
    (8, 'fay@v0-14-0.example', 'Kim Lee', True),
    (9, 'hal@v0-14-0.example', 'Kim Lee', True),
    (10, 'ivy@v0-14-0.example', 'Kim Lee', True);
INSERT INTO memberships (org, login_id, role) VALUES
    ('v0-14-0', 1, 'owner'),
    ('v0-14-0', 2, 'guest'),
    ('v0-14-0', 3, 'member'),
    ('v0-14-0', 6, 'member'),
    ('v0-14-0', 7, 'admin'),
    ('v0-14-0', 9, 'member'),
    ('v0-14-0', 10, 'member');
INSERT INTO rollcall_directories (customer, directory, revision) VALUES
    ('v0-14-0', '{directory}', 20);
INSERT INTO rollcall_links (customer, login, user_id, user_key, state) VALUES
    ('v0-14-0', '1', '{owner}', 'key-of-owner', '5198694cb90dc34b761688ecb878bfc39afe5054c612625fc910e2bb159f7475'),
    ('v0-14-0', '10', '{ivy}', 'key-of-ivy', '7445997e8b3bc92e5059bdd1c8cf8faccf305dfa8f341ff98d813f0ee90bb486?!'),
    ('v0-14-0', '2', '', '', ''),
    ('v0-14-0', '3', '{ann}', 'key-of-ann', 'e1cb7b73d2d00bb10660a90a797394f366fba44b37fedb254cadd3248762053a'),
    ('v0-14-0', '4', '{bob}', 'key-of-bob', ''),
    ('v0-14-0', '5', '{cem}', 'key-of-cem', ''),
    ('v0-14-0', '6', '{dan}', 'key-of-dan', '8981ff01d0b87fcc9a1544dbfd1ea690473bc6e5e2ddcc9cae4fa157bc239861'),
    ('v0-14-0', '7', '{eve}', 'key-of-eve', '2817dfff4c1c3e3211e830f5783eb0f7d25123389ce1549752271e172bb34a27'),
    ('v0-14-0', '8', '{fay}', 'key-of-fay', 'out'),
    ('v0-14-0', '9', '{hal}', 'key-of-hal', 'leaving');
