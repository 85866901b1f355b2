// Tests that an application's `LoginStore` does what the library's rules rely on. The checks of all
// six clients must pass or refuse the stores of app/clients/stores.json.
import { randomBytes } from 'node:crypto';
import { OWNER } from '../logins/options.js';
import type { LoginRules } from '../logins/rules.js';
import { LOGINS, type Members } from '../members/members.js';
import type { Id } from '../options.js';
import {
  CheckedStore,
  compare,
  demand,
  describeEmail,
  describeRoles,
  expect,
} from './checked-store.js';

/** What `checkLogins` needs of your application. */
export type CheckLoginsOptions = {
  /** The ids of two customers that exist in your test database. */
  customers: readonly Id[];
  /**
   * Runs your ordinary sign-up, and returns the login's id. With logins per tenant, it signs up at
   * the first customer.
   */
  signUp: (email: string) => Id | PromiseLike<Id>;
  /** Returns true if that sign-up's password or session still signs the login in. */
  signsIn: (id: string) => boolean | PromiseLike<boolean>;
  /**
   * Declares that nobody can sign up without following a mailed link. Otherwise `signUp` must follow
   * no link.
   */
  signUpVerifies?: boolean | undefined;
  /** The id of a login that owns the first customer. The check only reads it. */
  owner?: Id | undefined;
  /** Returns true if your application lets the login use that customer's data. */
  hasAccess?: ((org: string, id: string) => boolean | PromiseLike<boolean>) | undefined;
};

const ROLE_NAME = /^([a-z0-9][a-z0-9_.:-]{0,62}|_[a-z0-9_.:-]{1,62})$/;

/**
 * Exercises the nine methods of the option `logins`. It needs no server, and leaves rows in your
 * test database. Each call runs in a transaction of its own, as in the library.
 *
 * The check cannot tell whether `staff` is right, and tests only the credentials that `signsIn`
 * tries.
 *
 * @throws {AssertionError} A method or `roles` is wrong. The message names it.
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
  checkRoles(rules);
  const suffix = randomBytes(4).toString('hex');
  const emailOf = (name: string): string => `${name}.${suffix}@check.example`;
  const trial: Trial<C> = {
    options,
    here: new CheckedStore(engine, rules, org),
    there: new CheckedStore(engine, rules, other),
    ann: String(await options.signUp(emailOf('Ann'))),
    bob: String(await options.signUp(emailOf('bob'))),
    high: rules.roles.slice(0, 1),
    low: rules.roles.slice(-1),
    isPerTenant: false,
    emailOf,
  };

  await checkSignUps(trial);
  await checkOwner(trial);
  await checkCredentials(trial);
  await checkMemberships(trial);
  const cy = await checkNewLogins(trial);
  await checkGuests(trial, cy, rules.guest);
  await checkChangesOfRoles(trial);
  await checkChangesOfEmail(trial);
  await checkRemovals(trial);
  await checkMissingRoles(trial);
  await checkMissingEmail(trial);
}

/** Two customers and two sign-ups. Each step builds on the rows of the earlier ones. */
type Trial<C> = {
  options: CheckLoginsOptions;
  here: CheckedStore<C>;
  there: CheckedStore<C>;
  ann: string;
  bob: string;
  high: string[];
  low: string[];
  isPerTenant: boolean;
  emailOf: (name: string) => string;
};

function checkRoles<C>({ roles }: LoginRules<C>): void {
  for (const role of roles) {
    demand(
      ROLE_NAME.test(role),
      '`roles` must have names that a role in Rollcall can have',
      'at most 63 lower-case letters, digits and inner marks (-_.:)',
      JSON.stringify(role),
    );
  }
}

async function checkSignUps<C>(trial: Trial<C>): Promise<void> {
  const { options, here, there, ann, bob } = trial;
  const email = trial.emailOf('ann');
  for (const id of [ann, bob]) {
    expectSignIn('`signsIn` must accept a new sign-up', true, await options.signsIn(id));
  }
  const login = await here.login(ann);
  expect(
    '`login` must call a sign-up verified exactly if `signUpVerifies` is set',
    describeEmail({ email: login.email, verified: options.signUpVerifies ?? false }),
    describeEmail(login),
  );
  await here.expectHolder('`holders` must find the sign-up of Ann@ for ann@', email, ann, true);
  await here.expectHolder('`holders` must not find other emails', email, bob, false);
  const unknown = await here.find(unknownIdLike(ann));
  demand(
    !unknown,
    '`login` must return nothing for an unknown id',
    'nothing',
    `the login ${unknown?.id}`,
  );
  // With logins per tenant, the second customer does not know Ann, and a sign-up may be a member of
  // the first one at once.
  trial.isPerTenant = !(await there.find(ann)) || !(await there.holders(email)).includes(ann);
  if (trial.isPerTenant) return;
  expect(
    '`login` must not call a mere sign-up a member',
    describeRoles(undefined, here.org),
    describeRoles(login.roles.get(here.org), here.org),
  );
}

