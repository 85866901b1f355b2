// Small applications on the TypeScript library, one for each story. app.py is the same in Python.
// A line of the input has a number, the story and a command. Its answer has the same number.
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { DatabaseSync } from 'node:sqlite';
import { Refused, Rollcall, Unavailable, fromBroker, fromSaml, sqlite } from '../../../deploy/examples/app/dist/rollcall-client/index.js';
import { cacheStatements, plainFetch } from '../thrift.js';

globalThis.fetch = plainFetch;

/** The error of a callback that the story has broken. */
class Broken extends Error {}

class Application {
    db = new DatabaseSync(':memory:');
    database = sqlite(this.db);
    faults = [];
    from_broker = fromBroker;
    from_saml = fromSaml;

    start(settings, options) {
        this.db.exec(readFileSync(new URL('schema.sql', import.meta.url), 'utf8'));
        cacheStatements(this.db);
        const optional = (name, value) => options.includes(name) ? value : undefined;
        this.hasSessions = options.includes('end_sessions');
        this.rollcall = new Rollcall({
            ...settings,
            database: this.database,
            timeoutMs: 90_000,
            create: (_, account) => this.#create(account),
            changed: (db, account) => this.#changed(db, account),
            tickets: optional('tickets', true),
            provision: optional('provision', true),
            group: optional('group', (db, group) => this.#group(db, group)),
            endSessions: optional('end_sessions', (db, account) => this.#endSessions(db, account)),
            failed: error => {
                if (!(error instanceof Broken)) throw error;
            },
        });
        return this.rollcall.migrate();
    }

    set_faults(faults) {
        this.faults = faults;
    }

    query(sql, ...values) {
        return this.db.prepare(sql).all(...values);
    }

    receive(body, headers) {
        return this.rollcall.receive(body, headers);
    }

    connect(customer, options) {
        return this.rollcall.connect(customer, options);
    }

    catch_up(customer) {
        return this.rollcall.catchUp(customer);
    }

    async add(customer, id, details) {
        await this.rollcall.add(customer, id, details);
    }

    invite(customer, details) {
        return this.database.transaction(async db => {
            const id = this.#insert(customer, details);
            await this.rollcall.within(db).add(customer, id, details);
            return id;
        });
    }

    remove(customer, id) {
        return this.database.transaction(async db => {
            await this.rollcall.within(db).remove(customer, id);
            db.prepare('DELETE FROM accounts WHERE customer = ? AND id = ?').run(customer, id);
        });
    }

    erase(customer, id) {
        return this.rollcall.erase(customer, id);
    }

    async sign_in(customer, call, who, secret, local) {
        const enter = (db, account) => {
            db.prepare('INSERT INTO sessions VALUES (?, ?, ?)').run(secret, customer, account.id);
            return account;
        };
        const account = await this.rollcall[call](customer, who, this.hasSessions ? enter : undefined, { local });
        return { id: account.id, ticket: account.ticket ?? null };
    }

    async valid(tickets) {
        const accounts = await Promise.all(tickets.map(ticket => this.rollcall.valid(ticket)));
        return accounts.map(one => one && { customer: one.customer, id: one.id });
    }

    #insert(customer, { name, email }) {
        const id = String(this.db.prepare('SELECT id FROM next_ids WHERE customer = ?').get(customer)?.id ?? 1);
        this.db.prepare('INSERT INTO accounts (customer, id, owner, name, email) VALUES (?, ?, ?, ?, ?)')
            .run(customer, id, name, name, email);
        return id;
    }

    #create(account) {
        if (this.faults.includes('no_seats')) return null;
        const id = this.#insert(account.customer, account);
        this.#mayThrow('create');
        return id;
    }

    #changed(db, { customer, id, name, email, open, user_id, groups = [], profile = null }) {
        db.prepare('UPDATE accounts SET name = ?, email = ?, open = ?, user_id = ?, teams = ?, profile = ? WHERE customer = ? AND id = ?')
            .run(name, email, Number(open), user_id, JSON.stringify(groups), JSON.stringify(profile), customer, id);
        this.#mayThrow('changed');
    }

    #group(db, { customer, id, name, open }) {
        db.prepare('REPLACE INTO teams VALUES (?, ?, ?, ?)').run(customer, id, name, Number(open));
        this.#mayThrow('group');
    }

    #endSessions(db, { customer, id }) {
        this.#mayThrow('end_sessions');
        db.prepare('DELETE FROM sessions WHERE customer = ? AND id = ?').run(customer, id);
    }

    #mayThrow(callback) {
        if (this.faults.includes(callback)) throw new Broken();
    }
}

/** Returns the `value` of a command, the expected `error`, or the stack of a `crash`. */
async function run(application, command, parameters) {
    try {
        return { value: await application[command](...parameters) ?? null };
    } catch (error) {
        if (error instanceof Refused) return { error: error.reason, detail: error.detail };
        if (error instanceof Broken || error instanceof Unavailable) return { error: error.constructor.name };
        return { crash: error.stack };
    }
}

const applications = new Map();
for await (const line of createInterface({ input: process.stdin })) {
    const [number, story, command, ...parameters] = JSON.parse(line);
    if (command === 'start') applications.set(story, new Application());
    run(applications.get(story), command, parameters).then(answer => console.log(JSON.stringify([number, answer])));
}
