// The application that a reader of docs/guides/express.md already has. Everybody is an owner.
import { readFileSync } from 'node:fs';
import express from 'express';
import { pool } from './db.js';
import * as guide from './members.js';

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
    await guide.members.catchUp();
    response.json(null);
});
app.post('/invite', async (request, response) => {
    const sent = [];
    await guide.inviteWaiting('maple', (org, email) => sent.push(email));
    response.json({ sent, due: await guide.due('maple') });
});
