// What the parts of the set-up page share: the link, what was read last, and the customer's choice of provider.

import { UNKNOWN } from '../directory/connection.js';
import { providerOf } from '../directory/providers.js';

/**
 * @typedef {import('../directory/connection.js').Token} Token
 * @typedef {import('../directory/providers.js').Provider} Provider
 * @typedef {object} Own
 * @property {import('../directory/connection.js').Connection} connection
 * @property {Token[]} tokens are those of the provider.
 * @property {Provider} [provider] is the one whose steps the page shows.
 * @property {boolean} hasGoogle
 * @property {boolean} acceptsFiles
 * @property {import('../directory/domains.js').Domain[]} [domains] is set only if the page has their step.
 * @property {import('../directory/profiles/profiles.js').Declared[]} [declared]
 */

/** @type {import('../directory/connection.js').Facts & Own} */
export const state = {
  info: null,
  connection: UNKNOWN,
  tokens: [],
  refusals: [],
  hasGoogle: false,
  acceptsFiles: false,
};

/** The parts ask for these, and setup.js carries them out. */
export const page = {
  /** Shows the state again. */
  show() {},
  /** Reads the state again, and shows it. */
  async reload() {},
  /** Opens a section. @type {(id: string) => void} */
  open() {},
  discardFile() {},
};

/** A connected source sends the people, even while the customer looks at another provider's steps. */
export const sender = () => providerOf([], state.source) ?? state.provider;

export const hasBegun = () =>
  Boolean(state.tokens.length > 0 || state.source || state.info.last_request);
