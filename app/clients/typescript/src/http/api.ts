// Sends requests to Rollcall's HTTP API, retries them, and turns failures into exceptions.
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { inspect } from 'node:util';
import { ApiError, Unavailable } from '../errors.js';
import type { Answer } from '../records.js';
import { isMalformedList } from './lists.js';
import { parseJson } from './parse.js';

export const DEFAULT_TIMEOUT_MS = 10_000;
/**
 * The longest pause before each retry of a GET. A person is waiting, so retries are few and quick.
 */
const BACKOFF_MS = [50, 100, 200];
/**
 * A token below this length is not redacted from errors. Such a token is only a placeholder, and
 * redacting it could garble ordinary words.
 */
const MIN_REDACTED_LENGTH = 8;

/** How the library reaches Rollcall. */
export type ApiOptions = {
  /** Rollcall's URL, such as `https://rollcall.example.com`. */
  url: string;
  /** The application's API token. White space around it is ignored. */
  token: string;
  /** The time limit of a request, including its retries. The default is 10 seconds. */
  timeoutMs?: number;
  /**
   * Replaces the global `fetch`, for example to use a proxy or a client certificate. It must obey
   * `init.signal`, which carries the time limit, and must not follow redirects.
   */
  fetch?: (url: string, init: FetchInit) => Promise<FetchResponse>;
};

type FetchInit = {
  method: string;
  headers: Record<string, string>;
  body?: string;
  signal: AbortSignal;
  redirect: 'manual';
};

/** The part of a `Response` that the library uses. */
type FetchResponse = {
  status: number;
  headers: { get(name: string): string | null };
  text(): Promise<string>;
};

type Reply = { kind: 'reply'; status: number; headers: FetchResponse['headers']; body: string };
/** An answer, and its header `Date` in milliseconds since 1970. A `fetch` may omit that header. */
type Dated<T> = { answer: T; dateMs: number | null };
type Failure = { kind: 'failure'; cause: unknown };

/** Refuses a name that no directory can have, before anything is stored or sent. */
export function validateName(customer: string): void {
  if (/^[a-z0-9][a-z0-9-]{0,62}$/.test(customer)) return;
  throw new TypeError(
    `${JSON.stringify(customer)} cannot name a directory. A customer's name has 1 to 63 ` +
      'lower-case letters (a-z), digits and hyphens, and does not begin with a hyphen.',
  );
}

/** Returns the path of a customer's directory. */
export function pathOf(customer: string): string {
  validateName(customer);
  return `/directories/${customer}`;
}

/** A handler for `catch` that turns a 404 into null. */
export function unlessMissing(error: unknown): null {
  if (error instanceof ApiError && error.status === 404) {
    return null;
  }
  throw error;
}

/** A client of Rollcall's API with one token. No error that it throws contains the token. */
export class Api {
  readonly #options: ApiOptions;
  #limitMs = Infinity;
  #retries = true;

  /** Keeps `options` by reference and reads it at each request, so its fields may be getters. */
  constructor(options: ApiOptions) {
    this.#options = options;
  }

  /**
   * Returns the response's JSON.
   *
   * @throws {ApiError} If Rollcall refused the request.
   * @throws {Unavailable} If no usable response arrived within the timeout, which includes retries.
   * @throws {TypeError} If the token has a character that no token can have.
   */
  async request<T>(method: string, path: string, body?: object): Promise<T> {
    return (await this.requestDated<T>(method, path, body)).answer;
  }

