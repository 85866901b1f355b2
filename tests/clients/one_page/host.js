// The application that a reader of docs/guides/express.md already has. Everybody is an owner.
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import express from 'express';
import { pool } from './db.js';
import { accept, inviteWaiting } from './invitations.js';
import { members } from './members.js';

await pool.query(readFileSync('schema.sql', 'utf8'));

export const app = express();

export const requireOwner = [
    express.urlencoded(),
    (request, response, next) => {
        request.org = { id: request.params.org, name: 'Maple Ltd' };
        next();
    },
];

app.post('/timer', async (request, response) => {
    await members.catchUp();
    response.json(null);
});
app.post('/invite', async (request, response) => {
    const sent = [];
    await inviteWaiting('maple', (org, email) => sent.push(email));
    response.json({ sent, due: await members.due('maple') });
});

const form = express.urlencoded();

app.post('/disconnect', form, async (request, response) => {
    await members.disconnect(request.body.org);
    response.json(null);
});
app.post('/accept', form, async (request, response) => {
    const { org, email, expires, guest, confirmed } = request.body;
    const flags = { guest: Boolean(guest), confirmed: Boolean(confirmed) };
    const { login, refusal } = await accept({ org, email, expires: new Date(expires), ...flags });
    response.json({ accepted: Boolean(login), refusal: refusal ?? null });
});
app.post('/choose-password', form, async (request, response) => {
    const { email, password } = request.body;
    const session = randomUUID();
    await pool.query('UPDATE logins SET password = $2 WHERE email = $1', [email, password]);
    await pool.query('INSERT INTO sessions SELECT $2, id FROM logins WHERE email = $1', [email, session]);
    response.json({ session });
});
app.post('/sign-in', form, async (request, response) => {
    const { email, password, session } = request.body;
    const sql = `SELECT coalesce(password = $2, false) AS password,
        EXISTS (SELECT FROM sessions WHERE login = logins.id AND sessions.id = $3) AS session
        FROM logins WHERE email = $1`;
    response.json((await pool.query(sql, [email, password, session])).rows[0]);
});
