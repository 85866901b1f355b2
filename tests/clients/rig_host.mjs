// The application of rig.py in TypeScript. It reads orders and writes answers as lines of JSON.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import { createInterface } from 'node:readline';

const pg = createRequire(import.meta.url)('pg');
const { Members, Rollcall, fromBroker, fromPolis, fromSaml, postgres } = await import(process.argv[2]);
const settings = JSON.parse(process.argv[3]);
const DAY_MS = 24 * 3600 * 1000;
const connections = new Map();
const failures = [];

/** An adapter that a vendor wrote, with only the required methods. */
function ownDatabase(pool) {
    return {
        async transaction(work) {
            const client = await pool.connect();
            try {
                await client.query('BEGIN');
                const result = await work(client);
                await client.query('COMMIT');
                return result;
            } catch (error) {
                await client.query('ROLLBACK');
                throw error;
            } finally {
                client.release();
            }
        },
        async query(client, sql, values) {
            let count = 0;
            const { rows } = await client.query(sql.replace(/\?/g, () => `$${++count}`), values);
            return rows;
        },
    };
}

/** The library's adapter with a vendor's own transactions, which alone can see the tables. */
function tenantDatabase(pool) {
    const transaction = work => ownDatabase(pool).transaction(async client => {
        await client.query('SET LOCAL search_path = tenant, public');
        return work(client);
    });
    return { ...postgres(pool), transaction };
}

const DRIVERS = { default: postgres, own: ownDatabase, tenant: tenantDatabase };

function camelCase(name) {
    return name.replace(/_(.)/g, (_, letter) => letter.toUpperCase());
}

/** Translates Python's options, such as `lock_timeout` to `lockTimeoutMs`. */
function translate(options) {
    return Object.fromEntries(Object.entries(options).map(([name, value]) => {
        const camel = camelCase(name);
        return name.endsWith('timeout') ? [`${camel}Ms`, value * 1000] : [camel, value];
    }));
}

function callback(sql) {
    return async (client, account) => {
        try {
            await client.query(sql, [account.customer, account.id]);
        } catch (error) {
            if (!settings.swallows) throw error;
        }
        return account;
    };
}

async function create(client, account) {
    const { rows } = await client.query('INSERT INTO accounts (customer) VALUES ($1) RETURNING id', [account.customer]);
    return rows[0].id;
}

/** The record comes last, so that a constraint on it fails a callback that has written. */
function recorded(name, work) {
    if (!settings.records) return work;
    return async (client, subject) => {
        const result = await work(client, subject);
        await client.query('INSERT INTO calls (callback, subject) VALUES ($1, $2)', [name, subject]);
        return result;
    };
}

const NESTED = {
    async reads(client, account) {
        const rollcall = app.rollcall.within(client);
        assert.deepEqual(await rollcall.get(account.customer, account.id), account);
        const all = await rollcall.accounts(account.customer);
        assert.deepEqual(all.filter(one => one.id === account.id), [account]);
    },
    writes: (client, { customer, id }) => app.rollcall.within(client).remove(customer, id).catch(() => {}),
};

const CALLBACKS = {
    changed: recorded('changed', NESTED[settings.nests] ?? callback('INSERT INTO changes VALUES ($1, $2)')),
    end_sessions: recorded('end_sessions', callback('DELETE FROM sessions WHERE customer = $1 AND account = $2')),
    group: recorded('group', () => {}),
    warning: (client, _, kind, message) => recorded('warning', () => {})(client, { kind, message }),
    profile: (resource, customer) => ({ badge: resource.title.toUpperCase(), at: customer }),
    failed: (error, subject) => failures.push({ ...subject, error: error.message }),
};

const STORE_METHODS = ['members', 'login', 'holders', 'add_login', 'set_email', 'end_credentials',
    'add_member', 'set_roles', 'remove_member', 'has_seat', 'synced'];

