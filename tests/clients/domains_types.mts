// The types of the options `domains` and `report`, and of older applications. This file never runs.
import { Pool, type PoolClient } from 'pg';
import { Members, postgres } from 'rollcall-client';
import type { Account, MembersOptions, MembersOptionsWithDomains, Owns } from 'rollcall-client';

declare const client: PoolClient;
declare const account: Account;
declare const flag: boolean;
declare const older: MembersOptions<PoolClient>;
declare const newer: MembersOptionsWithDomains<PoolClient>;
declare const derived: ConstructorParameters<typeof Members<PoolClient>>[0];
declare function create(db: PoolClient, account: Account, owns: Owns): string;

new Members({
  url: process.env.ROLLCALL_URL,
  token: process.env.ROLLCALL_TOKEN,
  database: postgres(new Pool()),
  domains: true,
  report: true,
  list: async (db) => (await db.query('')).rows,
  create: (_, { email }, owns) => (owns(email) ? email : null),
  // @ts-expect-error There is no such method.
  changed: (db, { email }, owns) => owns(email) && db.missing(),
});
new Members<PoolClient>({ ...older, domains: true, changed: (_, { email }, owns) => owns(email) });
new Members(newer) satisfies Members<PoolClient>;
new Members({ ...older, domains: flag });
new Members({ ...older, report: flag });
// @ts-expect-error Only `true` would enable it.
new Members({ ...older, report: 'yes' });
// @ts-expect-error Without the option, no callback gets `owns`.
new Members({ ...older, create });
// @ts-expect-error The option may be false.
new Members({ ...older, domains: flag, create });

// An older application calls its callbacks, extends the types, or has a setting of the same name.
older.create(client, account);
derived.changed(client, account);
interface Configuration extends MembersOptions<PoolClient> {
  domains: string[];
  report(error: unknown): void;
}
export class OwnMembers extends Members<PoolClient> {
  constructor(configuration: Configuration) {
    super(configuration);
  }
}
export const open = <C,>(options: MembersOptions<C>): Members<C> => new Members(options);
