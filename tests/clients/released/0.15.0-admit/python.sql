CREATE TABLE public.rollcall_accounts (
    customer text NOT NULL,
    id text NOT NULL,
    user_id text,
    entered_key text,
    user_key text,
    subject text,
    address text,
    data text NOT NULL
);
CREATE TABLE public.rollcall_customers (
    name text NOT NULL,
    data text NOT NULL
);
CREATE TABLE public.rollcall_items (
    customer text NOT NULL,
    kind text NOT NULL,
    id text NOT NULL,
    data text NOT NULL
);
CREATE TABLE public.rollcall_memberships (
    customer text NOT NULL,
    group_id text NOT NULL,
    member_id text NOT NULL,
    stamp bigint NOT NULL
);
INSERT INTO public.rollcall_accounts VALUES ('birch', '3', NULL, NULL, NULL, NULL, 'kim@agency.example', '{"customer": "birch", "id": "3", "name": "kim@agency.example", "email": "kim@agency.example", "roles": null, "open": true, "guest": true, "erased": false, "user_id": null, "ticket": "birch:3:8186b7988eed3835884d4ca3ef3c456d", "former_ids": ["3"], "issuer": null, "subject": null, "entered_key": null, "user_key": null, "stamp": 3, "unproven": false, "leaver": null, "namesake": null}');
INSERT INTO public.rollcall_accounts VALUES ('birch', '1', '1', 'k-ann', 'k-ann', 'k-ann', 'ann@b.example', '{"customer": "birch", "id": "1", "name": "ann@b.example", "email": "ann@b.example", "roles": ["editor"], "open": true, "guest": false, "erased": false, "user_id": "1", "ticket": "birch:1:33a9913199b523e41af3fd6a531d0417", "profile": {"given_name": null, "family_name": null, "title": null, "department": null, "manager": null}, "former_ids": [], "issuer": "https://id.birch.example", "subject": "k-ann", "entered_key": "k-ann", "user_key": "k-ann", "stamp": 8, "unproven": false, "leaver": null, "namesake": null}');
INSERT INTO public.rollcall_accounts VALUES ('birch', '2', '2', 'k-bob', NULL, 'k-bob', 'bob@b.example', '{"customer": "birch", "id": "2", "name": "bob@b.example", "email": "bob@b.example", "roles": [], "open": false, "guest": false, "erased": false, "user_id": "2", "former_ids": [], "issuer": "https://id.birch.example", "subject": "k-bob", "entered_key": "k-bob", "user_key": null, "stamp": 9, "unproven": false, "leaver": "left", "namesake": null}');
INSERT INTO public.rollcall_accounts VALUES ('birch', '5', '5', 'k-heir', 'k-heir', 'k-heir', 'cy@b.example', '{"customer": "birch", "id": "5", "name": "cy@b.example", "email": "cy@b.example", "roles": ["editor"], "open": true, "guest": false, "erased": false, "user_id": "5", "ticket": "birch:5:1abca3dad28fb41558625118ce2a7107", "profile": {"given_name": null, "family_name": null, "title": null, "department": null, "manager": null}, "former_ids": [], "issuer": "https://id.birch.example", "subject": "k-heir", "entered_key": "k-heir", "user_key": "k-heir", "stamp": 15, "unproven": false, "leaver": null, "namesake": null}');
INSERT INTO public.rollcall_accounts VALUES ('birch', '4', '6', 'k-cy', 'k-cy', 'k-cy', 'fox@b.example', '{"customer": "birch", "id": "4", "name": "fox@b.example", "email": "fox@b.example", "roles": ["editor"], "open": true, "guest": false, "erased": false, "user_id": "6", "ticket": "birch:4:da719455a5a899c61b7bd0894815d97a", "profile": {"given_name": null, "family_name": null, "title": null, "department": null, "manager": null}, "former_ids": ["4"], "issuer": "https://id.birch.example", "subject": "k-cy", "entered_key": "k-cy", "user_key": "k-cy", "stamp": 17, "unproven": false, "leaver": null, "namesake": null}');
INSERT INTO public.rollcall_accounts VALUES ('birch', '6', '7', 'k-dee', 'k-dee', 'k-dee', 'dee@b.example', '{"customer": "birch", "id": "6", "name": "dee@b.example", "email": "dee@b.example", "roles": [], "open": false, "guest": false, "erased": false, "user_id": "7", "provided": true, "former_ids": [], "issuer": "https://id.birch.example", "subject": "k-dee", "entered_key": "k-dee", "user_key": "k-dee", "stamp": 31, "unproven": false, "leaver": "left", "namesake": null}');
INSERT INTO public.rollcall_accounts VALUES ('birch', '7', NULL, NULL, NULL, NULL, NULL, '{"customer": "birch", "id": "7", "name": null, "email": null, "roles": ["editor"], "open": false, "guest": false, "erased": false, "user_id": null, "previous_id": "7", "former_ids": [], "issuer": null, "subject": null, "entered_key": null, "user_key": null, "stamp": 35, "unproven": false, "leaver": null, "namesake": null, "removed": true}');
INSERT INTO public.rollcall_accounts VALUES ('birch', '8', NULL, NULL, NULL, NULL, NULL, '{"customer": "birch", "id": "8", "name": null, "email": null, "roles": ["editor"], "open": false, "guest": false, "erased": false, "user_id": null, "previous_id": "8", "former_ids": [], "issuer": null, "subject": null, "entered_key": null, "user_key": null, "stamp": 35, "unproven": false, "leaver": null, "namesake": null, "removed": true}');
INSERT INTO public.rollcall_accounts VALUES ('birch', '9', '8', 'k-eve', 'k-eve', 'k-eve', 'eve@b.example', '{"customer": "birch", "id": "9", "name": "eve@b.example", "email": "eve@b.example", "roles": ["editor"], "open": true, "guest": false, "erased": false, "user_id": "8", "ticket": "birch:9:24c2dfeb8d5f981043abcbb5501bbde5", "groups": ["g4"], "profile": {"given_name": null, "family_name": null, "title": null, "department": null, "manager": null}, "former_ids": [], "issuer": "https://id.birch.example", "subject": "k-eve", "entered_key": "k-eve", "user_key": "k-eve", "stamp": 35, "unproven": false, "leaver": null, "namesake": null}');
INSERT INTO public.rollcall_accounts VALUES ('birch', '10', '9', 'k-zoë', 'k-zoë', 'k-zoë', 'zoë@b.example', '{"customer": "birch", "id": "10", "name": "zo\u00eb@b.example", "email": "zo\u00eb@b.example", "roles": ["editor"], "open": true, "guest": false, "erased": false, "user_id": "9", "ticket": "birch:10:6550a531c88c908b9d59e0ad54476b49", "profile": {"given_name": null, "family_name": null, "title": null, "department": null, "manager": null}, "provided": true, "former_ids": [], "issuer": "https://id.birch.example", "subject": "k-zo\u00eb", "entered_key": "k-zo\u00eb", "user_key": "k-zo\u00eb", "stamp": 41, "unproven": false, "leaver": null, "namesake": null}');
INSERT INTO public.rollcall_accounts VALUES ('birch', '11', '10', 'k-leaver', 'k-leaver', 'k-leaver', 'leaver@b.example', '{"customer": "birch", "id": "11", "name": "leaver@b.example", "email": "leaver@b.example", "roles": [], "open": false, "guest": false, "erased": false, "user_id": "10", "provided": true, "former_ids": [], "issuer": "https://id.birch.example", "subject": "k-leaver", "entered_key": "k-leaver", "user_key": "k-leaver", "stamp": 43, "unproven": false, "leaver": "left", "namesake": null}');
INSERT INTO public.rollcall_accounts VALUES ('birch', '12', '11', NULL, NULL, NULL, NULL, '{"customer": "birch", "id": "12", "name": null, "email": null, "roles": ["editor"], "open": false, "guest": false, "erased": true, "user_id": "11", "provided": true, "former_ids": [], "issuer": null, "subject": null, "entered_key": null, "user_key": null, "stamp": 41, "unproven": false, "leaver": "left", "namesake": null}');
INSERT INTO public.rollcall_customers VALUES ('default', '{"name": "default", "connected": false, "issuer": null, "provider": null, "claim": null, "sequence": 0, "released": 0, "warnings": {}, "deleted": [], "survey": {"sequence": 0, "requested": 0, "done": 0, "has_waiting": false}}');
INSERT INTO public.rollcall_customers VALUES ('birch', '{"name": "birch", "connected": true, "issuer": "https://id.birch.example", "provider": "okta", "claim": "sub", "sequence": 45, "released": 0, "warnings": {"quota": "Your users and groups take most of their room, and new ones are refused at the limit; send fewer groups, or ask support for more room."}, "deleted": [], "live": true, "trailing_warnings": {"first": 45, "last": 45}, "survey": {"sequence": 45, "requested": 9, "done": 6, "has_waiting": false}}');
INSERT INTO public.rollcall_items VALUES ('birch', 'directory', 'birch', '{"created": "2027-01-10T06:18:55.858Z"}');
INSERT INTO public.rollcall_items VALUES ('birch', 'user', '10', '{"user": {"id": "10", "active": false, "externalId": "k-leaver", "userName": "leaver@b.example", "name": "leaver@b.example", "email": "leaver@b.example"}, "sequence": 43, "roles": [], "confirmed": true, "profile": {"given_name": null, "family_name": null, "title": null, "department": null, "manager": null}}');
INSERT INTO public.rollcall_items VALUES ('birch', 'user', '2', '{"user": {"id": "2", "active": false, "externalId": null, "userName": "bob@b.example", "name": "bob@b.example", "email": "bob@b.example"}, "sequence": 9, "roles": [], "confirmed": true, "profile": {"given_name": null, "family_name": null, "title": null, "department": null, "manager": null}}');
INSERT INTO public.rollcall_items VALUES ('birch', 'user', '3', '{"user": {"id": "3", "active": false, "externalId": null, "userName": "kim@agency.example", "name": "kim@agency.example", "email": "kim@agency.example"}, "sequence": 10, "roles": [], "confirmed": true, "profile": {"given_name": null, "family_name": null, "title": null, "department": null, "manager": null}}');
INSERT INTO public.rollcall_items VALUES ('birch', 'user', '1', '{"user": {"id": "1", "active": true, "externalId": "k-ann", "userName": "ann@b.example", "name": "ann@b.example", "email": "ann@b.example"}, "sequence": 8, "roles": ["editor"], "confirmed": true, "profile": {"given_name": null, "family_name": null, "title": null, "department": null, "manager": null}}');
INSERT INTO public.rollcall_items VALUES ('birch', 'user', '5', '{"user": {"id": "5", "active": true, "externalId": "k-heir", "userName": "cy@b.example", "name": "cy@b.example", "email": "cy@b.example"}, "sequence": 15, "roles": ["editor"], "confirmed": true, "profile": {"given_name": null, "family_name": null, "title": null, "department": null, "manager": null}}');
INSERT INTO public.rollcall_items VALUES ('birch', 'user', '6', '{"user": {"id": "6", "active": true, "externalId": "k-cy", "userName": "fox@b.example", "name": "fox@b.example", "email": "fox@b.example"}, "sequence": 17, "roles": ["editor"], "confirmed": true, "profile": {"given_name": null, "family_name": null, "title": null, "department": null, "manager": null}}');
INSERT INTO public.rollcall_items VALUES ('birch', 'group', 'g2', '{"group": {"customer": "birch", "id": "g2", "key": "k-staff", "name": "Staff", "open": true}, "told": {"customer": "birch", "id": "g2", "key": "k-staff", "name": "Staff", "open": true}, "sequence": 22, "heard": true}');
INSERT INTO public.rollcall_items VALUES ('birch', 'group_key', 'built', '{"ids": []}');
INSERT INTO public.rollcall_items VALUES ('birch', 'group_key', 'be668f4dc9e37dc0f4eb57a1e030e615d17e50eb56451abd7f76a9d381cdf731', '{"ids": ["g2"]}');
INSERT INTO public.rollcall_items VALUES ('birch', 'group', 'g3', '{"group": {"customer": "birch", "id": "g3", "key": "k-sales", "name": "Sales", "open": true}, "told": {"customer": "birch", "id": "g3", "key": "k-sales", "name": "Sales", "open": true}, "sequence": 28, "heard": true}');
INSERT INTO public.rollcall_items VALUES ('birch', 'group_key', 'bc1d8613c69dc1a29c0881f9524ef4c59d5023d643595bcff5fc2cde9b4d7c9d', '{"ids": ["g3"]}');
INSERT INTO public.rollcall_items VALUES ('birch', 'user', '7', '{"user": {"id": "7", "active": false, "externalId": "k-dee", "userName": "dee@b.example", "name": "dee@b.example", "email": "dee@b.example"}, "sequence": 31, "roles": [], "confirmed": true, "profile": {"given_name": null, "family_name": null, "title": null, "department": null, "manager": null}}');
INSERT INTO public.rollcall_items VALUES ('birch', 'user', '8', '{"user": {"id": "8", "active": true, "externalId": "k-eve", "userName": "eve@b.example", "name": "eve@b.example", "email": "eve@b.example"}, "sequence": 33, "roles": ["editor"], "confirmed": true, "profile": {"given_name": null, "family_name": null, "title": null, "department": null, "manager": null}}');
INSERT INTO public.rollcall_items VALUES ('birch', 'group', 'g4', '{"group": {"customer": "birch", "id": "g4", "key": "k-legal", "name": "Legal", "open": true}, "told": {"customer": "birch", "id": "g4", "key": "k-legal", "name": "Legal", "open": true}, "sequence": 34, "heard": true}');
INSERT INTO public.rollcall_items VALUES ('birch', 'group_key', 'eb794b185c215fba7db92822c0465941268dd284ad1b2a1e7ecaf2d9a3d6170c', '{"ids": ["g4"]}');
INSERT INTO public.rollcall_items VALUES ('birch', 'user', '9', '{"user": {"id": "9", "active": true, "externalId": "k-zo\u00eb", "userName": "zo\u00eb@b.example", "name": "zo\u00eb@b.example", "email": "zo\u00eb@b.example"}, "sequence": 37, "roles": ["editor"], "confirmed": true, "profile": {"given_name": null, "family_name": null, "title": null, "department": null, "manager": null}}');
INSERT INTO public.rollcall_memberships VALUES ('birch', 'g3', '7', 29);
INSERT INTO public.rollcall_memberships VALUES ('birch', 'g4', '8', 35);
ALTER TABLE ONLY public.rollcall_accounts
    ADD CONSTRAINT rollcall_accounts_pkey PRIMARY KEY (customer, id);