/** Each method of the store is a function of members.sql. */
function inStore(method) {
    return async (client, org, ...args) => {
        const { rows } = await client.query(`SELECT store_${method}($1, $2) AS result`, [org, JSON.stringify(args)]);
        return rows[0].result;
    };
}

function openMembers(pool) {
    const extras = { group: (client, team) => client.query('SELECT on_group($1)', [team]), profile: CALLBACKS.profile };
    return new Members({
        database: postgres(pool),
        logins: Object.fromEntries(STORE_METHODS.map(method => [camelCase(method), inStore(method)])),
        ...Object.fromEntries(settings.extras.map(name => [name, extras[name]])),
        failed: CALLBACKS.failed,
        ...translate(settings.options),
    });
}

/** Posts a webhook to the handler of the Fetch API or of Node.js, and returns the status. */
async function post(members, handler, text, headers, ends = true) {
    const body = ends ? text : new ReadableStream({ start: stream => stream.enqueue(Buffer.from(text)) });
    const init = { method: 'POST', body, headers, duplex: 'half' };
    if (handler === 'webhook') return (await members.webhook(new Request('http://127.0.0.1', init))).status;
    const server = createServer(members.nodeWebhook).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const response = await fetch(`http://127.0.0.1:${server.address().port}`, init).finally(() => server.close());
    return response.status;
}

/** The pool has no listener for errors, because the library must do without one. */
function open() {
    const pool = new pg.Pool({ max: 10, idleTimeoutMillis: 0 });
    if (settings.members) return { pool, rollcall: openMembers(pool) };
    const rollcall = new Rollcall({
        database: DRIVERS[settings.driver](pool),
        create: recorded('create', create),
        ...Object.fromEntries(settings.callbacks.map(name => [camelCase(name), CALLBACKS[name]])),
        ...translate(settings.options),
    });
    return { pool, rollcall };
}

const enter = callback('INSERT INTO sessions VALUES ($1, $2)');
let app = open();

function call(rollcall, { name, args, options }) {
    if (name.startsWith('rollcall.')) {
        const given = Object.keys(options).length > 0 ? [options] : [];
        return rollcall.rollcall[name.split('.')[1]](...args, ...given);
    }
    if (name.endsWith('webhook')) return post(rollcall, name, ...args);
    if (name === 'catch_up') return rollcall.catchUp(...args);
    if (name === 'accept') return rollcall.accept(...args, { ...options, expires: new Date(Date.now() + DAY_MS) });
    if (name === 'admit' || name === 'check') {
        const { lock = true, ...rest } = options;
        return lock ? rollcall[name](...args, enter, rest) : rollcall[name](...args, rest);
    }
    return rollcall[camelCase(name)](...args, options);
}

async function onConnection(order) {
    if (order.connection === 'pool') return call(app.rollcall.within(app.pool), order);
    let client = connections.get(order.connection);
    if (!client) {
        client = new pg.Client();
        client.on('error', () => {});
        connections.set(order.connection, client);
        await client.connect();
    }
    if (order.name === 'close') return client.end();
    if (order.name !== 'sql') return call(app.rollcall.within(client), order);
    const { rows } = await client.query({ text: order.args[0], rowMode: 'array' });
    return rows.map(row => row[0]);
}

async function onPool(order) {
    if (order.name === 'from_broker') return fromBroker(...order.args);
    if (order.name === 'from_polis') return fromPolis(...order.args, order.options);
    if (order.name === 'from_saml') return fromSaml(...order.args);
    if (order.name === 'failures') return failures.splice(0);
    if (order.name !== 'close') return call(app.rollcall, order);
    await app.pool.end();
    app = open();
}

createInterface({ input: process.stdin }).on('line', async line => {
    const order = JSON.parse(line);
    const answer = { id: order.id };
    try {
        answer.result = await (order.connection ? onConnection(order) : onPool(order));
    } catch (error) {
        const { name, message, code, reason, detail } = error;
        answer.error = { kind: name, message, code, reason, detail };
    }
    console.log(JSON.stringify(answer));
}).on('close', () => process.exit());
