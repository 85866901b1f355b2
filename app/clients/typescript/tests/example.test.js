// Tests the example's store, as an application tests its own.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import driver from 'node-sqlite3-wasm';
import { Members, sqlite } from 'rollcall-client';
import { checkLogins } from 'rollcall-client/testing';
import { logins, SCHEMA } from '../example/dist/shop.js';

test("the example's store does its duties", async () => {
  const db = new driver.Database();
  db.exec(SCHEMA);

  function signUp(email) {
    const sql = "INSERT INTO logins (email, password) VALUES (?, 'old')";
    const id = db.run(sql, [email]).lastInsertRowid;
    db.run('INSERT INTO sessions VALUES (?, ?)', [`session-${id}`, id]);
    return id;
  }

  function signsIn(id) {
    const sql = `SELECT 1 FROM logins WHERE id = ?1 AND password = 'old'
      UNION SELECT 1 FROM sessions WHERE login = ?1`;
    return db.all(sql, [id]).length > 0;
  }

  const members = new Members({ database: sqlite(db), logins, roles: ['admin', 'member'] });
  await checkLogins(members, { customers: ['maple', 'oak'], signUp, signsIn });
});

test("the example's store hides a retired email", () => {
  const db = new driver.Database();
  db.exec(SCHEMA);
  db.run("INSERT INTO logins (id, email) VALUES (1, '1@former.invalid'), (2, NULL)");
  assert.ok(!logins.login(db, 'maple', '1'));
  assert.ok(logins.login(db, 'maple', '2'));
});
