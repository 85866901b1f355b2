// The application around the code of docs/guides/admit.md. It takes all claims as verified.
import { readFileSync } from 'node:fs';
import express from 'express';
import { postgres } from 'rollcall-client';
import { accountOf, pool, refusals, rollcall, webhook } from './access.js';

const database = postgres(pool);
const app = express();
app.post('/webhook', webhook);
app.use(express.json());
app.post('/sign_in', async ({ body: [customer, claims] }, response) => {
    const { ticket } = await rollcall.admit(customer, claims);
    response.cookie('ticket', ticket).redirect(303, '/');
});
app.post('/password', async ({ body }, response) => {
    const { rows: [account] } = await pool.query('SELECT * FROM accounts WHERE id = $1', body);
    const { ticket } = await rollcall.check(account.customer, account.id);
    response.cookie('ticket', ticket).redirect(303, '/');
});
app.post('/me', async ({ headers }, response) => {
    const ticket = decodeURIComponent(headers.cookie.split('=')[1]);
    const account = await accountOf(ticket);
    response.json(account ? [account.id, account.roles] : null);
});
app.post('/invite', async ({ body: [customer, email] }, response) => {
    const invited = await database.transaction(async db => {
        const sql = 'INSERT INTO accounts (customer, email) VALUES ($1, $2) RETURNING id';
        const { rows: [{ id }] } = await db.query(sql, [customer, email]);
        await rollcall.within(db).add(customer, id, { email });
        return id;
    });
    response.json(invited);
});
app.post('/remove', async ({ body: [customer, id] }, response) => {
    await database.transaction(async db => {
        await rollcall.within(db).remove(customer, id);
        await db.query('DELETE FROM accounts WHERE id = $1', [id]);
    });
    response.json({});
});
app.post('/catch_up', async (request, response) => {
    await rollcall.catchUp();
    response.json({});
});
app.post('/call', async ({ body: [name, ...rest] }, response) => response.json(await rollcall[name](...rest)));
app.use(refusals);

const [command, ...operands] = process.argv.slice(2);
if (command === 'prepare') {
    await pool.query(readFileSync('schema.sql', 'utf8'));
    for (const email of operands) {
        await pool.query("INSERT INTO accounts (customer, email) VALUES ('birch', $1)", [email]);
    }
    await pool.end();
} else if (command === 'connect') {
    await import('./connect.js');
} else {
    const port = Number(operands[0] ?? 0);
    const server = app.listen(port, '127.0.0.1', () => console.log('%s', server.address().port));
}
