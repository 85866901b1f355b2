// A correct `LoginStore` on SQLite. A membership has a list of roles, and emails are not unique.
import driver from 'node-sqlite3-wasm';

/** The email of an anonymised login. */
export const ANONYMOUS = 'anonymous@other.example';

const SCHEMA = `
  CREATE TABLE logins (id INTEGER PRIMARY KEY, email, name, verified, staff, password, further);
  CREATE TABLE memberships (org TEXT, login INTEGER, roles, PRIMARY KEY (org, login));
  CREATE INDEX by_email ON logins (folded(email));
  CREATE INDEX by_further ON logins (folded(further));
  CREATE INDEX by_login ON memberships (login)`;

/** Opens a database, in which the function `folded` stands for the collation of emails. */
export function openDatabase({ ignoresAccents = false } = {}) {
  const db = new driver.Database();
  const fold = (email) => {
    if (!ignoresAccents) return email?.replace(/[A-Z]/g, (letter) => letter.toLowerCase()) ?? null;
    return email?.normalize('NFKD').replace(/\p{M}/gu, '').toLowerCase() ?? null;
  };
  db.function('folded', fold, { deterministic: true });
  db.exec(SCHEMA);
  return db;
}

/** Adds a login with the password `old`, and returns its id. */
export function signUp(db, { email, verified = false, staff = false, further = null }) {
  const insert = "INSERT INTO logins VALUES (NULL, ?, 'Old', ?, ?, 'old', ?)";
  return db.run(insert, [email, verified, staff, further]).lastInsertRowid;
}

/** Returns a `LoginRow` that also has the column `password`. */
export function readRow(db, id) {
  const login = db.get('SELECT * FROM logins WHERE id = ?', [id]);
  if (!login) return null;
  const memberships = db.all('SELECT org, roles FROM memberships WHERE login = ?', [id]);
  const roles = Object.fromEntries(memberships.map(({ org, roles }) => [org, JSON.parse(roles)]));
  return { ...login, verified: Boolean(login.verified), staff: Boolean(login.staff), roles };
}

export const store = {
  members(db, org) {
    const memberships = db.all('SELECT login FROM memberships WHERE org = ?', [org]);
    return memberships.map(({ login }) => readRow(db, login));
  },
  login(db, org, id) {
    const row = readRow(db, id);
    return row?.email === ANONYMOUS ? null : row;
  },
  holders(db, org, email) {
    const select = `SELECT id FROM logins
      WHERE folded(email) = folded(?) OR folded(further) = folded(?) ORDER BY id`;
    return db.all(select, [email, email]).map(({ id }) => id);
  },
  addLogin(db, org, email, name) {
    const insert = 'INSERT INTO logins VALUES (NULL, ?, ?, true, false, NULL, NULL)';
    return db.run(insert, [email, name]).lastInsertRowid;
  },
  setEmail(db, org, id, email) {
    db.run('UPDATE logins SET email = ?, verified = true WHERE id = ?', [email, id]);
  },
  endCredentials(db, org, id) {
    db.run('UPDATE logins SET password = NULL, further = NULL WHERE id = ?', [id]);
  },
  addMember(db, org, id, roles) {
    db.run('INSERT INTO memberships VALUES (?, ?, ?)', [org, id, JSON.stringify(roles)]);
  },
  setRoles(db, org, id, old, wanted) {
    const update = 'UPDATE memberships SET roles = ? WHERE org = ? AND login = ? AND roles = ?';
    db.run(update, [JSON.stringify(wanted), org, id, JSON.stringify(old)]);
  },
  removeMember(db, org, id) {
    db.run('DELETE FROM memberships WHERE org = ? AND login = ?', [org, id]);
  },
  setName(db, org, id, name) {
    db.run('UPDATE logins SET name = ? WHERE id = ?', [name, id]);
  },
};
