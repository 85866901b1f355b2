// Cheaper ways for the application to reach Rollcall and its database, for runs of many seeds.
import { Agent, request } from 'node:http';

const agent = new Agent({ keepAlive: true, timeout: 2000 }); // It closes idle connections before nginx does.

/** The part of `fetch` that the application uses, without web streams. */
export function plainFetch(url, { method, headers, body }) {
    return new Promise((resolve, reject) => request(url, { method, headers, agent }, response => {
        let text = '';
        response.setEncoding('utf8').on('error', reject).on('data', part => { text += part; }).on('end', () => resolve({
            status: response.statusCode,
            ok: response.statusCode < 300,
            headers: { get: name => response.headers[name.toLowerCase()] ?? null },
            text: async () => text,
            json: async () => JSON.parse(text),
        }));
    }).on('error', function (error) {
        // A starved process can reuse a connection before it notices that nginx has closed it.
        if (this.reusedSocket && error.code === 'ECONNRESET') resolve(plainFetch(url, { method, headers, body }));
        else reject(error);
    }).end(body));
}

/** Makes the database compile each statement only once. */
export function cacheStatements(db) {
    const statements = new Map();
    const prepare = db.prepare.bind(db);
    db.prepare = sql => statements.getOrInsertComputed(sql, prepare);
}
