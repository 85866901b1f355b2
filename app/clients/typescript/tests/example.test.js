// Tests the example's store, as an application tests its own.
import assert from 'node:assert/strict';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { Members, sqlite } from 'rollcall-client';
import { checkLogins } from 'rollcall-client/testing';
import { logins, SCHEMA } from '../example/dist/shop.js';

test("the example's store does its duties", async () => {
  const db = new DatabaseSync(':memory:');
  db.exec(SCHEMA);

  function signUp(email) {
    const sql = "INSERT INTO logins (email, password) VALUES (?, 'old')";
    const id = db.prepare(sql).run(email).lastInsertRowid;
    db.prepare('INSERT INTO sessions VALUES (?, ?)').run(`session-${id}`, id);
    return id;
  }

  function signsIn(id) {
    const sql = `SELECT 1 FROM logins WHERE id = ?1 AND password = 'old'
      UNION SELECT 1 FROM sessions WHERE login = ?1`;
    return db.prepare(sql).all(id).length > 0;
  }

  const members = new Members({ database: sqlite(db), logins, roles: ['admin', 'member'] });
  await checkLogins(members, { customers: ['maple', 'oak'], signUp, signsIn });
});

test("the example's store hides a retired email", () => {
  const db = new DatabaseSync(':memory:');
  db.exec(SCHEMA);
  db.prepare("INSERT INTO logins (id, email) VALUES (1, '1@former.invalid'), (2, NULL)").run();
  assert.ok(!logins.login(db, 'maple', '1'));
  assert.ok(logins.login(db, 'maple', '2'));
});
