-- What an application adds to the Express guide's tables, if it has Polis instead of the library.
ALTER TABLE accounts
  ADD user_id text UNIQUE,
  ADD key text,
  ADD open boolean,
  ADD epoch int DEFAULT 0,
  ADD UNIQUE (key, customer);
