// Cases for any adapter on `pg`: statements outlast `query_timeout`, and no transaction may stay open.
import assert from 'node:assert/strict';
import { it } from 'node:test';

const TIMEOUT_MS = 50;

/**
 * Returns a client class on which chosen statements stall, and the function that chooses one.
 * Statements time out only during the stall, so a busy machine fails no other.
 *
 * @param {typeof import('pg')} pg
 */
function stalling(pg) {
    let plan;
    class Client extends pg.Client {
        /** The number of timeouts after which PostgreSQL's answers are read again. */
        timeoutsLeft = 0;

        query(config, values, callback) {
            if (plan?.pattern.test(config.text ?? config)) {
                this.timeoutsLeft = plan.timeouts;
                this.connection.stream.pause();
                plan.stalled(this);
                plan = null;
            }
            if (this.timeoutsLeft === 0) return super.query(config, values, callback);
            const members = typeof config === 'string' ? { text: config } : config;
            const result = super.query({ ...members, query_timeout: TIMEOUT_MS }, values, callback);
            this.timeoutsLeft--;
            if (this.timeoutsLeft === 0) setTimeout(() => this.resume(), TIMEOUT_MS);
            return result;
        }

        resume() {
            this.timeoutsLeft = 0;
            this.connection.stream.resume();
        }
    }
    const stall = (pattern, timeouts) => new Promise(stalled => {
        plan = { pattern, timeouts, stalled };
    });
    return { Client, stall };
}

/**
 * Declares the cases. Each has a schema of its own.
 *
 * @param {{pg: typeof import('pg'), Rollcall: Function, FakeServer: Function}} packages
 * @param {string} name
 * @param {(settings: import('pg').PoolConfig) => object} adapt Returns a `Database` on a new pool.
 */
export function stallCases({ pg, Rollcall, FakeServer }, name, adapt) {
    let schemas = 0;

    async function prepare(test) {
        const schema = `${name}_${schemas++}`;
        const options = `-c search_path=${schema}`;
        const observer = new pg.Pool({ options });
        test.after(() => observer.end());
        await observer.query(`CREATE SCHEMA ${schema}; CREATE TABLE notes (text text)`);
        const { Client, stall } = stalling(pg);
        const database = adapt({ Client, options, allowExitOnIdle: true });
        const note = (db, text) => database.query(db, 'INSERT INTO notes VALUES (?)', [text]);
        const fake = new FakeServer();
        const rollcall = new Rollcall({
            ...fake.options, database, provision: true, failed() {}, endSessions() {},
            create: db => note(db, 'created').then(() => 'ann'),
        });
        await rollcall.migrate();
        await rollcall.connect('acme', fake.signIn);
        await rollcall.exempt('acme', 'kim');
        const notes = async () => (await observer.query('TABLE notes')).rows.map(row => row.text);
        return { database, fake, rollcall, stall, note, notes };
    }

    for (const pattern of [/^(BEGIN|START)/i, /SKIP LOCKED/, /INTO notes/, /^COMMIT/i]) {
        it(`${name} stores the application's next write after ${pattern} has stalled`, async test => {
            const { database, rollcall, stall, note, notes } = await prepare(test);
            const stalled = stall(pattern, 5);
            await assert.rejects(rollcall.check('acme', 'kim', db => note(db, 'session')));
            const client = await stalled;
            client.resume();
            test.after(() => client.connection.stream.unref());
            await database.borrow(db => note(db, 'own'));
            assert.ok((await notes()).includes('own'));
            await rollcall.exempt('acme', 'kim'); // The customer's lock is free.
            assert.equal((await notes()).includes('session'), pattern.test('COMMIT'));
        });
    }

    it(`${name} fails a read at its first timeout, because no transaction is open`, async test => {
        const { database, rollcall } = await prepare(test);
        const { mock } = test.mock.method(database, 'query');
        mock.mockImplementationOnce(() => Promise.reject(new Error('Query read timeout')));
        await assert.rejects(rollcall.get('acme', 'kim'), /timeout/);
        assert.equal(mock.callCount(), 1);
    });

    it(`${name} commits no write of a callback that has timed out`, async test => {
        const { fake, rollcall, stall, notes } = await prepare(test);
        const deliver = () => fake.deliver((body, headers) => rollcall.receive(body, headers));
        fake.customer('acme').goLive();
        await deliver();
        fake.customer('acme').join({ email: 'ann@acme.example' });
        const stalled = stall(/INTO notes/, 2);
        await deliver().catch(deliver);
        await stalled;
        await rollcall.catchUp('acme');
        assert.deepEqual(await notes(), ['created']);
    });
}
