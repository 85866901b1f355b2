// Tests that `checkLogins` accepts correct stores, and names the wrong method of the others.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Members, sqlite } from 'rollcall-client';
import { checkLogins } from 'rollcall-client/testing';
import { openDatabase, readRow, signUp, store } from './login-store.js';

function check(methods, options = {}) {
  const db = openDatabase();
  const logins = { ...store, ...methods };
  const members = new Members({
    database: sqlite(db),
    logins,
    roles: ['admin', 'member'],
    ...options,
  });
  return checkLogins(members, {
    customers: ['maple', 'oak'],
    signUp: (email) => signUp(db, { email }),
    signsIn: (id) => readRow(db, id).password === 'old',
  });
}

/** Returns a `login` or `members` that changes the correct rows. */
function changing(method, change) {
  return (db, org, id) => {
    const result = store[method](db, org, id);
    const apply = (row) => row && { ...row, ...change(row, org) };
    return Array.isArray(result) ? result.map(apply) : apply(result);
  };
}

/** Returns a method that runs the statement, with its arguments from `org` on as ?1, ?2 and so on. */
function running(statement) {
  const count = Math.max(0, ...(statement.match(/(?<=\?)\d/g) ?? []));
  return (db, ...values) => {
    const texts = values.map((value) => (Array.isArray(value) ? JSON.stringify(value) : value));
    return db.run(statement, texts.slice(0, count)).lastInsertRowid;
  };
}

function withoutEmptyRoles({ roles }) {
  return { roles: Object.fromEntries(Object.entries(roles).filter(([, names]) => names.length)) };
}

const WRONG_METHODS = {
  members: {
    'calls everybody verified': changing('members', () => ({ verified: true })),
    'calls nobody verified': changing('members', () => ({ verified: false })),
    'ignores the customer': (db) => ['maple', 'oak'].flatMap((org) => store.members(db, org)),
    'omits the roles': changing('members', (row, org) => ({ roles: { [org]: [] } })),
    'omits `staff`': changing('members', () => ({ staff: undefined })),
    'finds no given id': (db, org, ids) => (ids ? [] : store.members(db, org)),
    'fails without an email': changing('members', ({ email }) => ({ email: email.trim() })),
    'omits a member without roles': (db, org) =>
      store.members(db, org).filter(({ roles }) => roles[org].length > 0),
  },
  login: {
    'calls everybody verified': changing('login', () => ({ verified: true })),
    'returns a flag as text': changing('login', () => ({ verified: 'f' })),
    'returns the roles as a Map': changing('login', () => ({ roles: new Map() })),
    'omits other customers': changing('login', ({ roles }, org) => ({
      roles: roles[org] ? { [org]: roles[org] } : {},
    })),
    'omits a membership without roles': changing('login', withoutEmptyRoles),
    'fails for an unknown id': (db, org, id) => readRow(db, id) ?? assert.fail(),
  },
  holders: {
    'skips unverified logins': (db, org, email) =>
      store.holders(db, org, email).filter((id) => readRow(db, id).verified),
    'heeds the case': (db, org, email) =>
      store.holders(db, org, email).filter((id) => readRow(db, id).email === email),
    'returns rows': (db, org, email) => store.holders(db, org, email).map((id) => ({ id })),
  },
  addLogin: {
    'does not verify': running('INSERT INTO logins VALUES (NULL, ?2, ?3, 0, 0, NULL, NULL)'),
    'returns nothing': (...values) => void store.addLogin(...values),
  },
  setEmail: {
    'does not verify': running('UPDATE logins SET email = ?3 WHERE id = ?2'),
    'keeps the old email': running(
      'UPDATE logins SET further = email, email = ?3, verified = true WHERE id = ?2',
    ),
  },
  endCredentials: {
    'does nothing': () => {},
    "ends everybody's": running('UPDATE logins SET password = NULL'),
    'is never committed': (db, org, id) => {
      store.endCredentials(db, org, id);
      db.exec('ROLLBACK; BEGIN');
    },
  },
  addMember: {
    'ignores the roles': (db, org, id) => store.addMember(db, org, id, ['member']),
    throws: () => assert.fail(),
  },
  setRoles: {
    'ignores `old`': running('UPDATE memberships SET roles = ?4 WHERE org = ?1 AND login = ?2'),
    'ignores the customer': running(
      'UPDATE memberships SET roles = ?4 WHERE login = ?2 AND roles = ?3',
    ),
    'ignores the login': running('UPDATE memberships SET roles = ?4 WHERE org = ?1 AND roles = ?3'),
    'does nothing': () => {},
  },
  removeMember: {
    'ignores the customer': running('DELETE FROM memberships WHERE login = ?2'),
    'ignores the login': running('DELETE FROM memberships WHERE org = ?1'),
    'does nothing': () => {},
    'fails the second time': (db, org, id) => {
      assert.ok(readRow(db, id).roles[org]);
      store.removeMember(db, org, id);
    },
  },
};

for (const [name, faults] of Object.entries(WRONG_METHODS)) {
  for (const [fault, method] of Object.entries(faults)) {
    test(`\`${name}\` is named if it ${fault}`, async () => {
      const message = new RegExp(`^\`${name}\``);
      await assert.rejects(check({ [name]: method }), { name: 'AssertionError', message });
    });
  }
}

test('a correct store passes', () => check({}));

test('a store passes if a provider may give only one role', () => check({}, { roles: ['member'] }));

test('a store passes if it can store neither an empty list of roles nor a null email', () =>
  check({
    addMember: (db, org, id, [role]) => store.addMember(db, org, id, [role.trim()]),
    setEmail: (db, org, id, email) => store.setEmail(db, org, id, email.trim()),
  }));

test('a client with callbacks is refused', async () => {
  const callbacks = { list: () => [], create: () => null, changed() {} };
  await assert.rejects(check({}, { ...callbacks, logins: undefined }), /needs a store/);
});
