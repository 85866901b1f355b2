// Calls a `LoginStore` for `checkLogins`, and compares what it returns with what is expected.
import { AssertionError } from 'node:assert';
import type { Engine } from '../engine/engine.js';
import { parseNewId, type Login, type LoginReader, type Member } from '../logins/reader.js';
import type { LoginRules } from '../logins/rules.js';
import type { LoginStore } from '../logins/store.js';

type Write = 'setEmail' | 'endCredentials' | 'addMember' | 'setRoles' | 'removeMember';

/** The arguments of a store's method after `db` and `org`. */
type Arguments<Method extends Write> =
  Parameters<LoginStore<unknown>[Method]> extends [unknown, string, ...infer Rest] ? Rest : never;

type Email = Pick<Login, 'email' | 'verified'>;

/** Calls the store for one customer. Each call commits, so a read sees only committed writes. */
export class CheckedStore<C> {
  constructor(
    readonly engine: Engine<C>,
    readonly rules: LoginRules<C>,
    readonly org: string,
  ) {}

  async write<Method extends Write>(method: Method, ...rest: Arguments<Method>): Promise<void> {
    await this.#call(method, async ({ store, db, org }) =>
      Reflect.apply(store[method], store, [db, org, ...rest]),
    );
  }

  /** Returns false if the store refuses the write, which its data model may not allow. */
  tryWrite<Method extends Write>(method: Method, ...rest: Arguments<Method>): Promise<boolean> {
    return this.write(method, ...rest).then(
      () => true,
      () => false,
    );
  }

  addLogin(email: string, name: string): Promise<string> {
    return this.#call('addLogin', async ({ store, db, org }) =>
      parseNewId(await store.addLogin(db, org, email, name)),
    );
  }

  find(id: string): Promise<Login | null> {
    return this.#call('login', (reader) => reader.login(id));
  }

  async login(id: string): Promise<Login> {
    const login = await this.find(id);
    const found = login ? `the login ${login.id}` : 'nothing';
    demand(login?.id === id, '`login` must return a login that exists', `the login ${id}`, found);
    return login;
  }

  /** Returns the login's row in the result of `members`. */
  async member(id: string, ids: string[] | null = null): Promise<Member | undefined> {
    const members = await this.#call('members', (reader) => reader.members(ids));
    return members.find((member) => member.id === id);
  }

  holders(email: string): Promise<string[]> {
    return this.#call('holders', (reader) => reader.holders(email));
  }

  async expectHolder(duty: string, email: string, id: string, holds: boolean): Promise<void> {
    const found = await this.holders(email);
    const expected = `ids ${holds ? 'with' : 'without'} ${id} for ${email}`;
    demand(found.includes(id) === holds, duty, expected, JSON.stringify(found));
  }

  /** `login` always gets this customer, because it must return the roles at the other one too. */
  async expectRoles(
    method: string,
    duty: string,
    id: string,
    roles: string[] | undefined,
    at: CheckedStore<C> = this,
  ): Promise<void> {
    compare(method, duty, describeRoles(roles, at.org), {
      byLogin: describeRoles((await this.login(id)).roles.get(at.org), at.org),
      byMembers: describeRoles((await at.member(id))?.held, at.org),
    });
  }

  async expectEmail(method: string, duty: string, id: string, expected: Email): Promise<void> {
    compare(method, duty, describeEmail(expected), {
      byLogin: describeEmail(await this.login(id)),
      byMembers: describeEmail(await this.member(id)),
    });
  }

  async #call<T>(method: string, work: (reader: LoginReader<C>) => Promise<T>): Promise<T> {
    try {
      return await this.engine.transaction((sql) =>
        work(this.rules.readerOf(sql.connection, this.org)),
      );
    } catch (cause) {
      const error = new AssertionError({ message: `\`${method}\` has failed. ${cause}` });
      error.cause = cause;
      throw error;
    }
  }
}

export function describeRoles(roles: string[] | undefined, org: string): string {
  return roles ? `the roles ${JSON.stringify(roles)} at ${org}` : `no membership at ${org}`;
}

export function describeEmail(login: Email | null | undefined): string {
  if (!login) return 'no login';
  return `the ${login.verified ? 'verified' : 'unverified'} email ${login.email}`;
}

/** Both reads must show the effect of a write. If only one misses it, that read is wrong. */
export function compare(
  method: string,
  duty: string,
  expected: string,
  { byLogin, byMembers }: { byLogin: string; byMembers: string },
): void {
  demand([byLogin, byMembers].includes(expected), `\`${method}\` must ${duty}`, expected, byLogin);
  expect(`\`login\` must show the login at all customers after \`${method}\``, expected, byLogin);
  expect(`\`members\` must show the customer's members after \`${method}\``, expected, byMembers);
}

export function expect(duty: string, expected: string, found: string): void {
  demand(found === expected, duty, expected, found);
}

export function demand(
  holds: unknown,
  duty: string,
  expected: string,
  found: string,
): asserts holds {
  if (!holds)
    throw new AssertionError({ message: `${duty}: expected ${expected}, found ${found}.` });
}
