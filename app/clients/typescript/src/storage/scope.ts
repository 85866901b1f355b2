// Loads only the accounts that rules/ needs to decide one step, such as a sign-in or an event.
import type { Account, Customer, Message, Step } from '../records.js';
import { isOutdated } from '../rules/events.js';
import { fold, identify, sameAddress } from '../rules/identity.js';
import { secondLoginsOf } from '../rules/logins.js';
import type { User } from '../rules/messages.js';
import { inOrder, type Match, type Store } from './store.js';

export async function loadScope<C>(
  store: Store<C>,
  customer: Customer,
  step: Step,
): Promise<Account[]> {
  const accounts = await loadNamed(store, customer, step);
  const ids = [...secondLoginsOf(accounts)];
  if (ids.length === 0) return accounts;
  const logins = await store.accounts(ids.map((id) => ['id', id]));
  const unnoted = logins.filter((login) => !login.user_name_of);
  const holders = await store.accounts(unnoted.map(({ email }) => ['address', fold(email)]));
  return inOrder([...accounts, ...logins, ...holders]);
}

async function loadNamed<C>(store: Store<C>, customer: Customer, step: Step): Promise<Account[]> {
  const answered = Object.values(step.answers ?? {}).flatMap(({ user }) => matchesOf(user));
  switch (step.do) {
    case 'admit': {
      const who = identify(customer.provider, customer.claim, step.claims);
      const accounts = await store.accounts([
        ['subject', who.subject],
        ['address', fold(who.address)],
        ['entered_key', step.local ? who.key : null],
        ...answered,
      ]);
      return withErased(store, accounts, step);
    }
    case 'add':
      return store.accounts([
        ['id', step.account],
        ['user_id', step.user_id],
        ['address', customer.live ? fold(step.email) : null],
      ]);
    case 'check':
    case 'bind':
    case 'offer':
    case 'exempt':
    case 'erase':
    case 'remove':
    case 'note':
    case 'reserve':
    case 'expel':
    case 'mark':
      return store.accounts([['id', step.account], ...answered]);
    case 'restore':
    case 'match':
    case 'spare':
      return store.accounts([
        ['id', step.account],
        ...step.people.flatMap(({ user }) => matchesOf(user)),
      ]);
    case 'provide':
      return store.accounts(matchesOf(step.person.user));
    case 'leave':
      return store.accounts([['user_id', step.person.user.id]]);
    case 'decline':
      return [];
    case 'message':
      return isOutdated(customer, step) ? [] : loadScopeOfMessage(store, step);
    case 'settle':
    case 'connect':
    case 'disconnect':
      return store.allAccounts();
  }
}

/**
 * Adds erased accounts to `loaded` if their users exist again after a restore from backup. The
 * search may read all accounts, so it runs only for a restored user who has no linked account.
 */
async function withErased<C>(store: Store<C>, loaded: Account[], step: Step): Promise<Account[]> {
  const accounts = new Map(loaded.map((account) => [account.id, account]));
  for (const answer of Object.values(step.answers ?? {})) {
    if (!answer.user || answer.confirmed !== false) continue;
    if (loaded.some((account) => account.user_id === answer.user.id)) continue;
    for (const account of await store.accountsThatKnow(answer.user.id)) {
      if (account.erased) accounts.set(account.id, account);
    }
  }
  return [...accounts.values()];
}

async function loadScopeOfMessage<C>(store: Store<C>, message: Message): Promise<Account[]> {
  switch (message.type) {
    case 'user.created':
    case 'user.updated':
    case 'user.deactivated':
    case 'user.reactivated':
    case 'user.roles_changed':
    case 'user.deleted':
      if (message.data.erased) return store.accountsThatKnow(message.data.user.id);
      return store.accounts(matchesOf(message.data.user));
    case 'sync.page':
      return store.accounts(message.data.users.flatMap(({ user }) => matchesOf(user)));
    default:
      return concernsEverybody(message) ? store.allAccounts() : [];
  }
}

export function concernsEverybody({ type }: Message): boolean {
  return ['sync.finished', 'directory.live', 'directory.deleted', 'directory.lost'].includes(type);
}

export function matchesOf(user?: User): Match[] {
  if (!user) return [];
  return [
    ['user_id', user.id],
    ['address', fold(user.email)],
    ['address', sameAddress(user.userName, user.email) ? null : fold(user.userName)],
    ['entered_key', user.externalId],
    ['user_key', user.externalId],
    ['subject', user.externalId],
  ];
}