  /** Like `request`, but also returns the time at which Rollcall answered. */
  async requestDated<T>(method: string, path: string, body?: object): Promise<Dated<T>> {
    const url = this.#options.url.trim().replace(/\/+$/, '') + path;
    const token = validToken(this.#options.token);
    const timeoutMs = this.#timeoutMs;
    const init: FetchInit = {
      method,
      headers: { Authorization: `Bearer ${token}`, Accept: 'application/json' },
      signal: AbortSignal.timeout(timeoutMs),
      redirect: 'manual',
    };
    if (body) {
      init.body = JSON.stringify(body);
      init.headers['Content-Type'] = 'application/json';
      init.headers['Idempotency-Key'] = `"${randomUUID()}"`;
    }

    const result = this.#retries
      ? await this.#sendWithRetries(url, init, performance.now() + timeoutMs)
      : await this.#send(url, init);
    if (result.kind === 'failure') {
      throw new Unavailable('Rollcall did not answer.', { cause: safeCause(result.cause, token) });
    }
    const answer = interpret(result, token);
    if (method === 'GET' && isMalformedList(path, answer)) {
      throw new Unavailable(describeMalformed(path));
    }
    // A vendor's fake of `fetch` may give a successful response no headers at all.
    const dateMs = Date.parse(result.headers?.get?.('Date') ?? '');
    return { answer: answer as T, dateMs: Number.isNaN(dateMs) ? null : dateMs };
  }

  /** Looks up a user. The answer has either `user`, or the `reason` why there is none. */
  async access(customer: string, query: Record<string, string>): Promise<Answer> {
    const path = `${pathOf(customer)}/access?${new URLSearchParams(query)}`;
    let answer: Answer;
    try {
      answer = await this.request<Answer>('GET', path);
    } catch (error) {
      if (!(error instanceof ApiError)) {
        throw error;
      }
      if (error.status === 409) {
        return { reason: 'ambiguous' };
      }
      if (error.problem.reason === 'no_user' || error.problem.reason === 'no_directory') {
        return error.problem as Answer;
      }
      throw error;
    }
    if (!answer.user) {
      throw new Unavailable("The answer is not Rollcall's.");
    }
    return answer;
  }

  /**
   * Looks up a user for a purpose other than a sign-in. Rollcall counts a request to `/access` by
   * external ID or email as a sign-in, and uses it to judge whether SSO works. To keep this lookup
   * out of that count, the method finds the user by a SCIM search, and then asks `/access` by id.
   */
  async search(customer: string, by: string, value: string): Promise<Answer> {
    if (by === 'id' || by === 'userName') return this.access(customer, { [by]: value });
    const attribute = by === 'email' ? 'active eq true and emails.value' : by;
    const filter = encodeURIComponent(`${attribute} eq ${JSON.stringify(value)}`);
    const path = `${pathOf(customer)}/scim/v2/Users?attributes=id&count=2&filter=${filter}`;
    const list = await this.request<{ Resources?: { id: string }[] }>('GET', path).catch(
      unlessMissing,
    );
    const users = list?.Resources ?? [];
    return users.length === 1 ? this.access(customer, { id: users[0].id }) : { reason: 'no_user' };
  }

  /**
   * Tells Rollcall about a sign-in for which no user could be looked up. Errors are ignored,
   * because the sign-in's result does not depend on this request.
   */
  async report(customer: string, query: Record<string, string>): Promise<void> {
    await this.tryRequest('GET', `${pathOf(customer)}/access?${new URLSearchParams(query)}`);
  }

  /** Sends a best-effort request once with a short time limit, and returns null if it fails. */
  async tryRequest<T>(method: string, path: string, body?: object): Promise<T | null> {
    try {
      return await this.hasty().request<T>(method, path, body);
    } catch {
      return null;
    }
  }

  /** Returns a copy of this client that never retries, and has a third of the timeout. */
  hasty(): Api {
    return this.once(this.#timeoutMs / 3);
  }

  /** Returns a copy of this client that never retries, and waits at most `limitMs`. */
  once(limitMs: number): Api {
    const limited = this.within(limitMs);
    limited.#retries = false;
    return limited;
  }

  /** Returns a copy of this client whose timeout is at most `limitMs`. */
  within(limitMs: number): Api {
    const limited = new Api(this.#options);
    limited.#limitMs = Math.max(0, Math.ceil(limitMs));
    return limited;
  }

  get #timeoutMs(): number {
    return Math.min(this.#limitMs, this.#options.timeoutMs ?? DEFAULT_TIMEOUT_MS);
  }

  async #sendWithRetries(url: string, init: FetchInit, deadline: number): Promise<Reply | Failure> {
    const backoff = init.method === 'GET' ? [...BACKOFF_MS] : [];
    for (;;) {
      const result = await this.#send(url, init);
      const pauseMs = nextPauseMs(result, backoff);
      if (pauseMs === null || performance.now() + pauseMs >= deadline) {
        return result;
      }
      await sleep(pauseMs);
    }
  }

  async #send(url: string, init: FetchInit): Promise<Reply | Failure> {
    // Look up `fetch` at each request, because tracing and test tools replace it after this module
    // has loaded.
    const send = this.#options.fetch ?? fetch;
    try {
      const response = await send(url, init);
      const body = await response.text();
      return { kind: 'reply', status: response.status, headers: response.headers, body };
    } catch (cause) {
      return { kind: 'failure', cause };
    }
  }
}

function validToken(given: string | undefined): string {
  const token = String(given ?? '').trim(); // A token from a file often ends with a newline.
  if (/[^!-~]/.test(token)) {
    throw new TypeError("Rollcall's token must be printable ASCII without spaces.");
  }
  return token;
}

/**
 * Returns the time to wait before a retry, or null if the request is not retried. `backoff` lists
 * the remaining delays, and this function removes the one that it uses.
 */
function nextPauseMs(result: Reply | Failure, backoff: number[]): number | null {
  // Retry, because a node may have stopped, and the next attempt may reach another. Jitter spreads
  // the clients' retries.
  if (result.kind === 'failure' || [502, 504].includes(result.status)) {
    const longestMs = backoff.shift();
    return longestMs === undefined ? null : longestMs * (0.5 + Math.random() / 2);
  }
  // After 429 or 503, retry even a write, because Rollcall has not carried out the request.
  if ([429, 503].includes(result.status)) {
    const seconds = Number(result.headers.get('Retry-After'));
    return 1000 * (seconds > 1 ? seconds : 1);
  }
  return null;
}

function interpret(reply: Reply, token: string): object {
  if (reply.status === 204 || (reply.status === 202 && !reply.body)) {
    return {};
  }
  if (reply.status === 429 || reply.status >= 500) {
    throw new Unavailable(`Rollcall answered ${reply.status}.`);
  }

  // Redact the token, because a proxy's error may quote the request's headers.
  const answer = parseObject(reply.status >= 300 ? redact(reply.body, token) : reply.body);
  if (answer === null || isRedirect(reply)) {
    throw new Unavailable(redact(describeForeign(reply), token));
  }
  if (reply.status >= 400) {
    throw new ApiError(reply.status, answer);
  }
  return answer;
}

function parseObject(body: string): object | null {
  try {
    const parsed = parseJson(body);
    return typeof parsed === 'object' ? parsed : null;
  } catch {
    return null;
  }
}

function isRedirect(reply: Reply): boolean {
  return reply.status >= 300 && reply.status < 400;
}

function describeMalformed(path: string): string {
  const [route] = path.split('?'); // The query may hold a person's email.
  return `The answer to GET ${route} is malformed. Check \`url\`, and any proxy before Rollcall.`;
}

/** Builds the error message for a response from a proxy or a site other than Rollcall. */
function describeForeign(reply: Reply): string {
  const server = reply.headers.get('Server') ?? 'unnamed';
  const answered = `A server (${server}) answered ${reply.status}`;
  if (isRedirect(reply)) {
    // Drop the query, because it may hold a person's email.
    const [location] = (reply.headers.get('Location') ?? 'another URL').split('?');
    return `${answered} with a redirect to ${location}. Set \`url\` to Rollcall's final URL.`;
  }
  return `${answered} without Rollcall's JSON. Check \`url\`, and the rules of any proxy before it.`;
}

function redact(text: string, token: string): string {
  return token.length < MIN_REDACTED_LENGTH ? text : text.replaceAll(token, '[token]');
}

/**
 * If the error contains the token, returns a new error with only the redacted message. Some HTTP
 * clients attach the whole request to their errors.
 */
function safeCause(cause: unknown, token: string): unknown {
  const shown = inspect(cause, { depth: 8, maxStringLength: null });
  return redact(shown, token) === shown ? cause : new Error(redact(String(cause), token));
}
