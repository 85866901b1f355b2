// Tests that `checkLogins` passes the right stores of ../../stores.json, and names the others' faults.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Members, sqlite } from 'rollcall-client';
import { checkLogins } from 'rollcall-client/testing';
import { camelCase, casesOf, openApplication } from './stores.js';

const PLAIN = { application: 'plain' };

/** Each wrapper replaces a method, and first gets the right one. */
function check(entry, wrappers = {}) {
  const application = openApplication(entry);
  const logins = { ...application.store };
  for (const [name, wrapper] of Object.entries(wrappers)) {
    logins[name] = (...values) => wrapper(application.store[name], ...values);
  }
  const members = new Members({ database: sqlite(application.db), logins, ...application.options });
  return checkLogins(members, application.check);
}

for (const entry of casesOf('right')) {
  test(`a right store passes: ${entry.name}`, () => check(entry));
}

for (const entry of casesOf('wrong')) {
  test(`a wrong store fails: ${entry.name}`, () =>
    assert.rejects(check(entry), ({ name, message }) => {
      assert.equal(name, 'AssertionError');
      assert.ok(message.startsWith(`\`${camelCase(entry.name.split(' ')[0])}\``), message);
      if (!entry.raises) assert.match(message, /: expected .+, found .+/s);
      for (const word of entry.shows ?? []) assert.ok(message.includes(word), message);
      return true;
    }));
}

/** Returns a wrapper of `login` or `members` that changes these fields of each row. */
function changing(fields) {
  return (right, ...values) => {
    const result = right(...values);
    const apply = (row) => row && { ...row, ...fields };
    return Array.isArray(result) ? result.map(apply) : apply(result);
  };
}

/** SQL cannot express these mistakes. */
const WRONG_METHODS = {
  members: {
    'omits `staff`': changing({ staff: undefined }),
    'finds no given id': (right, db, org, ids) => (ids ? [] : right(db, org)),
  },
  login: {
    'returns a flag as text': changing({ verified: 'f' }),
    'returns the roles as a Map': changing({ roles: new Map() }),
  },
  holders: {
    'returns rows': (right, ...values) => right(...values).map((id) => ({ id })),
  },
  addLogin: {
    'returns nothing': (right, ...values) => void right(...values),
  },
  endCredentials: {
    'is never committed': (right, db, org, id) => {
      right(db, org, id);
      db.exec('ROLLBACK; BEGIN');
    },
  },
};

for (const [name, faults] of Object.entries(WRONG_METHODS)) {
  for (const [fault, wrapper] of Object.entries(faults)) {
    test(`\`${name}\` is named if it ${fault}`, async () => {
      const message = new RegExp(`^\`${name}\``);
      await assert.rejects(check(PLAIN, { [name]: wrapper }), { name: 'AssertionError', message });
    });
  }
}
