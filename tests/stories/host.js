// Runs the example application and two issuers in one process, and is everybody's browser.
// world.py sends one command a line, and reads one answer a line. Both begin with a number, because commands overlap.
import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { createHmac } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import { createServer, request } from 'node:http';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { setStorage } from '../../deploy/examples/app/node_modules/oidc-provider/lib/adapters/memory_adapter.js';
import { createIssuer } from '../../deploy/examples/app/dist/demo/issuer.js';
import { profile } from '../../deploy/examples/app/dist/pages.js';
import { BadSignature, Refused } from '../../deploy/examples/app/dist/rollcall-client/index.js';
import * as rollcall from '../../deploy/examples/app/dist/rollcall.js';
import { createApp } from '../../deploy/examples/app/dist/routes.js';
import * as store from '../../deploy/examples/app/dist/store.js';
import { cacheStatements, plainFetch } from './thrift.js';
import { admitByName } from './unsafe.js';

console.info = console.error; // Standard output is for answers.

const admit = process.argv.includes('--unsafe') ? admitByName : rollcall.signIn;
const isDirect = process.argv.includes('--direct'), visitors = new Set();
let heldWebhooks = null, finishVisit;
const webhooks = new EventEmitter(); // It emits the name of a directory after each of its webhooks.
const delayed = new Map(); // These customers' webhooks wait until the story asks for them.
const refusing = new Map(); // It is true for the customers whose webhooks get an error status.

if (isDirect) cacheStatements(store.db);

// The back office shares this process, but sends another token than the server.
const tokens = new AsyncLocalStorage(), send = isDirect ? plainFetch : fetch;
const withToken = (token, work) => tokens.run({ Authorization: `Bearer ${token}` }, work);
globalThis.fetch = (url, options) => send(url, { ...options, headers: { ...options.headers, ...tokens.getStore() } });

async function receive(...webhook) {
    const name = /"directory":"(.*?)"/.exec(webhook[0])?.[1], queue = heldWebhooks ?? delayed.get(name);
    if (refusing.get(name)) throw new BadSignature(); // Any other error would fill the log.
    if (queue) return queue.push(webhook);
    await rollcall.receive(...webhook);
    webhooks.emit(name);
}

async function serve(createHandler) {
    const server = createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    const url = `http://127.0.0.1:${server.address().port}`;
    server.on('request', createHandler(url)).keepAliveTimeout = 0;
    return url;
}

const app = await serve(url => {
    process.env.APP_URL = url;
    return createApp({ ...rollcall, signIn: admit, receive });
});
// The issuers' own store keeps only 1,000 entries, so it can lose the code of a slow sign-in.
setStorage(new Map());
const issuers = await Promise.all([0, 1].map(() => serve(url => createIssuer(url, app, () => [...visitors]))));

async function signIn(customer, claims) {
    visitors.add(claims);
    return browse(customer, claims).finally(() => visitors.delete(claims));
}

/** Follows the whole flow of OpenID Connect. Returns the session's secret, or null after a refusal. */
async function browse(customer, claims) {
    const cookies = {};
    for (let url = new URL(`/login?customer=${customer}`, app); !cookies.session;) {
        const form = url.pathname.startsWith('/interaction/') ? `sub=${claims.sub}` : undefined;
        const headers = {
            'Cookie': Object.entries(cookies).map(pair => pair.join('=')).join('; '),
            'Content-Type': 'application/x-www-form-urlencoded',
        };
        const [response] = await once(request(url, { method: form ? 'POST' : 'GET', headers }).end(form), 'response');
        const body = await text(response);
        if (response.statusCode === 403 && /no access|no longer connected|no claim/.test(body)) return null;
        assert(response.headers.location, `${url} answered ${response.statusCode}: ${body}`);
        for (const [name, value] of (response.headers['set-cookie'] ?? []).map(line => line.split(/[=;]/))) cookies[name] = value;
        url = new URL(response.headers.location, url);
    }
    return cookies.session;
}

/** Does only what the application does once it has verified the ID token. */
async function signInDirectly(name, claims) {
    const customer = store.customerNamed(name);
    try {
        return await admit(customer, claims);
    } catch (error) {
        if (error instanceof store.Refusal || error instanceof Refused) return null;
        throw error;
    }
}

