// A `LoginStore` for a shop on SQLite. Adapt its nine methods to your own tables.
import type { Database } from 'node-sqlite3-wasm';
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

export const logins: LoginStore<Database> = {
  members(db, org) {
    const rows = db.all('SELECT * FROM memberships JOIN logins ON id = login WHERE org = ?', [org]);
    return rows.map((row) => loginRow(row, [row]));
  },
  login(db, org, id) {
    const login = db.get('SELECT * FROM logins WHERE id = ?', [id]);
    // Staff retire an email by replacing it with one in this domain.
    if (!login || String(login.email).endsWith('@former.invalid')) return null;
    return loginRow(login, db.all('SELECT * FROM memberships WHERE login = ?', [id]));
  },
  holders(db, org, email) {
    return db.all('SELECT id FROM logins WHERE email = ?', [email]).map(({ id }) => String(id));
  },
  addLogin(db, org, email, name) {
    const sql = 'INSERT INTO logins (email, name, verified) VALUES (?, ?, true)';
    return String(db.run(sql, [email, name]).lastInsertRowid);
  },
  setEmail(db, org, id, email) {
    db.run('UPDATE logins SET email = ?, verified = true WHERE id = ?', [email, id]);
  },
  endCredentials(db, org, id) {
    db.run('UPDATE logins SET password = NULL WHERE id = ?', [id]);
    db.run('DELETE FROM sessions WHERE login = ?', [id]);
  },
  addMember(db, org, id, roles) {
    db.run('INSERT INTO memberships VALUES (?, ?, ?)', [org, id, roles[0]]);
  },
  setRoles(db, org, id, old, roles) {
    const sql = 'UPDATE memberships SET role = ? WHERE org = ? AND login = ? AND role = ?';
    db.run(sql, [roles[0], org, id, old[0]]);
  },
  removeMember(db, org, id) {
    db.run('DELETE FROM memberships WHERE org = ? AND login = ?', [org, id]);
  },
};
