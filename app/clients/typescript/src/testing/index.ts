/**
 * A fake of Rollcall's server, and a check of a `LoginStore`, for an application's unit tests. See
 * deploy/examples/app/README.md.
 *
 * @module
 * @mergeModuleWith <project>
 */
export type { FakeCustomer, FakeGroup, FakePerson, PersonDetails } from './customer.js';
export { checkLogins, type CheckLoginsOptions } from './logins.js';
export { FakeServer, type Receiver } from './server.js';
