// The server's messages about files name parameters and fields, which the pages call otherwise.

import { quoted } from './roles/catalogue.js';

/** @type {[string, string][]} */
const TERMS = [
  ['Set `manager_by` to `externalId`', 'Ask support to change that'],
  ['`externalId`', '“Permanent ID”'],
  ['`dates`', 'dates'],
  ['Refused user ', 'Left out the row of '],
];

/** Returns a message of the server in the page's words. @param {string} message */
export function inPageWords(message) {
  const text = TERMS.reduce((said, [term, own]) => said.replaceAll(term, own), message);
  return text.replaceAll(/`([^`]*)`/g, (_, name) => quoted(name)).replace(/^line /, 'Line ');
}
