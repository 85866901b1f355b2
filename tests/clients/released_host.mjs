// TypeScript's part of released_test.py. It makes the calls in its input, and prints their results.
import { json } from 'node:stream/consumers';
import pg from 'pg';
import * as library from 'rollcall-client';

const pool = new pg.Pool();
const rollcall = new library.Rollcall({
  url: process.argv[2],
  token: 't',
  database: library.postgres(pool),
  create: () => 'new',
  endSessions() {},
  ...JSON.parse(process.argv[3]) && { provision: true, tickets: true, failed() {} },
});

async function call(name, ...parameters) {
  if (name === 'exports') {
    return [...Object.keys(library), ...Object.getOwnPropertyNames(library.Rollcall.prototype)];
  }
  try {
    return await rollcall[name](...parameters);
  } catch (error) {
    if (error instanceof library.Refused) return error.reason;
    throw error;
  }
}

const results = [];
for (const one of await json(process.stdin)) {
  results.push(await call(...one));
}
console.log(JSON.stringify(results));
await pool.end();
