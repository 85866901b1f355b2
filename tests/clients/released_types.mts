// Code of released applications, which a comparison of signatures misses. This file never runs.
import { Members, kysely, prisma, type Database, type MembersConnectOptions } from 'rollcall-client';

type Db = Parameters<typeof kysely>[0] & { own: true };

declare const members: Members<Db>;
declare const provider: string;
declare const shards: Db[];
declare const clients: Parameters<typeof prisma>[0][];
declare const request: Parameters<typeof members.nodeWebhook>[0];
declare function traced<A extends unknown[], R>(call: (...values: A) => R): (...values: A) => R;

// An application of 0.11.0 wraps `connect`, and passes the provider from a form.
members.connect.call(members, 'maple', { provider });
traced(members.connect)('maple', { provider });
export class OwnMembers extends Members<Db> {
  override connect(...values: Parameters<Members<Db>['connect']>): Promise<string> {
    values[1] satisfies MembersConnectOptions;
    return super.connect(values[0], { ...values[1], provider });
  }
}

// An adapter is passed to `map`, and keeps the type of its connection.
const databases = shards.map(kysely);
databases[0] satisfies Database<Db>;
databases[0].transaction(async (db) => db.own);
clients.map(prisma);
// @ts-expect-error The pool belongs in an object.
kysely(shards[0], { on() {}, listeners: () => [] });

// A response's `end` takes only a callback, as 0.11.0 allowed, or the text that 0.12.0 passes.
members.nodeWebhook(request, { statusCode: 200, end: (done?: () => void) => done });
members.nodeWebhook(request, { statusCode: 200, end: (text) => text?.length });

type DerivedOptions = ConstructorParameters<typeof Members<Db>>[0];
export interface Extended extends DerivedOptions {
  own: string;
}
