// Calls the code of docs/guides/admit.md, which stack.py extracts as access.js.
import { rollcall } from './access.js';

export { accountOf, webhook } from './access.js';

await rollcall.migrate();

/** @param {{ customer: string, options: object }} connection */
export function connect({ customer, options }) {
  return rollcall.connect(customer, options);
}

/** @param {object} claims */
export async function admit(claims) {
  const { ticket } = await rollcall.admit(process.env.CUSTOMER, claims);
  return ticket;
}

/** @param {string} customer */
export function catchUp(customer) {
  return rollcall.catchUp(customer);
}
