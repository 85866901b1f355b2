// Runs the applications of ../../stores.json on SQLite. ../../README.md describes the format.
import { readFileSync } from 'node:fs';
import driver from 'node-sqlite3-wasm';

const FILE = JSON.parse(readFileSync(new URL('../../stores.json', import.meta.url), 'utf8'));

export function casesOf(kind) {
  return FILE[kind].filter(({ only }) => only !== 'mirror');
}

export function camelCase(name) {
  return name.replace(/_(.)/g, (_, letter) => letter.toUpperCase());
}

function withCamelCase(fields) {
  return Object.fromEntries(Object.entries(fields).map(([key, value]) => [camelCase(key), value]));
}

function literal(value) {
  if (value === null) return 'NULL';
  return `'${[value].flat().join(' ').replaceAll("'", "''")}'`;
}

function loginsOf(rows) {
  const found = new Map();
  for (const [id, email, name, verified, org, held] of rows) {
    if (!found.has(id)) found.set(id, { id, email, name, verified, staff: false, roles: {} });
    const { roles } = found.get(id);
    if (org) roles[org] = [...(roles[org] ?? []), ...held.split(' ').filter(Boolean)];
  }
  return [...found.values()];
}

/** Returns the case's database and store, and the options of `Members` and of `checkLogins`. */
export function openApplication(entry) {
  const application = FILE.applications[entry.application];
  const methods = { ...application.methods, ...entry.methods };
  const db = new driver.Database();
  for (const [name, columns] of Object.entries(application.tables)) {
    db.exec(`CREATE TABLE ${name} (${columns})`);
  }
  for (const statement of application.rows ?? []) db.exec(statement);

  function run(method, given) {
    const values = { ...given, role: given.roles?.slice(0, 1) };
    let rows = [];
    for (const statement of methods[method]) {
      const sql = statement.replace(/:(\w+)/g, (_, name) => literal(values[name]));
      // An object would list a column whose name is a number first, so the columns get names.
      const names = ['members', 'login'].includes(method) && !sql.startsWith("SELECT 'refused'");
      const query = names ? `WITH found (a, b, c, d, e, f) AS (${sql}) SELECT * FROM found` : sql;
      rows = db.all(query).map(Object.values);
      if (rows[0]?.[0] === 'refused') throw new Error(`the application refuses ${method}`);
    }
    return rows;
  }

  const store = {
    members: (_, org) => loginsOf(run('members', { org })),
    login: (_, org, id) => loginsOf(run('login', { org, id }))[0],
    holders: (_, org, email) => run('holders', { org, email }).flat(),
    addLogin: (_, org, email, name) => run('add_login', { org, email, name })[0][0],
    setEmail: (_, org, id, email) => run('set_email', { org, id, email }),
    endCredentials: (_, org, id) => run('end_credentials', { org, id }),
    addMember: (_, org, id, roles) => run('add_member', { org, id, roles }),
    setRoles: (_, org, id, old, roles) => run('set_roles', { org, id, old, roles }),
    removeMember: (_, org, id) => run('remove_member', { org, id }),
  };
  const declared = withCamelCase({ ...application.check, ...entry.check });
  const check = {
    customers: ['maple', 'oak'],
    signUp: (email) => run('sign_up', { email })[0][0],
    signsIn: (id) => run('signs_in', { id }).length > 0,
    signUpVerifies: declared.signUpVerifies,
    owner: declared.owner ?? undefined,
  };
  if (declared.hasAccess) check.hasAccess = (org, id) => run('has_access', { org, id }).length > 0;
  const options = withCamelCase({ roles: ['admin', 'member'], ...entry.options });
  return { db, store, options, check };
}
