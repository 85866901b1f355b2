// Finds or adds a user for each existing account of a customer that is being connected.
import type { Engine } from '../engine/engine.js';
import { ApiError } from '../errors.js';
import { pathOf, type Api } from '../http/api.js';
import type { Account, Step } from '../records.js';
import { NAME_BYTES_MAX } from '../rules/binding.js';
import { needsUser } from '../rules/events.js';
import { isMarked } from '../rules/marks.js';
import type { User } from '../rules/messages.js';
import type { Parameter } from '../rules/steps.js';

const INVALID_BODY = [400, 422];
const EMAIL_TAKEN = 409;

/** The API clients whose token is not allowed to add users to a directory that has been live. */
const refused = new WeakSet<Api>();

/**
 * Adds placeholder users for the members who joined between `connect` and going live. The set-up
 * page can then list those members as losing access. Nothing is added if the API token is not
 * allowed to add users.
 */
export async function enrolNewMembers<C>(
  engine: Engine<C>,
  customer: string,
  ids: string[],
  wasLive = false,
): Promise<void> {
  const enrolment = new Enrolment(engine, customer, false, wasLive);
  for (const id of ids) {
    if (wasLive && refused.has(engine.api)) return;
    await enrolment.enrol(id);
    if (enrolment.isForbidden) refused.add(engine.api);
  }
}

/**
 * Finds or adds a user for each of a customer's accounts. This takes minutes for a large customer.
 * During that time, accounts may change and the directory may go live.
 */
export class Enrolment<C> {
  /** True once Rollcall has forbidden this token to add a user. */
  isForbidden = false;

  constructor(
    readonly engine: Engine<C>,
    readonly customer: string,
    private isLive: boolean,
    private readonly wasLive: boolean,
  ) {}

  /**
   * Finds or adds a directory user for the account. Returns the reason if that fails, or null if
   * the account now has a user or needs none.
   */
  async enrol(id: string): Promise<string | null> {
    const account = await this.#readIfInNeed(id);
    if (!account) return null;
    const formerId = account.former_ids.at(-1);
    if (formerId && (await this.#offer(id, 'id', formerId)).user_id) return null;
    if (!account.email) return 'it has no address';
    if (account.claimants) return "it may be a leaver's";

    // Add a placeholder user for the account only before the directory goes live. In a live
    // directory, Rollcall would match the placeholder to the next person who is provisioned with
    // this email, and that person would get the account.
    let obstacle = 'the directory is live';
    let isTaken = false;
    try {
      if (!this.isLive) return await this.#addUser(account);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      obstacle = error.message;
      this.isForbidden ||= error.status === 403;
      isTaken = error.status === EMAIL_TAKEN;
    }
    if ((await this.#offer(id, 'userName', account.email)).user_id) return null;
    if (isTaken) await this.#followHolder(account, account.email);
    return obstacle;
  }

  /**
   * Lets going live remove a member whose email an imported user has. The member is linked to an
   * unassigned user, and marked if the user is inactive. Once the directory has been live, such a
   * member may have been invited back, and stays.
   */
  async #followHolder(account: Account, email: string): Promise<void> {
    if (!this.engine.options.listMembers || this.isLive || this.wasLive) return;
    if (isMarked(account, email)) return;
    const holders = await this.#findHolders(email);
    const [first] = holders;
    if (holders.some((user) => user.active === false)) {
      const step: Step = { do: 'mark', account: account.id, email, people: [] };
      await this.engine.write(this.customer, (writer) => writer.take(step));
    } else if (first && holders.length === 1 && !first.externalId) {
      await this.#offer(account.id, 'id', first.id);
    }
  }

  /**
   * Searches by SCIM, because Rollcall would count a request to /access as a sign-in. After a
   * failure, the next run of the job searches again.
   */
  async #findHolders(email: string): Promise<User[]> {
    const filter = encodeURIComponent(`emails.value eq ${JSON.stringify(email)}`);
    const query = `attributes=active,externalId&filter=${filter}`;
    const path = `${pathOf(this.customer)}/scim/v2/Users?${query}`;
    const answer = await this.engine.api.tryRequest<{ Resources?: User[] }>('GET', path);
    return answer?.Resources ?? [];
  }

  async #addUser(account: Account): Promise<string | null> {
    const { id } = account;
    const user = await this.#announce(account);
    const offered = await this.#offer(id, 'id', String(user.id));
    if (offered.erased) return `it was erased meanwhile, so erase the user ${user.id} too`;
    if (offered.user_id || !(await this.#readIfInNeed(id))) return null;
    return "its user is another person's";
  }

  /**
   * Adds a placeholder user. If Rollcall refuses the account's name, the email replaces it. People
   * choose their own names, and a member without a placeholder survives going live.
   */
  async #announce({ name, email }: Account): Promise<{ id: number }> {
    const { api } = this.engine;
    const path = `${pathOf(this.customer)}/users`;
    // Sending a huge name could break the connection.
    if (name && name.length <= NAME_BYTES_MAX) {
      try {
        return await api.request('POST', path, { name, email });
      } catch (error) {
        if (!(error instanceof ApiError) || !INVALID_BODY.includes(error.status)) throw error;
      }
    }
    return api.request('POST', path, { name: email, email });
  }

  #readIfInNeed(id: string): Promise<Account | null> {
    return this.engine.read(this.customer, async (store) => {
      const account = await store.account(id);
      return account && needsUser(await store.customer(), account) ? account : null;
    });
  }

  async #offer(id: string, by: Parameter, value: string): Promise<Account> {
    const answer = await this.engine.api.access(this.customer, { [by]: value });
    this.isLive ||= Boolean(answer.live);
    const answers = { [`${by}=${value}`]: answer };
    const step: Step = { do: 'offer', account: id, by, value, answers };
    return this.engine.askAndTake(this.customer, step);
  }
}
