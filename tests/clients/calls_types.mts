// The types of calls and errors. This file never runs.
import { Members, Refused, kysely, type Database, type Provider } from 'rollcall-client';

type Db = Parameters<typeof kysely>[0] & { own: true };

declare const members: Members<Db>;
declare const provider: string;
declare const shards: Db[];
declare const pool: Parameters<typeof kysely>[1]['pool'];
declare const refusal: Refused;
declare const request: Parameters<typeof members.nodeWebhook>[0];
declare const options: ConstructorParameters<typeof Members<Db>>[0];

// The provider is optional, and may come from a form.
members.connect('maple');
members.connect('maple', { provider });
members.rollcall.connect('maple', { issuer: 'https://id.example', claim: 'key', provider: 'file' });
export const file: Provider = 'file';

// An adapter keeps the type of its connection.
const database = kysely(shards[0], { pool });
database satisfies Database<Db>;
database.transaction(async (db) => db.own);
// @ts-expect-error The pool is missing.
kysely(shards[0]);
// @ts-expect-error The pool belongs in an object.
kysely(shards[0], { on() {}, listeners: () => [] });

members.nodeWebhook(request, { statusCode: 200, end: (text) => text?.length });
// @ts-expect-error `end` gets the answer's text.
members.nodeWebhook(request, { statusCode: 200, end: (done?: () => void) => done });

export const isDuplicate = refusal.reason === 'exists';
// @ts-expect-error The URL may be undefined.
options.url satisfies string;
