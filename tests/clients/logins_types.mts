// The types of the option `logins`. This file never runs.
import { Members, type Database, type LoginRow, type LoginStore } from 'rollcall-client';
import type { MembersOptions, Refusal } from 'rollcall-client';
import { checkLogins } from 'rollcall-client/testing';

type Db = { query(sql: string): Promise<LoginRow[]> };
type Store = LoginStore<Db>;

declare const database: Database<Db>;
declare const logins: Store;
declare const row: LoginRow;
declare const withStore: MembersOptions<Db>;
declare const incomplete: Omit<Store, 'endCredentials'>;

const settings = { url: process.env.URL, token: process.env.TOKEN, database, roles: ['member'] };
const members = new Members({ ...settings, logins, report: true, guest: 'contractor' });
members satisfies Members<Db>;
new Members(withStore) satisfies Members<Db>;
new Members({ ...settings, logins: { ...logins, members: (db) => db.query('') } });
checkLogins(members, { customers: ['maple', 7], signUp: async () => 1, signsIn: () => true });

const { login, refusal } = await members.accept(7, 'ann@maple.example', { expires: new Date() });
if (refusal) refusal satisfies Refusal;
else login satisfies string;
// @ts-expect-error Each invitation expires.
members.accept('maple', 'ann@maple.example', { guest: true });

// @ts-expect-error A method is missing.
new Members({ ...settings, logins: incomplete });
// @ts-expect-error The roles are missing.
new Members({ url: '', token: '', database, logins });
// @ts-expect-error The store replaces the callbacks.
new Members({ ...settings, logins, list: () => [], create: () => null, changed() {} });
// @ts-expect-error Domains are always verified.
new Members({ ...settings, logins, domains: false });
// @ts-expect-error Only `false` switches it off.
new Members({ ...settings, logins, report: 'no' });

export const open = <C,>(options: MembersOptions<C>): Members<C> => new Members(options);

export const wrong: Partial<Store>[] = [
  // @ts-expect-error The ids may be null.
  { members: (db: Db, org: string, ids: string[]) => ids.map(() => row) },
  // @ts-expect-error An id is passed as text.
  { login: (db: Db, org: string, id: number) => ({ ...row, id }) },
  // @ts-expect-error A row must say whether the login is staff.
  { login: () => ({ id: 1, email: null, name: null, verified: true, roles: {} }) },
  // @ts-expect-error Each customer has a list of roles.
  { login: () => ({ ...row, roles: { maple: 'admin' } }) },
  // @ts-expect-error The result has ids, not rows.
  { holders: (db) => db.query('') },
  // @ts-expect-error The new id is missing.
  { addLogin: async () => {} },
  // @ts-expect-error The customer comes before the id.
  { addMember: (db: Db, id: string, roles: string[]) => roles },
];
