// An application on Drizzle and postgres.js, for restart_test.py. It prints a line when it is ready.

import {once} from 'node:events';
import {createServer} from 'node:http';
import {eq} from 'drizzle-orm';
import {pgTable, text} from 'drizzle-orm/pg-core';
import {drizzle as open} from 'drizzle-orm/postgres-js';
import postgres from 'postgres';
import {drizzle, Members} from 'rollcall-client';
import {at, send} from '../../console/stack.js';

// Each row is a member. A login's id is its email.
const people = pgTable('people', {email: text().notNull()});
const rowOf = (email, isMember) =>
  ({id: email, email, name: null, verified: true, staff: false, roles: isMember ? {maple: ['member']} : {}});
const server = createServer();
await once(server.listen(0, '127.0.0.1'), 'listening');
const {token} = await send('POST', '/tokens', {name: 'app', role: 'support'});
const {secret} = await send('POST', '/webhooks', {url: `http://127.0.0.1:${server.address().port}`, sync: true, batch: 100});

const members = new Members({
  url: at, token, secret,
  database: drizzle(open(postgres({onnotice() {}}))),
  roles: ['member'],
  logins: {
    members: async tx => (await tx.select().from(people)).map(({email}) => rowOf(email, true)),
    login: async (tx, _org, id) => rowOf(id, await tx.$count(people, eq(people.email, id)) > 0),
    holders: () => [],
    addLogin: (_tx, _org, email) => email,
    addMember: (tx, _org, email) => tx.insert(people).values({email}),
    removeMember: (tx, _org, id) => tx.delete(people).where(eq(people.email, id)),
    setEmail() {},
    setRoles() {},
    endCredentials() {},
  },
  failed() {},
});
server.on('request', members.nodeWebhook);
await members.migrate();
await members.connect('maple');
await send('POST', '/directories/maple/domains', {name: 'maple.example'});
await send('PATCH', '/directories/maple/domains/maple.example', {verified: true});
await members.catchUp();
setInterval(members.catchUp, 1000);
console.log('ready');
