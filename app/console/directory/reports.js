// Why the application reports a sign-in that it cannot look up, and the remedy. Releasing the keys never helps here.

import { remediesFor } from './providers.js';

/** @typedef {import('./warnings.js').Remedy & {label: string, cause: string}} Reason `cause` continues "The sign-in". */

const RETRY =
  'Then sign in once more. Your token and the people who have arrived stay as they are.';

/** @type {Record<string, Reason>} */
const REASONS = {
  no_claim: {
    label: 'no external ID',
    cause: 'lacked the claim or SAML attribute with the person’s external ID',
    steps: remediesFor('no_claim'),
    advice: `If your provider already sends the ID, ask support which claim the application reads. ${RETRY}`,
    forSource:
      'For Active Directory or LDAP, send objectGUID, entryUUID, ipaUniqueID or nsUniqueId in a SAML attribute or claim ' +
      `named externalId. Google’s SAML cannot send the ID, so ask support for OpenID Connect. ${RETRY}`,
    forFile: `Have the sign-in send the ID of your file in a SAML attribute or claim named externalId. If it cannot, tell support. ${RETRY}`,
  },
  other_issuer: {
    label: 'unknown issuer',
    cause: 'came from an issuer that the application does not have for this organisation',
    steps: remediesFor('other_issuer'),
    advice: `Ask support to add it to your issuers in the application. ${RETRY}`,
    forSource: `Ask support to add your sign-in’s issuer (in SAML, the entity ID) in the application. ${RETRY}`,
  },
};

/** During an upgrade, a newer node may list a reason that this table lacks. @param {string} name @returns {Reason} */
export const reasonOf = (name) =>
  REASONS[name] ?? {
    label: name,
    cause: `was reported as “${name}”`,
    advice: 'Ask support what to do.',
  };
