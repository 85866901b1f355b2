// A `LoginStore` for a shop on SQLite. Adapt its nine methods to your own tables.
import type { DatabaseSync } from 'node:sqlite';
import type { LoginRow, LoginStore } from 'rollcall-client';

export const SCHEMA = `
  CREATE TABLE logins (id integer PRIMARY KEY AUTOINCREMENT, email text COLLATE NOCASE UNIQUE,
    name text, verified boolean NOT NULL DEFAULT false, staff boolean NOT NULL DEFAULT false,
    password text);
  CREATE TABLE sessions (id text PRIMARY KEY, login integer REFERENCES logins);
  CREATE TABLE memberships (org text, login integer REFERENCES logins, role text NOT NULL,
    PRIMARY KEY (org, login));
  CREATE INDEX memberships_by_login ON memberships (login)`;

type Row = Record<string, unknown>;

function loginRow(login: Row, memberships: Row[]): LoginRow {
  return {
    id: String(login.id),
    email: login.email as string | null,
    name: login.name as string | null,
    verified: Boolean(login.verified),
    staff: Boolean(login.staff),
    roles: Object.fromEntries(memberships.map(({ org, role }) => [org, [role]])),
  };
}

export const logins: LoginStore<DatabaseSync> = {
  members(db, org) {
    const rows = db
      .prepare('SELECT * FROM memberships JOIN logins ON id = login WHERE org = ?')
      .all(org);
    return rows.map((row) => loginRow(row, [row]));
  },
  login(db, org, id) {
    const login = db.prepare('SELECT * FROM logins WHERE id = ?').get(id);
    // Staff retire an email by replacing it with one in this domain.
    if (!login || String(login.email).endsWith('@former.invalid')) return null;
    return loginRow(login, db.prepare('SELECT * FROM memberships WHERE login = ?').all(id));
  },
  holders(db, org, email) {
    return db
      .prepare('SELECT id FROM logins WHERE email = ?')
      .all(email)
      .map(({ id }) => String(id));
  },
  addLogin(db, org, email, name) {
    const sql = 'INSERT INTO logins (email, name, verified) VALUES (?, ?, true)';
    return String(db.prepare(sql).run(email, name).lastInsertRowid);
  },
  setEmail(db, org, id, email) {
    db.prepare('UPDATE logins SET email = ?, verified = true WHERE id = ?').run(email, id);
  },
  endCredentials(db, org, id) {
    db.prepare('UPDATE logins SET password = NULL WHERE id = ?').run(id);
    db.prepare('DELETE FROM sessions WHERE login = ?').run(id);
  },
  addMember(db, org, id, roles) {
    db.prepare('INSERT INTO memberships VALUES (?, ?, ?)').run(org, id, roles[0]);
  },
  setRoles(db, org, id, old, roles) {
    const sql = 'UPDATE memberships SET role = ? WHERE org = ? AND login = ? AND role = ?';
    db.prepare(sql).run(roles[0], org, id, old[0]);
  },
  removeMember(db, org, id) {
    db.prepare('DELETE FROM memberships WHERE org = ? AND login = ?').run(org, id);
  },
};
