// Looks up users in Rollcall when the functions in `rules/` need them for a decision.
import { Unavailable } from '../errors.js';
import { pathOf, type Api } from '../http/api.js';
import type { Answer, Customer, Step } from '../records.js';
import { sameAddress } from '../rules/identity.js';
import type { User, UserEvent } from '../rules/messages.js';
import { isLeaving } from './leavers.js';

const PAGES_MAX = 10;

type Page = { events: UserEvent[]; more?: boolean; next: string };

export function isLocal(step: Step): boolean {
  return 'local' in step && Boolean(step.local);
}

export async function lookUp(
  api: Api,
  customer: Customer,
  step: Step,
  query: Record<string, string>,
): Promise<Answer> {
  if (isLocal(step)) {
    throw new Unavailable('The stored accounts cannot decide this without Rollcall.');
  }
  if (step.do === 'admit') return api.access(customer.name, query);

  const [[by, value]] = Object.entries(query);
  const answer = await api.search(customer.name, by, value);
  const bindsInvitation = step.do === 'check' && (by === 'email' || by === 'userName');
  if (!bindsInvitation || !answer.user || answer.sequence <= customer.sequence) return answer;
  return (await hasJustPassedOn(api, customer, value, answer.user))
    ? { reason: 'no_user' }
    : answer;
}

/**
 * Returns true if the email belonged to a leaver whose webhook has not been applied yet. Another
 * person, `holder`, has the address now, but an account that was invited under this address may
 * belong to the leaver. Linking that account to `holder` would keep the leaver's password working.
 */
async function hasJustPassedOn(
  api: Api,
  customer: Customer,
  email: string,
  holder: User,
): Promise<boolean> {
  const leavers = await leaversAhead(api, customer);
  return leavers.some((user) => {
    const hadEmail = sameAddress(email, user.email) || sameAddress(email, user.userName);
    return hadEmail && user.externalId !== holder.externalId;
  });
}

/**
 * Returns all leavers whose events the application has not applied yet. Throws `Unavailable` if
 * there are too many pending events to read.
 */
async function leaversAhead(api: Api, customer: Customer): Promise<User[]> {
  const first = `${pathOf(customer.name)}/events?order=desc&limit=100`;
  const leavers: User[] = [];
  let path = first;
  for (let pages = 0; pages < PAGES_MAX; pages++) {
    const { events, more, next } = await api.request<Page>('GET', path);
    const ahead = events.filter((event) => event.sequence > customer.sequence);
    leavers.push(...ahead.filter(isLeaving).map((event) => event.data.user));
    if (!more || ahead.length < events.length) return leavers;
    path = `${first}&since=${next}`;
  }
  throw new Unavailable(`The webhooks of ${customer.name} are too late to bind an invitation.`);
}