async function checkOwner<C>({ options, here }: Trial<C>): Promise<void> {
  if (options.owner === undefined) return;
  const id = String(options.owner);
  const reads = [
    ['login', await here.login(id)],
    ['members', await here.member(id)],
    ['members', await here.member(id, [id])],
  ] as const;
  for (const [method, login] of reads) {
    const roles = login?.roles.get(here.org);
    demand(
      roles?.includes(OWNER),
      `\`${method}\` must report the owner, wherever you store the ownership`,
      `the role "${OWNER}" for the login ${id}`,
      describeRoles(roles, here.org),
    );
  }
}

async function checkCredentials<C>({ options, here, ann, bob }: Trial<C>): Promise<void> {
  await here.write('endCredentials', ann);
  expectSignIn('`endCredentials` must end the credentials', false, await options.signsIn(ann));
  expectSignIn('`endCredentials` must leave other logins alone', true, await options.signsIn(bob));
}

async function checkMemberships<C>(trial: Trial<C>): Promise<void> {
  const { here, there, ann, bob, low } = trial;
  for (const id of [ann, bob]) {
    const login = await here.login(id);
    const held = login.roles.get(here.org);
    if (held) {
      await here.write('setRoles', id, held, low);
      await here.expectRoles('setRoles', 'write the new roles', id, low);
    } else {
      await here.write('addMember', id, low);
      await here.expectRoles('addMember', 'store the roles', id, low);
    }
    await here.expectEmail('addMember', 'leave the email alone', id, login);
  }
  const member = await here.member(ann, [ann]);
  demand(
    member,
    '`members` must return the members with the given ids',
    `the login ${ann}`,
    'nothing',
  );
  await here.expectRoles('addMember', 'leave other customers alone', ann, undefined, there);
  if (trial.isPerTenant) return;
  for (const id of [ann, bob]) {
    await there.write('addMember', id, low);
    await here.expectRoles('addMember', 'store the roles', id, low, there);
  }
}

/** Returns the id of the new login, which is a member afterwards. */
async function checkNewLogins<C>(trial: Trial<C>): Promise<string> {
  const { options, here, high } = trial;
  const email = trial.emailOf('cy');
  const cy = await here.addLogin(email, 'Cy');
  expect(
    '`addLogin` must add a verified login, and return its id',
    describeEmail({ email, verified: true }),
    describeEmail(await here.find(cy)),
  );
  await here.expectHolder('`holders` must find a verified email', email, cy, true);
  // Some libraries for passwords throw for a login that has none.
  const signsIn = await Promise.resolve()
    .then(() => options.signsIn(cy))
    .catch(() => false);
  expectSignIn('`addLogin` must add a login without credentials', false, signsIn);
  if (!trial.isPerTenant) await here.expectRoles('addLogin', 'add no membership', cy, undefined);
  await here.write('addMember', cy, high);
  await here.expectRoles('addMember', 'store the roles', cy, high);
  return cy;
}

/** An application without guests may refuse their role, unless it has named that role. */
async function checkGuests<C>(trial: Trial<C>, cy: string, guest: string): Promise<void> {
  const { here, ann, high, low } = trial;
  await here.write('removeMember', cy);
  await here.expectRoles('removeMember', 'end the membership', cy, undefined);
  await here.expectRoles('removeMember', 'leave other members alone', ann, low);
  if (guest !== 'guest') {
    await here.write('addMember', cy, [guest]);
  } else if (!(await here.tryWrite('addMember', cy, [guest]))) {
    return;
  }
  await here.expectRoles('addMember', "store the guests' role", cy, [guest]);
  if (high[0] === low[0]) trial.high = [guest]; // A change of roles needs a second role.
}

