// A case of transactions_test.py. The application writes on SQLite's one connection while a lookup
// under the lock is under way, and that lookup fails.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { DatabaseSync } from 'node:sqlite';

const { Rollcall, sqlite } = await import(process.argv[2]);
const { secret, customer, claims, answer, webhook } = JSON.parse(process.argv[3]);
const db = new DatabaseSync(':memory:');

const server = createServer(async (_, response) => {
    if (db.isTransaction) {
        db.exec("INSERT INTO notes VALUES ('kept')");
        response.statusCode = 403;
    } else {
        await rollcall.receive(...webhook); // It overtakes the answer.
    }
    response.setHeader('Content-Type', 'application/json').end(JSON.stringify(answer));
});
await once(server.listen(0, '127.0.0.1'), 'listening');
const url = `http://127.0.0.1:${server.address().port}`;
const rollcall = new Rollcall({
    url, token: 't', secret, timeoutMs: 60_000, database: sqlite(db), tickets: true, create: () => 1,
});

db.exec('CREATE TABLE notes (note TEXT)');
await rollcall.migrate();
await rollcall.adopt(customer, { issuer: claims.iss, provider: 'okta' });
await assert.rejects(rollcall.admit(customer, claims), { status: 403 });
assert.deepEqual(db.prepare('SELECT note FROM notes').all().map(row => row.note), ['kept']);
process.exit();