/** Returns the number of the directory's last event. A lookup by id is not noted as a sign-in. */
async function sequence(name) {
    const response = await plainFetch(`${process.env.ROLLCALL_URL}/directories/${name}/access?id=999999999`,
        { headers: { Authorization: `Bearer ${process.env.ADMIN_TOKEN}` } });
    assert.equal(response.status, 404);
    return (await response.json()).sequence;
}

const commands = {
    sequence,
    async awaitWebhooks(name) {
        while (delayed.get(name)?.length) await rollcall.receive(...delayed.get(name).shift());
        delayed.delete(name);
        const applied = () => JSON.parse(store.db.prepare('SELECT data FROM rollcall_customers WHERE name = ?').get(name)?.data ?? '{}').sequence ?? 0;
        for (const last = await sequence(name); applied() < last;)
            await new Promise(resolve => webhooks.once(name, resolve));
    },
    url: () => app,
    customer: (name, issuer) => store.saveCustomer(name, issuers[issuer], 'example', 'secret'),
    account: (...details) => rollcall.invite(...details).catch(error => error.reason === 'exists' ? null : Promise.reject(error)),
    connect: (name, claim, asAdmin) => withToken(process.env[asAdmin ? 'ADMIN_TOKEN' : 'SUPPORT_TOKEN'], () => rollcall.connect(name, claim)),
    library: (call, ...parameters) => withToken(process.env.ADMIN_TOKEN, () => rollcall.rollcall[call](...parameters))
        .then(() => null, error => error instanceof Refused ? error.reason : Promise.reject(error)),
    delay: name => { delayed.set(name, delayed.get(name) ?? []); },
    refuseWebhooks: (name, refuses) => { refusing.set(name, refuses); },
    query: (sql, ...values) => store.db.prepare(sql).all(...values),
    signIn,
    signInAll: (name, people) => Promise.all(people.map(claims => (isDirect ? signInDirectly : signIn)(name, claims))),
    profiles: secrets => secrets.map(secret => secret && store.accountOfSession(secret)).map(account => account && profile(account)),
    revisit: (name, secrets) => commands.awaitWebhooks(name).then(() => commands.profiles(secrets)),
    signInAndVisit: (name, people) => commands.signInAll(name, people).then(secrets => [secrets, commands.profiles(secrets)]),

    // Held webhooks are acknowledged, and reach the application late or never.
    holdWebhooks: () => { heldWebhooks = []; },
    heldWebhooks: () => heldWebhooks,
    stopHolding: () => { heldWebhooks = null; },
    deliver: (...webhook) => rollcall.receive(...webhook).then(() => true, error => error instanceof BadSignature ? false : Promise.reject(error)),
    sign(message) {
        const body = JSON.stringify(message), now = String(Math.floor(Date.now() / 1000));
        const key = Buffer.from(process.env.WEBHOOK_SECRET.replace('whsec_', ''), 'base64');
        const signature = createHmac('sha256', key).update(`id.${now}.${body}`).digest('base64');
        return [body, { 'webhook-id': 'id', 'webhook-timestamp': now, 'webhook-signature': `v1,${signature}` }];
    },

    // Rollcall answers this sign-in's first lookup now, but the answer arrives only at finishSignIn.
    beginSignIn: (name, claims) => new Promise(answered => {
        const original = fetch;
        globalThis.fetch = async (...parameters) => {
            globalThis.fetch = original;
            const response = await fetch(...parameters), copy = new Response(await response.text(), response);
            return new Promise(arrive => {
                finishVisit = () => { arrive(copy); return visit; };
                answered();
            });
        };
        const visit = signInDirectly(name, claims);
    }),
    finishSignIn: () => finishVisit(),
};

process.env.WEBHOOK_SECRET = await withToken(process.env.ADMIN_TOKEN, () => rollcall.install(`${app}/webhook`));
process.env.ROLLCALL_LINK_TOKEN = process.env.SUPPORT_TOKEN;
for await (const line of createInterface({ input: process.stdin })) {
    const [number, name, ...parameters] = JSON.parse(line);
    Promise.resolve(commands[name](...parameters)).then(result => console.log(JSON.stringify([number, result ?? null])));
}
process.exit();