ALTER TABLE ONLY public.rollcall_customers
    ADD CONSTRAINT rollcall_customers_pkey PRIMARY KEY (name);
ALTER TABLE ONLY public.rollcall_items
    ADD CONSTRAINT rollcall_items_pkey PRIMARY KEY (customer, kind, id);
ALTER TABLE ONLY public.rollcall_memberships
    ADD CONSTRAINT rollcall_memberships_pkey PRIMARY KEY (member_id, customer, group_id);
CREATE INDEX rollcall_by_address ON public.rollcall_accounts USING btree (customer, address) WHERE (address IS NOT NULL);
CREATE INDEX rollcall_by_entered_key ON public.rollcall_accounts USING btree (customer, entered_key) WHERE (entered_key IS NOT NULL);
CREATE INDEX rollcall_by_former_user ON public.rollcall_accounts USING gin (((replace(data, '\u'::text, '\t'::text))::jsonb) jsonb_path_ops) WITH (fastupdate=off) WHERE ((((replace(data, '\u'::text, '\t'::text))::jsonb -> 'former_ids'::text) <> '[]'::jsonb) OR (((replace(data, '\u'::text, '\t'::text))::jsonb ->> 'namesake'::text) IS NOT NULL));
CREATE INDEX rollcall_by_group ON public.rollcall_memberships USING btree (customer, group_id, member_id) WHERE (group_id IS NOT NULL);
CREATE INDEX rollcall_by_subject ON public.rollcall_accounts USING btree (customer, subject) WHERE (subject IS NOT NULL);
CREATE INDEX rollcall_by_user_id ON public.rollcall_accounts USING btree (customer, user_id) WHERE (user_id IS NOT NULL);
CREATE INDEX rollcall_by_user_key ON public.rollcall_accounts USING btree (customer, user_key) WHERE (user_key IS NOT NULL);
