// Tests that an application's `LoginStore` does what the library's rules rely on.
import { AssertionError } from 'node:assert';
import { randomBytes } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import type { Engine } from '../engine/engine.js';
import { parseNewId, type Login, type LoginReader, type Member } from '../logins/reader.js';
import type { LoginRules } from '../logins/rules.js';
import type { LoginStore } from '../logins/store.js';
import { LOGINS, type Members } from '../members/members.js';
import type { Id } from '../options.js';

/** What `checkLogins` needs of your application. */
export type CheckLoginsOptions = {
  /** The ids of two customers that exist in your test database. */
  customers: readonly Id[];
  /** Runs your ordinary sign-up with a password, follows no link, and returns the login's id. */
  signUp: (email: string) => Id | PromiseLike<Id>;
  /** Returns true if that password still signs the login in. */
  signsIn: (id: string) => boolean | PromiseLike<boolean>;
};

type Write = 'setEmail' | 'endCredentials' | 'addMember' | 'setRoles' | 'removeMember';

/** The arguments of a store's method after `db` and `org`. */
type Arguments<Method extends Write> =
  Parameters<LoginStore<unknown>[Method]> extends [unknown, string, ...infer Rest] ? Rest : never;

/**
 * Exercises the nine methods of the option `logins`. It needs no server, and leaves rows in your
 * test database. Each call runs in a transaction of its own, as in the library.
 *
 * The check cannot tell whether `staff` is right, and tests only the credentials that `signsIn`
 * tries.
 *
 * @throws {AssertionError} A method is wrong. The message names it.
 */
export async function checkLogins<C>(
  members: Members<C>,
  options: CheckLoginsOptions,
): Promise<void> {
  const { rules, engine } = members[LOGINS]();
  const [org, other] = options.customers.map(String);
  if (options.customers.length !== 2 || org === other) {
    throw new TypeError('Set `customers` to the ids of two different customers.');
  }
  const here = new Tables(engine, rules, org);
  const there = new Tables(engine, rules, other);
  const suffix = randomBytes(4).toString('hex');
  const emailOf = (name: string): string => `${name}.${suffix}@check.example`;
  const ann = String(await options.signUp(emailOf('Ann')));
  const bob = String(await options.signUp(emailOf('bob')));
  const high = rules.roles.slice(0, 1);
  const low = rules.roles.length > 1 ? rules.roles.slice(-1) : [rules.guest];
  const trial = { options, here, there, ann, bob, high, low, emailOf };

  await checkSignUps(trial);
  await checkMemberships(trial);
  await checkChangesOfRoles(trial);
  await checkCredentials(trial);
  await checkChangesOfEmail(trial);
  await checkRemovals(trial);
  await checkNewLogins(trial);
  await checkUnusualRoles(trial, rules.guest);
  await checkMissingEmail(trial);
}

/** Two customers, two new sign-ups, and two different lists of roles. */
type Trial<C> = {
  options: CheckLoginsOptions;
  here: Tables<C>;
  there: Tables<C>;
  ann: string;
  bob: string;
  high: string[];
  low: string[];
  emailOf: (name: string) => string;
};

/** Calls the store for one customer. Each call commits, so a read sees only committed writes. */
class Tables<C> {
  constructor(
    readonly engine: Engine<C>,
    readonly rules: LoginRules<C>,
    readonly org: string,
  ) {}

