// The stored list of a customer's verified domains. With it, callbacks need no request.
import { fold } from '../rules/identity.js';
import { Items } from './items.js';
import type { Store } from './store.js';

/** Returns true if the customer has verified this email's domain. A subdomain does not count. */
export type Owns = (email: string | null | undefined) => boolean;

export type Domains = {
  /** The verified domains, sorted. */
  names: string[];
  /** The newly verified domains. They stay here until the renames that they allow are queued. */
  added: string[];
};

/**
 * Returns true if the email's domain is one of the names. It folds only ASCII, because
 * `toLowerCase` would turn the Kelvin sign into a k.
 */
export function covers(names: string[], email: string | null | undefined): boolean {
  const folded = fold(email) ?? '';
  const at = folded.indexOf('@');
  return at >= 0 && names.includes(folded.slice(at + 1));
}

export async function readDomains<C>(store: Store<C>): Promise<Domains> {
  return (await itemsOf(store).get(store.name)) ?? { names: [], added: [] };
}

export function saveDomains<C>(store: Store<C>, domains: Domains): Promise<void> {
  const items = itemsOf(store);
  items.put(store.name, domains);
  return items.flush();
}

export function clearDomains<C>(store: Store<C>): Promise<void> {
  return itemsOf(store).clear();
}

function itemsOf<C>(store: Store<C>): Items<C, Domains> {
  return new Items(store, 'domains');
}
