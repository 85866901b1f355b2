// The types of the options `domains` and `report`. This file never runs.
import { Pool, type PoolClient } from 'pg';
import { Members, postgres } from 'rollcall-client';
import type { Account, MembersOptions, MembersOptionsWithDomains, Owns } from 'rollcall-client';

declare const flag: boolean;
declare const plain: MembersOptions<PoolClient>;
declare const withDomains: MembersOptionsWithDomains<PoolClient>;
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
new Members<PoolClient>({ ...plain, domains: true, changed: (_, { email }, owns) => owns(email) });
new Members(withDomains) satisfies Members<PoolClient>;
new Members({ ...plain, domains: flag });
new Members({ ...plain, report: flag });
// @ts-expect-error Only `true` would enable it.
new Members({ ...plain, report: 'yes' });
// @ts-expect-error Without the option, no callback gets `owns`.
new Members({ ...plain, create });
// @ts-expect-error The option may be false.
new Members({ ...plain, domains: flag, create });

export const open = <C,>(options: MembersOptions<C>): Members<C> => new Members(options);
