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
INSERT INTO public.rollcall_accounts VALUES ('birch', '1', '4', NULL, 'k-owner', NULL, 'owner@birch.example', '{"customer":"birch","id":"1","name":"owner@birch.example","email":"owner@birch.example","roles":["member"],"open":true,"guest":false,"erased":false,"user_id":"4","former_ids":[],"issuer":null,"subject":null,"entered_key":null,"user_key":"k-owner","stamp":14,"unproven":false,"leaver":null,"namesake":null,"groups":[],"profile":{"given_name":null,"family_name":null,"title":null,"department":null,"manager":null},"login_hash":"de50e884543625bad69e35f5c1611bafede7cf662158d7b905083734df07e81e","keep":true}');
INSERT INTO public.rollcall_accounts VALUES ('birch', '2', '1', NULL, 'k-ann', NULL, 'ann@birch.example', '{"customer":"birch","id":"2","name":"ann@birch.example","email":"ann@birch.example","roles":["admin"],"open":true,"guest":false,"erased":false,"user_id":"1","former_ids":[],"issuer":null,"subject":null,"entered_key":null,"user_key":"k-ann","stamp":11,"unproven":false,"leaver":null,"namesake":null,"groups":["g1"],"profile":{"given_name":null,"family_name":null,"title":null,"department":null,"manager":null},"login_hash":"4f6e6f2459589ee4964b5a75cf858e23eafad6467f0a56d47765dd11fed96ee5"}');
INSERT INTO public.rollcall_accounts VALUES ('birch', '3', '2', NULL, 'k-bob', NULL, 'bob@birch.example', '{"customer":"birch","id":"3","name":"bob@birch.example","email":"bob@birch.example","roles":[],"open":false,"guest":false,"erased":false,"user_id":"2","former_ids":[],"issuer":null,"subject":null,"entered_key":null,"user_key":"k-bob","stamp":26,"unproven":false,"leaver":"left","namesake":null,"groups":[],"profile":null,"login_hash":"62b74d4d2e80e84aa744b6b072e53bcffbd69a8c482c85cb96368a62fc0386a3"}');
INSERT INTO public.rollcall_accounts VALUES ('birch', '4', '3', NULL, NULL, NULL, 'forgotten@birch.example', '{"customer":"birch","id":"4","name":"Old","email":"forgotten@birch.example","roles":[],"open":false,"guest":false,"erased":false,"user_id":"3","former_ids":[],"issuer":null,"subject":null,"entered_key":null,"user_key":null,"stamp":13,"unproven":false,"leaver":"left","namesake":null,"groups":[],"profile":null,"login_hash":"569a9aa6b26cc1bc00d68fcbd0cbe5cd40341e769a4dc92bfaded18739e37fcf"}');
INSERT INTO public.rollcall_accounts VALUES ('birch', '5', '5', NULL, 'k-joiner', NULL, 'joiner@birch.example', '{"customer":"birch","id":"5","name":"joiner@birch.example","email":"joiner@birch.example","roles":["member"],"open":true,"guest":false,"erased":false,"user_id":"5","former_ids":[],"issuer":null,"subject":null,"entered_key":null,"user_key":"k-joiner","stamp":16,"unproven":false,"leaver":null,"namesake":null,"provided":true,"login_hash":"8a4cb0df54012ddfae22fa3668e90dadc71b9203ba90aba2fc773548fdc86c21","profile":{"given_name":null,"family_name":null,"title":null,"department":null,"manager":null},"groups":[]}');
INSERT INTO public.rollcall_accounts VALUES ('birch', '6', '7', NULL, 'k-cy', NULL, 'cy@birch.example', '{"customer":"birch","id":"6","name":"cy2@birch.example","email":"cy@birch.example","roles":["member"],"open":true,"guest":false,"erased":false,"user_id":"7","former_ids":[],"issuer":null,"subject":null,"entered_key":null,"user_key":"k-cy","stamp":20,"unproven":false,"leaver":null,"namesake":null,"provided":true,"login_hash":"ab5e72cc385fb2cb2176ae5f24b00acf6b7fd414b80488f1d1d44c38a2015adc","profile":{"given_name":null,"family_name":null,"title":null,"department":null,"manager":null},"groups":[],"second_logins":["9"]}');
INSERT INTO public.rollcall_accounts VALUES ('birch', '9', NULL, NULL, NULL, NULL, 'cy2@birch.example', '{"customer":"birch","id":"9","name":"Old","email":"cy2@birch.example","roles":null,"open":true,"guest":false,"erased":false,"user_id":null,"former_ids":[],"issuer":null,"subject":null,"entered_key":null,"user_key":null,"stamp":0,"unproven":false,"leaver":null,"namesake":null,"groups":[],"profile":null,"user_name_of":"7","login_hash":"eb36597a675213205f1e05e77f50bd280e4a5d62dab9d087bd9716f7637d381a"}');
INSERT INTO public.rollcall_accounts VALUES ('birch', '10', NULL, NULL, NULL, NULL, NULL, '{"customer":"birch","id":"10","name":null,"email":null,"roles":null,"open":false,"guest":false,"erased":false,"user_id":null,"former_ids":[],"issuer":null,"subject":null,"entered_key":null,"user_key":null,"stamp":0,"unproven":false,"leaver":null,"namesake":null,"groups":[],"profile":null,"user_name_of":"8","login_hash":"fa9da5a6f98e0943479af4e0ddf8edfd89bf72766584b41f45c77e041904cb5f"}');
INSERT INTO public.rollcall_accounts VALUES ('birch', '7', '8', NULL, 'k-dee', NULL, 'dee@birch.example', '{"customer":"birch","id":"7","name":"dee2@birch.example","email":"dee@birch.example","roles":[],"open":false,"guest":false,"erased":false,"user_id":"8","former_ids":[],"issuer":null,"subject":null,"entered_key":null,"user_key":"k-dee","stamp":28,"unproven":false,"leaver":"left","namesake":null,"provided":true,"login_hash":"d9565f64b86aca1d6afb78ec76d1e47ed2ebba82858fee994c45f515caa5c793","profile":null,"groups":[]}');
INSERT INTO public.rollcall_accounts VALUES ('birch', '11', NULL, NULL, NULL, NULL, NULL, '{"customer":"birch","id":"11","name":null,"email":null,"roles":null,"open":false,"guest":false,"erased":false,"user_id":null,"former_ids":[],"issuer":null,"subject":null,"entered_key":null,"user_key":null,"stamp":0,"unproven":false,"leaver":null,"namesake":null,"groups":[],"profile":null,"user_name_of":"9","login_hash":"606a938dc7ac2ffdfd749959beac46c73ffc5e939240dde16622a3e79df0f3b3"}');
INSERT INTO public.rollcall_accounts VALUES ('birch', '8', '9', NULL, 'k-eve', NULL, 'eve@birch.example', '{"customer":"birch","id":"8","name":"eve2@birch.example","email":"eve@birch.example","roles":["member"],"open":false,"guest":false,"erased":false,"user_id":"9","former_ids":[],"issuer":null,"subject":null,"entered_key":null,"user_key":"k-eve","stamp":29,"unproven":false,"leaver":"left","namesake":null,"provided":true,"login_hash":"bd6c6673fbe951a68ed0950d6894f1e548912a066379a66d52be63029d10c48e","profile":null,"groups":[]}');
INSERT INTO public.rollcall_customers VALUES ('birch', '{"name":"birch","connected":true,"issuer":null,"provider":null,"claim":null,"sequence":29,"released":0,"warnings":{},"deleted":[{"id":"9","key":"k-eve"}],"survey":{"sequence":29,"requested":4,"done":4,"has_waiting":false},"unnamed_provider":true,"live":true,"had_owner":true}');
INSERT INTO public.rollcall_items VALUES ('birch', 'gap', 'mended', '{"first":0,"last":0}');
INSERT INTO public.rollcall_items VALUES ('birch', 'directory', 'birch', '{"created":"2027-01-10T06:18:13.889Z"}');
INSERT INTO public.rollcall_items VALUES ('', 'run', 'last', '{"time_ms":1799561896436}');
INSERT INTO public.rollcall_items VALUES ('birch', 'domains', 'birch', '{"names":["birch.example"],"added":[]}');
INSERT INTO public.rollcall_items VALUES ('birch', 'user', '3', '{"user":{"id":"3","userName":"forgotten@birch.example","externalId":null,"name":"Old","email":"forgotten@birch.example","active":false},"sequence":13,"roles":[],"confirmed":true,"profile":{"given_name":null,"family_name":null,"title":null,"department":null,"manager":null}}');
INSERT INTO public.rollcall_items VALUES ('birch', 'user', '1', '{"user":{"id":"1","userName":"ann@birch.example","externalId":"k-ann","name":"ann@birch.example","email":"ann@birch.example","active":true},"sequence":11,"roles":["admin"],"confirmed":true,"profile":{"given_name":null,"family_name":null,"title":null,"department":null,"manager":null}}');
INSERT INTO public.rollcall_items VALUES ('birch', 'user', '2', '{"user":{"id":"2","userName":"bob@birch.example","externalId":"k-bob","name":"bob@birch.example","email":"bob@birch.example","active":false},"sequence":26,"roles":[],"confirmed":true,"profile":{"given_name":null,"family_name":null,"title":null,"department":null,"manager":null}}');
INSERT INTO public.rollcall_items VALUES ('birch', 'user', '4', '{"user":{"id":"4","userName":"owner@birch.example","externalId":"k-owner","name":"owner@birch.example","email":"owner@birch.example","active":true},"sequence":14,"roles":["member"],"confirmed":true,"profile":{"given_name":null,"family_name":null,"title":null,"department":null,"manager":null}}');
INSERT INTO public.rollcall_items VALUES ('birch', 'user', '5', '{"user":{"id":"5","userName":"joiner@birch.example","externalId":"k-joiner","name":"joiner@birch.example","email":"joiner@birch.example","active":true},"sequence":16,"roles":["member"],"confirmed":true,"profile":{"given_name":null,"family_name":null,"title":null,"department":null,"manager":null}}');
INSERT INTO public.rollcall_items VALUES ('birch', 'user', '6', '{"user":{"id":"6","userName":"guest@agency.example","externalId":"guest","name":"guest@agency.example","email":"guest@agency.example","active":true},"sequence":18,"roles":["member"],"confirmed":true,"profile":{"given_name":null,"family_name":null,"title":null,"department":null,"manager":null},"obstacle":"declined"}');
INSERT INTO public.rollcall_items VALUES ('birch', 'user', '7', '{"user":{"id":"7","userName":"cy2@birch.example","externalId":"k-cy","name":"cy2@birch.example","email":"cy@birch.example","active":true},"sequence":20,"roles":["member"],"confirmed":true,"profile":{"given_name":null,"family_name":null,"title":null,"department":null,"manager":null}}');
INSERT INTO public.rollcall_items VALUES ('birch', 'group', 'g1', '{"group":{"customer":"birch","id":"g1","key":null,"name":"Admins","open":true},"told":{"customer":"birch","id":"g1","key":null,"name":"Admins","open":true},"sequence":7,"heard":false}');
INSERT INTO public.rollcall_items VALUES ('birch', 'tie', '9', '{"login":"9","user_id":"7","key_hash":"7f789b00b1a1b5709969bbd5aef292ae276584bc862e1f2378081428df0a8c0e","email_hash":null}');
INSERT INTO public.rollcall_items VALUES ('birch', 'declined', '6', '{}');
INSERT INTO public.rollcall_items VALUES ('birch', 'user', '8', '{"user":{"id":"8","userName":"dee2@birch.example","externalId":"k-dee","name":"dee2@birch.example","email":"dee@birch.example","active":false},"sequence":28,"roles":[],"confirmed":true,"profile":{"given_name":null,"family_name":null,"title":null,"department":null,"manager":null}}');
INSERT INTO public.rollcall_memberships VALUES ('birch', 'g1', '1', 8);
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
