// Connects a customer: prepares its directory, and gives each active account a user.
import { catchUp, finishPostponed } from '../engine/catch-up.js';
import type { Engine } from '../engine/engine.js';
import type { Writer } from '../engine/writer.js';
import { ApiError, ConnectRefused } from '../errors.js';
import { pathOf, unlessMissing, validateName, type Api } from '../http/api.js';
import { keepsCopy } from '../options.js';
import type { Account, Connect, Customer, Provider, Status } from '../records.js';
import { NOBODY } from '../rules/checks.js';
import { newestSequence } from '../rules/draft.js';
import { CLAIMS } from '../rules/identity.js';
import { changesProvider, isSameTenant } from '../rules/issuers.js';
import { wasConnected } from '../rules/records.js';
import { Enrolment } from './enrolment.js';

/** How a customer's people sign in. */
export type SignIn = {
  /** The `iss` claim of the customer's sign-ins. Pass a list if the tenant has several issuers. */
  issuer: string | readonly string[];
  provider: Provider;
  /** The claim that holds the user's `externalId` at sign-in. Most providers have a default. */
  claim?: string;
};

/** The options of `Rollcall.connect`. */
export type ConnectOptions = SignIn & {
  /**
   * Whether to clear (release) the external IDs of the directory's users. By default, `connect`
   * clears them if the new issuer belongs to a different tenant than the stored issuer. It also
   * clears them if it recreates the directory for another provider.
   */
  release?: boolean;
  /** The settings of a new directory, such as `default_role`. */
  settings?: object;
};

type DirectoryOptions = Pick<ConnectOptions, 'release' | 'settings'>;
export type Directory = Status & {
  match: string;
  created: string;
  users: number;
  groups: number;
  provider?: string;
  was_live?: boolean;
  frozen?: boolean;
  closed?: boolean;
  checks_sign_ins?: boolean;
};

export function validateProvider(provider: Provider): void {
  if (!Object.hasOwn(CLAIMS, provider)) {
    throw new TypeError(`The provider must be one of ${Object.keys(CLAIMS).join(', ')}.`);
  }
}

export function validateSignIn(signIn: SignIn): Connect {
  const { provider } = signIn;
  const [issuer, ...aliases] = [signIn.issuer].flat();
  validateProvider(provider);
  const claim = signIn.claim || CLAIMS[provider];
  if (!issuer || !aliases.every(Boolean) || !claim) {
    throw new TypeError("Name the issuer, and the claim that has the provider's key.");
  }
  return { issuer, aliases, provider, claim };
}

/**
 * Connects the customer, and finds or adds a directory user for each unlinked account. If `select`
 * is given, only the account ids that it returns are handled. The result maps the id of each
 * account that got no user to the reason.
 *
 * `prepare` runs in the transaction that connects the customer, before any callback.
 */
export async function connect<C>(
  engine: Engine<C>,
  customer: string,
  signIn: Connect,
  options: DirectoryOptions,
  select?: () => Promise<string[]>,
  prepare?: (writer: Writer<C>) => Promise<void>,
): Promise<Record<string, string>> {
  if (engine.options.provision) await finishPostponed(engine, customer);
  const { step, directory } = await prepareDirectory(engine, customer, signIn, options);
  const accounts = await engine.write(customer, (writer) =>
    record(writer, step, directory, prepare),
  );
  if (step.provider && !step.created && directory.provider !== step.provider) {
    // The setting preselects the provider on the set-up page, and `pocket-id` also adapts SCIM
    // lists to that provider. A value that was set by hand is overwritten here.
    await engine.api.request('PATCH', pathOf(customer), { provider: step.provider });
  }

  const leftOut: Record<string, string> = {};
  const enrolment = new Enrolment(engine, customer, directory.live, Boolean(directory.was_live));
  const unbound = accounts.filter((one) => !one.user_id).map((one) => one.id);
  for (const id of select ? await select() : unbound) {
    const obstacle = await enrolment.enrol(id);
    if (obstacle) leftOut[id] = obstacle;
  }

  // Read the status again, because the customer may have gone live meanwhile. Hold the lock, so
  // that the response cannot overwrite the state from a newer webhook.
  await engine.write(customer, async (writer) => {
    const { live, warnings } = await engine.api.request<Directory>('GET', pathOf(customer));
    if (live && (await awaitsGoingLive(engine, writer.customer))) return;
    await writer.take({ do: 'settle', live, warnings });
  });
  if (keepsCopy(engine.options)) await catchUp(engine, customer);
  return leftOut;
}