async function checkChangesOfRoles<C>(trial: Trial<C>): Promise<void> {
  const { here, ann, bob, high, low } = trial;
  await here.write('setRoles', ann, high, high);
  await here.expectRoles('setRoles', 'write only where the roles still are `old`', ann, low);
  await here.write('setRoles', ann, low, high);
  await here.expectRoles('setRoles', 'write the new roles', ann, high);
  await here.expectRoles('setRoles', 'leave other members alone', bob, low);
  await expectOtherCustomer(trial, 'setRoles', ann);
}

async function checkChangesOfEmail<C>({ here, ann, bob, high, emailOf }: Trial<C>): Promise<void> {
  const renamed = { email: emailOf('anna'), verified: true };
  const unchanged = await here.login(bob);
  await here.write('setEmail', ann, renamed.email);
  await here.expectEmail('setEmail', 'store the email as verified', ann, renamed);
  await here.expectEmail('setEmail', 'leave other logins alone', bob, unchanged);
  await here.expectHolder('`holders` must find a verified email', renamed.email, ann, true);
  await here.expectHolder('`setEmail` must give up the old one', emailOf('ann'), ann, false);
  // An invitation ends the credentials after it has verified the email, also for a member.
  await here.write('endCredentials', ann);
  await here.expectRoles('endCredentials', 'keep the membership', ann, high);
  await here.expectEmail('endCredentials', 'keep the email', ann, renamed);
}

/** Bob is removed, because his credentials still work. */
async function checkRemovals<C>(trial: Trial<C>): Promise<void> {
  const { options, here, bob, high, emailOf } = trial;
  const expectAccess = async (duty: string, expected: string): Promise<void> => {
    if (!options.hasAccess) return;
    expect(duty, expected, (await options.hasAccess(here.org, bob)) ? 'access' : 'no access');
  };
  await expectAccess('`hasAccess` must admit a member', 'access');
  await here.write('removeMember', bob);
  await here.expectRoles('removeMember', 'end the membership', bob, undefined);
  await expectAccess('`removeMember` must end the access', 'no access');
  await here.write('removeMember', bob); // The membership may already be gone.
  await here.expectRoles('removeMember', 'end the membership', bob, undefined);
  await expectOtherCustomer(trial, 'removeMember', bob);
  await here.expectHolder('`holders` must find a removed member', emailOf('bob'), bob, true);
  await here.write('addMember', bob, high);
  await here.expectRoles('addMember', 'revive a membership with the new roles', bob, high);
}

/** A store may refuse a member without roles. Otherwise both reads must return it. */
async function checkMissingRoles<C>({ here, bob, high }: Trial<C>): Promise<void> {
  await here.write('removeMember', bob);
  if (!(await here.tryWrite('addMember', bob, []))) return;
  const held = (await here.login(bob)).roles.get(here.org);
  compare('addMember', 'keep a member without roles', 'a membership', {
    byLogin: held ? 'a membership' : 'no membership',
    byMembers: (await here.member(bob)) ? 'a membership' : 'no membership',
  });
  await here.write('setRoles', bob, held ?? [], high);
  await here.expectRoles('setRoles', 'give roles to a member who has none', bob, high);
}

/**
 * If the column for the email allows null, one such member must not keep the others from being
 * listed. The rules never store null, so the store may refuse it.
 */
async function checkMissingEmail<C>({ here, ann, emailOf }: Trial<C>): Promise<void> {
  if (!(await here.tryWrite('setEmail', ann, null as never))) return;
  const member = await here.member(ann);
  demand(member, '`members` must return a member without an email', `the login ${ann}`, 'nothing');
  await here.find(ann);
  await here.holders(emailOf('ann'));
  await here.write('setEmail', ann, emailOf('anna'));
}

function expectOtherCustomer<C>(trial: Trial<C>, method: string, id: string): Promise<void> {
  const roles = trial.isPerTenant ? undefined : trial.low;
  return trial.here.expectRoles(method, 'leave other customers alone', id, roles, trial.there);
}

function expectSignIn(duty: string, expected: boolean, found: boolean): void {
  expect(duty, expected ? 'a sign-in' : 'no sign-in', found ? 'a sign-in' : 'no sign-in');
}

/** Returns an unused id of the same form, because a column of integers or UUIDs refuses others. */
function unknownIdLike(id: string): string {
  if (/^\d+$/.test(id)) return String(2 ** 31 - 1);
  return id.slice(0, -8) + '00000000';
}
