// The fake server, which answers the library's requests and sends it signed webhooks.
import { createHmac } from 'node:crypto';
import type { SignIn } from '../customers/connect.js';
import type { ApiOptions } from '../http/api.js';
import type { Id } from '../options.js';
import { FakeCustomer } from './customer.js';
import type { Directory, Event } from './directory.js';
import { respond, type Reply } from './routes.js';

const ISSUER = 'https://idp.invalid';
const KEY = 'the key of the fake, for tests only';

/** A function that passes a webhook to the application. It must throw if the webhook fails. */
export type Receiver = (body: string, headers: Record<string, string>) => unknown;

/** An in-memory fake of Rollcall's server. Your tests run the real library against it. */
export class FakeServer {
  readonly #directories = new Map<string, Directory>();
  readonly #declared: readonly string[];
  readonly #sharedRoles: readonly string[] | undefined;

  /**
   * Set this to true to simulate an outage. Requests then fail immediately with `Unavailable`, and
   * webhooks stay queued.
   */
  down = false;

  /**
   * The settings that point the library at this fake. Spread them into the options of `Members` or
   * `Rollcall`.
   */
  readonly options: Required<Omit<ApiOptions, 'timeoutMs'>> & { secret: string } = {
    url: 'https://rollcall.invalid',
    token: 'token-of-the-fake',
    secret: `whsec_${Buffer.from(KEY).toString('base64')}`,
    fetch: async (url, init) => {
      const [status, body] = this.#respond(init.method, url, init.body);
      const text = JSON.stringify(body);
      return { status, headers: { get: () => null }, text: async () => text };
    },
  };

  /** The options for `connect`. Their `issuer` matches the `iss` claim of each `FakePerson`. */
  readonly signIn: SignIn = { issuer: ISSUER, provider: 'okta' };

  /**
   * Creates a fake without customers.
   *
   * @param options.attributes The names in your setting `ROLLCALL_ATTRIBUTES`, for
   *   `Members.profiles`.
   * @param options.roles The names of Rollcall's shared roles. By default, every role exists.
   */
  constructor(options: { attributes?: readonly string[]; roles?: readonly string[] } = {}) {
    for (const option of ['attributes', 'roles'] as const) {
      if (typeof options[option] === 'string') {
        throw new TypeError(`Pass a list of names as \`${option}\`, not a string.`);
      }
    }
    this.#sharedRoles = options.roles;
    this.#declared = options.attributes ?? [];
  }

  /**
   * Returns a customer that the application has connected.
   *
   * @param name The name of the customer's directory.
   * @param options.issuer The `iss` claim of the customer's people. It defaults to the issuer in
   *   `signIn`.
   */
  customer(name: Id, options: { issuer?: string } = {}): FakeCustomer {
    const directory = this.#directories.get(String(name));
    if (!directory) {
      throw new Error(`The fake has no customer ${name}. Call the library's \`connect\` first.`);
    }
    return new FakeCustomer(directory, options.issuer ?? ISSUER);
  }

  /**
   * Sends the queued webhooks in order. If `receive` throws, the failed webhook stays queued, and
   * the next call sends it again.
   */
  async deliver(receive: Receiver): Promise<void> {
    for (const { undelivered } of this.#directories.values()) {
      for (const event of undelivered) {
        if (this.down) return;
        await receive(...sign(event));
        undelivered.delete(event);
      }
    }
  }

  #respond(method: string, url: string, body = '{}'): Reply {
    // Answer 500, because the library retries most other failures, which would slow the tests down.
    if (this.down) return [500, {}];
    return respond(this.#directories, {
      method,
      url: new URL(url),
      body: JSON.parse(body),
      declared: this.#declared,
      sharedRoles: this.#sharedRoles,
    });
  }
}

function sign(event: Event): Parameters<Receiver> {
  const body = JSON.stringify(event);
  const timestamp = String(Math.floor(Date.now() / 1000));
  const hmac = createHmac('sha256', KEY).update(`${event.id}.${timestamp}.${body}`);
  const headers = {
    'content-type': 'application/json',
    'webhook-id': event.id,
    'webhook-timestamp': timestamp,
    'webhook-signature': `v1,${hmac.digest('base64')}`,
  };
  return [body, headers];
}
