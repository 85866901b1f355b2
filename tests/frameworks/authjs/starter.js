// An application on Drizzle and postgres.js, for restart_test.py. It prints a line when it is ready.

import {once} from 'node:events';
import {createServer} from 'node:http';
import {eq} from 'drizzle-orm';
import {pgTable, serial, text} from 'drizzle-orm/pg-core';
import {drizzle as open} from 'drizzle-orm/postgres-js';
import postgres from 'postgres';
import {drizzle, Members} from 'rollcall-client';
import {at, send} from '../../console/stack.js';

const people = pgTable('people', {id: serial().primaryKey(), email: text().notNull()});
const server = createServer();
await once(server.listen(0, '127.0.0.1'), 'listening');
const {token} = await send('POST', '/tokens', {name: 'app', role: 'support'});
const {secret} = await send('POST', '/webhooks', {url: `http://127.0.0.1:${server.address().port}`, sync: true, batch: 100});

const members = new Members({
  url: at, token, secret,
  database: drizzle(open(postgres({onnotice() {}}))),
  list: tx => tx.select().from(people),
  async create(tx, {email}) {
    const [{id}] = await tx.insert(people).values({email}).returning();
    return id;
  },
  changed: (tx, {id, open: isMember}) => isMember || tx.delete(people).where(eq(people.id, Number(id))),
  failed() {},
});
server.on('request', members.nodeWebhook);
await members.migrate();
await members.connect('maple', {provider: 'okta'});
setInterval(members.catchUp, 1000);
console.log('ready');
