-- Two customers that have not yet connected an identity provider. Bob works for both.
INSERT INTO "Customer" (id, name) VALUES
    ('birch', 'Birch'),
    ('oak', 'Oak');

INSERT INTO "User" (id, name, email, "emailVerified") VALUES
    ('ann', 'Ann Lee', 'ann@birch.example', now()),
    ('bob', 'Bob Varga', 'bob@birch.example', now()),
    ('cy', 'Cy Fox', 'cy@birch.example', now()),
    ('dee', 'Dee Park', 'dee@oak.example', now());

INSERT INTO "Membership" ("customerId", "userId", role) VALUES
    ('birch', 'ann', 'owner'),
    ('birch', 'bob', 'member'),
    ('birch', 'cy', 'member'),
    ('oak', 'dee', 'owner'),
    ('oak', 'bob', 'member');
