// Tests the example's store, as an application tests its own.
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