  async call<T>(method: string, work: (reader: LoginReader<C>) => Promise<T>): Promise<T> {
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

  async write<Method extends Write>(method: Method, ...rest: Arguments<Method>): Promise<void> {
    await this.call(method, async ({ store, db, org }) =>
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

  async login(id: string): Promise<Login> {
    const login = await this.call('login', (reader) => reader.login(id));
    expect(login?.id === id, '`login` must return the login with the given id.');
    return login;
  }

  /** Returns the roles that `login` reports at this customer, unless it reports no membership. */
  async roles(id: string): Promise<string[] | undefined> {
    return (await this.login(id)).roles.get(this.org);
  }

  async hasRoles(id: string, roles: string[]): Promise<boolean> {
    return isDeepStrictEqual(await this.roles(id), roles);
  }

  /** Returns the login's row in the result of `members`. */
  async member(id: string, ids: string[] | null = null): Promise<Member | undefined> {
    const members = await this.call('members', (reader) => reader.members(ids));
    return members.find((member) => member.id === id);
  }

  async holds(id: string, email: string): Promise<boolean> {
    return (await this.call('holders', (reader) => reader.holders(email))).includes(id);
  }
}

async function checkSignUps<C>({ options, here, ann, bob, emailOf }: Trial<C>): Promise<void> {
  for (const id of [ann, bob]) {
    expect(await options.signsIn(id), '`signsIn` must accept a new sign-up.');
  }
  const login = await here.login(ann);
  expect(!login.verified, '`login` must not call a mere sign-up verified.');
  expect(!login.roles.has(here.org), '`login` must not call a mere sign-up a member.');
  expect(
    await here.holds(ann, emailOf('ann')),
    '`holders` must find the unverified sign-up of Ann@ for ann@.',
  );
  expect(!(await here.holds(bob, emailOf('ann'))), '`holders` must not find other emails.');
  const unknown = await here.call('login', (reader) => reader.login(unknownIdLike(ann)));
  expect(!unknown, '`login` must return nothing for an unknown id.');
}

async function checkMemberships<C>({ here, there, ann, bob, low }: Trial<C>): Promise<void> {
  await here.write('addMember', ann, low);
  await here.write('addMember', bob, low);
  await there.write('addMember', ann, low);
  expect(await here.hasRoles(ann, low), '`addMember` must store the roles that `login` reads.');
  const login = await here.login(ann);
  expect(
    isDeepStrictEqual(login.roles.get(there.org), low),
    '`login` must return the roles at all customers.',
  );
  const member = await here.member(ann);
  expect(member && (await here.member(bob)), '`members` must return all members.');
  expect(isDeepStrictEqual(member.held, low), "`members` must return each member's roles.");
  expect(member.email === login.email, "`members` must return each member's email.");
  expect(!member.verified, '`members` must not call a mere sign-up verified.');
  expect(await here.member(ann, [ann]), '`members` must return the members with the given ids.');
  expect(!(await there.member(bob)), "`members` must not return another customer's members.");
}

async function checkChangesOfRoles<C>(trial: Trial<C>): Promise<void> {
  const { here, there, ann, bob, high, low } = trial;
  await here.write('setRoles', ann, high, high);
  expect(await here.hasRoles(ann, low), '`setRoles` must write only if the roles still are `old`.');
  await here.write('setRoles', ann, low, high);
  expect(await here.hasRoles(ann, high), '`setRoles` must write the new roles.');
  expect(await there.hasRoles(ann, low), '`setRoles` must leave other customers alone.');
  expect(await here.hasRoles(bob, low), '`setRoles` must leave other members alone.');
}

async function checkCredentials<C>({ options, here, ann, bob }: Trial<C>): Promise<void> {
  await here.write('endCredentials', ann);
  expect(!(await options.signsIn(ann)), "`endCredentials` must end the login's password.");
  expect(await options.signsIn(bob), '`endCredentials` must leave other logins alone.');
}

async function checkChangesOfEmail<C>({ here, ann, bob, emailOf }: Trial<C>): Promise<void> {
  await here.write('setEmail', ann, emailOf('anna'));
  const login = await here.login(ann);
  expect(login.email === emailOf('anna'), '`setEmail` must store the email.');
  expect(login.verified, '`setEmail` must mark the email as verified.');
  expect((await here.member(ann))?.verified, '`members` must call a verified email verified.');
  expect(await here.holds(ann, emailOf('anna')), '`holders` must find a verified email.');
  expect(!(await here.holds(ann, emailOf('ann'))), '`setEmail` must give up the old email.');
  expect(!(await here.login(bob)).verified, '`setEmail` must leave other logins alone.');
}

async function checkRemovals<C>({ here, there, ann, bob, low }: Trial<C>): Promise<void> {
  await here.write('removeMember', ann);
  expect(
    !(await here.roles(ann)) && !(await here.member(ann)),
    '`removeMember` must end the membership, so that `login` and `members` omit it.',
  );
  await here.write('removeMember', ann); // The membership may already be gone.
  expect(await there.roles(ann), '`removeMember` must leave other customers alone.');
  expect(await here.roles(bob), '`removeMember` must leave other members alone.');
  await here.write('addMember', ann, low);
  expect(
    (await here.hasRoles(ann, low)) && (await here.member(ann)),
    '`addMember` must bring a removed member back, with the new roles.',
  );
}

async function checkNewLogins<C>({ here, emailOf }: Trial<C>): Promise<void> {
  const id = await here.call('addLogin', async ({ store, db, org }) =>
    parseNewId(await store.addLogin(db, org, emailOf('cy'), 'Cy')),
  );
  expect(await here.holds(id, emailOf('cy')), '`addLogin` must add a login, and return its id.');
  const login = await here.login(id);
  expect(login.verified, '`addLogin` must add a verified login.');
  expect(!login.roles.has(here.org), '`addLogin` must add no membership.');
}

/** A store may refuse these roles, but one that accepts them must read them back. */
async function checkUnusualRoles<C>({ here, bob, high }: Trial<C>, guest: string): Promise<void> {
  await here.write('removeMember', bob);
  if (await here.tryWrite('addMember', bob, [guest])) {
    expect(
      isDeepStrictEqual((await here.member(bob))?.held, [guest]),
      "`addMember` must store the guests' role, and `members` must return it.",
    );
  }
  await here.write('removeMember', bob);
  if (!(await here.tryWrite('addMember', bob, []))) return;
  const roles = await here.roles(bob);
  expect(roles, '`login` must return a membership without roles.');
  expect(await here.member(bob), '`members` must return a member without roles.');
  await here.write('setRoles', bob, roles, high);
  expect(await here.hasRoles(bob, high), '`setRoles` must give roles to a member who has none.');
}

/**
 * If the column for the email allows null, one such member must not keep the others from being
 * listed. The rules never store null, so the store may refuse it.
 */
async function checkMissingEmail<C>({ here, ann, emailOf }: Trial<C>): Promise<void> {
  if (!(await here.tryWrite('setEmail', ann, null as never))) return;
  expect(await here.member(ann), '`members` must return a member without an email.');
  await here.call('login', (reader) => reader.login(ann));
  await here.holds(ann, emailOf('ann'));
  await here.write('setEmail', ann, emailOf('anna'));
}

/** Returns an unused id of the same form, because a column of integers or UUIDs refuses others. */
function unknownIdLike(id: string): string {
  if (/^\d+$/.test(id)) return String(2 ** 31 - 1);
  return id.slice(0, -8) + '00000000';
}

function expect(holds: unknown, message: string): asserts holds {
  if (!holds) throw new AssertionError({ message });
}