/**
 * Returns true if `Members` has yet to receive the webhook `directory.live`. Until then, the local
 * copy may still have wrong external IDs from before going live, so `Members` must not create
 * accounts.
 */
async function awaitsGoingLive<C>(
  { api, options }: Engine<C>,
  customer: Customer,
): Promise<boolean> {
  if (!options.listMembers || customer.live) return false;
  const path = `${pathOf(customer.name)}/events?type=directory.live&order=desc&limit=1`;
  const { events } = await api.request<{ events: { sequence: number }[] }>('GET', path);
  return events.some(({ sequence }) => sequence > customer.sequence);
}

/** Records that the customer is connected, and returns the customer's accounts. */
async function record<C>(
  writer: Writer<C>,
  step: Connect,
  directory: Directory,
  prepare?: (writer: Writer<C>) => Promise<void>,
): Promise<Account[]> {
  const isOutdated = step.created || step.rewound !== undefined;
  const isEmptied = await writer.copy?.connect(directory.created, isOutdated);
  await prepare?.(writer);
  const { accounts } = await writer.take({ do: 'connect', ...step });
  if (writer.copy && isEmptied) {
    await writer.copy.stale.append(accounts.flatMap((account) => account.user_id ?? []));
  }
  return accounts;
}

/**
 * Creates the directory if it is missing, and clears outdated external IDs if needed. Returns the
 * directory, and a `Connect` command that records what was done.
 */
async function prepareDirectory<C>(
  engine: Engine<C>,
  customer: string,
  signIn: Connect,
  options: DirectoryOptions,
): Promise<{ step: Connect; directory: Directory }> {
  const { api } = engine;
  validateName(customer);
  const step = { ...signIn };
  const known = await engine.read(customer, (store) => store.customer());
  const newest = newestSequence(known, await engine.read(customer, (store) => store.allAccounts()));

  let directory = await findDirectory(api, customer);
  const isNew = !directory;
  const release = options.release ?? releasesByDefault(known, step, isNew);
  if (!directory) {
    directory = await createDirectory(api, customer, step.provider, options.settings);
    step.created = true;
    step.sequence = await sequenceOf(api, customer);
    // Set `released`, so that the rules clear the external IDs that the accounts still have from
    // the former directory.
    if (release) step.released = step.sequence;
  } else if (directory.match !== 'externalId') {
    throw new ConnectRefused(`The directory ${customer} must match by externalId.`);
  } else if (directory.closed) {
    throw refusalOfClosed(known);
  }

  // Check whether Rollcall was restored from a backup. In that case its sequence number may be
  // lower than the stored one. A concurrent webhook cannot cause a false alarm, because the stored
  // number was read first.
  const sequence = newest && (await sequenceOf(api, customer));
  if (sequence !== undefined && sequence < newest) step.rewound = sequence;

  // Clear the external IDs only after the check above. Clearing them first would raise Rollcall's
  // sequence number, which could hide that Rollcall was restored from a backup.
  if (release && !isNew) {
    directory = await releaseKeys(engine, known, directory);
    step.released = await sequenceOf(api, customer);
  }
  return { step, directory };
}

export function findDirectory(api: Api, customer: string): Promise<Directory | null> {
  return api.request<Directory>('GET', pathOf(customer)).catch(unlessMissing);
}

/**
 * Clears (releases) the external IDs of the directory's users. A `support` token is not allowed to
 * do so once the directory has been live. The error then says what the vendor's staff must do.
 */
