// Deletes all of a customer's data, in the library's tables and in Rollcall.
import { isDeepStrictEqual } from 'node:util';
import type { Engine } from '../engine/engine.js';
import { ApiError } from '../errors.js';
import { pathOf, unlessMissing, type Api } from '../http/api.js';
import { newCustomer, type Customer } from '../rules/records.js';

/** The options of `forget`. */
export type ForgetOptions = {
  /**
   * Closes a directory that the token may not delete, so that the provider can send no more people.
   * Leave it false if another application follows the directory.
   */
  close?: boolean | undefined;
};

/** Returns true if the customer's record is blank: never written, or deleted by `forget`. */
export function isUnknown(customer: Customer): boolean {
  return isDeepStrictEqual(customer, newCustomer(customer.name));
}

/**
 * Deletes the customer's rows, and then its directory. The rows go first, because the webhook
 * `directory.deleted` would otherwise deactivate the accounts. Returns false if the token is not
 * allowed to delete the directory.
 */
export async function forget<C>(
  engine: Engine<C>,
  customer: string,
  { close }: ForgetOptions,
): Promise<boolean> {
  const path = `${pathOf(customer)}?confirm=${customer}`;
  await engine.write(customer, async ({ store, copy }) => {
    await copy?.forget();
    await store.deleteAccounts();
    await store.deleteCustomer();
  });
  try {
    await engine.api.request('DELETE', path).catch(unlessMissing);
    return true;
  } catch (error) {
    if (!(error instanceof ApiError) || error.status !== 403) throw error;
  }
  if (close) await closeDirectory(engine.api, customer);
  return false;
}

async function closeDirectory(api: Api, customer: string): Promise<void> {
  const path = pathOf(customer);
  try {
    await api.request('POST', `${path}/close`, {});
  } catch (error) {
    if (!(error instanceof ApiError) || error.status !== 404) throw error;
    // A proxy or a server that lacks the route answers 404 too, and the directory stays open.
    if (await api.request<object>('GET', path).catch(unlessMissing)) throw error;
  }
}
