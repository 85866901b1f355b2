// Calls the code of docs/guides/express.md, which stack.py extracts as members.js.
import { members } from './members.js';

export const webhook = members.nodeWebhook;

await members.migrate();

/** @param {string} customer */
export function connect(customer) {
  return members.connect(customer, { provider: 'okta', settings: { default_role: 'member' } });
}

/** @param {string | null} customer */
export function catchUp(customer) {
  return members.catchUp(customer ?? undefined);
}