async function releaseKeys<C>(
  { api, options }: Engine<C>,
  known: Customer,
  directory: Directory,
): Promise<Directory> {
  const customer = known.name;
  try {
    return await api.request('POST', `${pathOf(customer)}/release-keys`, { source: 'disconnect' });
  } catch (error) {
    if (!(error instanceof ApiError) || error.status !== 403 || !directory.was_live) throw error;
    if (await isReleased(api, customer, directory)) return directory;
    const ask = wasConnected(known) && !known.connected ? askToDelete : askToRelease;
    const cause = `${customer} has been live with its provider.`;
    const detail = `${cause} ${askToRepeat(known, directory)}${ask(customer)}`;
    if (options.listMembers) throw new ConnectRefused(detail);
    throw new ApiError(403, { ...error.problem, detail });
  }
}

/** The set-up page lets a customer follow another provider's steps, and does not record that. */
function askToRepeat(known: Customer, directory: Directory): string {
  const provider = known.provider ?? directory.provider;
  if (!provider) return '';
  const issuer = known.issuer ? ' and issuer' : '';
  return (
    `To keep this connection, repeat the call with the stored provider \`${provider}\`${issuer}, ` +
    'even if the customer has chosen another on the set-up page. '
  );
}

/** Returns true if the directory is not live, and none of its users has an external ID. */
export async function isReleased(api: Api, customer: string, { live }: Status): Promise<boolean> {
  const path = `${pathOf(customer)}/scim/v2/Users?count=0&filter=externalId%20pr`;
  return !live && (await api.request<{ totalResults: number }>('GET', path)).totalResults === 0;
}

/**
 * Returns the error text that advises deleting the directory. A new rehearsal adds a user for each
 * existing member. A `support` token cannot do that in a directory that has been live, so the
 * directory must be replaced. Never give this advice for a connected customer, whose members the
 * deletion would remove.
 */
export function askToDelete(customer: string): string {
  return (
    'To begin a new rehearsal, have staff delete the directory with ' +
    `\`rollcallctl directory remove ${customer}\`, and connect again. ` +
    'While the customer is disconnected, that removes no member.'
  );
}

/** Like `askToDelete`, but also for a connected customer. */
export function askToStartAgain({ name, connected }: Customer): string {
  return (connected ? 'Otherwise call `disconnect` first. ' : '') + askToDelete(name);
}

export function refusalOfClosed(known: Customer): ConnectRefused {
  return new ConnectRefused(
    `The directory ${known.name} is closed, so its provider may not have sent every leaver. ` +
      'To reopen it, have staff create a `write` token for the provider. ' +
      askToStartAgain(known),
  );
}

function askToRelease(customer: string): string {
  const command = `rollcallctl directory release-keys ${customer} --revoke-tokens`;
  return `To begin a new rehearsal, have staff run \`${command}\`, and connect again.`;
}

/**
 * Returns true if the external IDs must be cleared, because the IdP tenant has changed. A different
 * spelling of the same issuer is not treated as a change. Clearing the IDs needlessly would stop
 * provisioning, because it also revokes the provider's SCIM token.
 */
export function releasesByDefault(known: Customer, step: Connect, isNew: boolean): boolean {
  // For a new directory, compare the providers as well as the issuers, because all providers behind
  // a sign-in broker share one issuer. Clearing the external IDs is safe here, because a new
  // directory has no SCIM token to revoke.
  if (isNew && (changesProvider(known, step) || mayHideChange(known, step))) return true;
  if (!wasConnected(known)) return false;
  if (!isSameTenant(known, step)) return true;
  if (step.aliases?.length && changesProvider(known, step)) {
    throw new TypeError(
      "A list has one tenant's issuers, but the provider has changed. " +
        'Name only the new issuer, or set `release`.',
    );
  }
  return false;
}

/**
 * Returns true if a change of provider would not show, because a provider is not named. A call that
 * names no provider, but keeps the customer's issuer, also keeps the provider.
 */
export function mayHideChange(known: Customer, step: Connect): boolean {
  return known.unnamed_provider || (wasConnected(known) && !step.provider && !step.issuer);
}

function createDirectory(
  api: Api,
  name: string,
  provider: Provider | null,
  settings?: object,
): Promise<Directory> {
  return api.request('POST', '/directories', {
    ...settings,
    name,
    ...(provider && { provider }),
    match: 'externalId',
    live: false,
  });
}

export async function sequenceOf(api: Api, customer: string): Promise<number | undefined> {
  const answer = await api.access(customer, { id: NOBODY });
  return answer.sequence;
}
