// The set-up link: whose it is, the header and the support that it names, and what remains of the page when it ends.

import { ask, mayRetry } from '../parts/api.js';
import { $, fill, link as linkTo, make, named, setText, toast } from '../parts/page.js';

/** @typedef {import('../parts/api.js').Answer} Answer */

const ending = new AbortController();

/** `returnUrl` is the way back to the application, and `contact` says whom to ask. Each is empty if the link has none. */
export const link = {
  directory: '',
  mayMap: false,
  returnUrl: '',
  contact: '',
  signal: ending.signal,
  /** It is null if the vendor has none. @type {string | null | undefined} */
  brand: undefined,
};

export const vendor = () => link.brand ?? 'whoever sent you the link';

/** @param {Answer} answer */
export const explain = ({ status, body }) =>
  body?.reason === 'frozen'
    ? 'Changes are paused for maintenance. Please try again later.'
    : status === 503
      ? 'That is not possible at the moment. Please try again later.'
      : 'That did not work. Please try again.';

/** @param {string} text */
const isWeb = (text) => /^https?:\/\/\S+$/i.test(text);

export function contactLink() {
  const { contact } = link;
  if (isWeb(contact))
    // It opens in a new tab, because leaving this page loses a new token's secret.
    return make('a', { href: contact, target: '_blank' }, contact);
  return /^[\w.+-]+@[\w.-]+$/.test(contact)
    ? linkTo(`mailto:${contact}`, contact)
    : named(contact || vendor());
}

/** @param {string} text */
export const applicationLink = (text) =>
  make('a', { href: link.returnUrl, target: '_blank', class: 'primary' }, text);

function showHelp() {
  const { returnUrl, contact } = link,
    application = link.brand ?? 'the application';
  if (returnUrl) $('sign-in').append(applicationLink(`Open ${application} in a new tab`));
  fill(
    $('help'),
    returnUrl && linkTo(returnUrl, `Back to ${application}`),
    contact && make('span', null, 'Support: ', contactLink()),
  );
}

/** The page keeps its own icon unless the logo loads. @param {string} src */
function showLogo(src) {
  const logo = make('img', {
    src,
    id: 'logo',
    class: 'own',
    alt: link.brand ? '' : 'Logo',
    height: 28,
  });
  logo.onload = () => $('logo').replaceWith(logo);
}

/** Reads the brand and the link's directory, once. Returns an answer that failed. */
export async function identify() {
  if (link.brand === undefined) {
    const answer = await ask('/brand');
    if (mayRetry(answer)) return answer;
    link.brand = answer.body?.name ?? null;
    setText($('vendor'), link.brand ?? '');
    if (answer.body?.logo) showLogo(answer.body.logo);
  }
  if (link.directory) return null;
  const answer = await ask('/whoami');
  if (!answer.ok) return answer;
  const { directory, role, may_map: mayMap, return_url: url = '', contact = '' } = answer.body;
  Object.assign(link, {
    directory,
    mayMap: Boolean(mayMap),
    returnUrl: isWeb(url) ? url : '',
    contact,
  });
  showHelp();
  return role === 'setup' ? null : { ...answer, status: 403 };
}

/** Removes all that is the customer's, and says why. @param {boolean} hasExpired */
function end(hasExpired) {
  ending.abort();
  document.querySelector('dialog')?.close();
  $('page').remove();
  $('stages').remove();
  for (const id of ['customer', 'trouble', 'done']) fill($(id));
  setText(
    $('title'),
    (document.title = hasExpired ? 'This link has expired' : 'This link does not work'),
  );
  setText(
    $('lead'),
    `${hasExpired ? '' : 'It may be incomplete, or no longer valid. '}` +
      `Please ask ${vendor()} for a new one. The link is only for setting up: a working connection does not depend on it.`,
  );
}

/** Ends the page if the answer shows that the link is no longer good. Returns true once the page has ended. @param {Answer} answer */
export function endsOn({ status, body }) {
  if (!link.signal.aborted && (status === 401 || status === 403)) end(body?.reason === 'expired');
  return link.signal.aborted;
}

let isWriting = false;

/**
 * Sends one write at a time, and says why it failed. Returns null while another is under way.
 * @param {string} path @param {import('../parts/api.js').Options} options @param {string} [conflict] explains a 409.
 */
export async function write(path, options, conflict) {
  if (isWriting) return null;
  isWriting = true;
  const answer = await ask(path, options);
  isWriting = false;
  if (!answer.ok && answer.status !== 404 && !endsOn(answer))
    toast((answer.status === 409 && conflict) || explain(answer));
  return answer;
}
