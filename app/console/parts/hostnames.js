// The names of email domains: those that people type, and those in emails.

const NAME_BYTES_MAX = 200;
const LABEL = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/;

/** These lists only give advice, so they need not be complete. */
const FREE_MAIL = new Set(
  `126.com 163.com att.net bk.ru btinternet.com comcast.net daum.net duck.com free.fr freenet.de gmail.com
  googlemail.com hey.com icloud.com inbox.ru laposte.net libero.it mac.com mail.com mail.ru mailbox.org me.com msn.com naver.com
  orange.fr pm.me posteo.de privaterelay.appleid.com proton.me qq.com rediffmail.com seznam.cz sina.com t-online.de tuta.com tuta.io
  uol.com.br verizon.net web.de wp.pl ymail.com zoho.com zohomail.com`.split(/\s+/),
);
const FREE_MAIL_BY_COUNTRY =
  /^(aol|fastmail|gmx|hotmail|live|outlook|protonmail|tutanota|yahoo|yandex)\.(com|net|(com?\.)?[a-z]{2})$/;

/** Companies register their domains below these. Only the registry could verify one, so an omission does no harm. */
const SHARED_ENDINGS = new Set(
  `ac.at co.at or.at com.ar com.au edu.au gov.au net.au org.au com.bd com.br edu.br gov.br net.br org.br
  com.cn edu.cn net.cn org.cn com.co com.eg com.es com.hk ac.id co.id ac.il co.il org.il ac.in co.in net.in org.in ac.jp co.jp ne.jp
  or.jp co.ke ac.kr co.kr or.kr com.mx com.my com.ng ac.nz co.nz net.nz org.nz com.pe com.ph com.pk com.pl com.sa com.sg edu.sg ac.th
  co.th com.tr com.tw com.ua ac.uk co.uk ltd.uk me.uk net.uk org.uk plc.uk sch.uk com.vn ac.za co.za org.za`.split(
    /\s+/,
  ),
);

/** @param {string} name */
export const isFreeMail = (name) => FREE_MAIL.has(name) || FREE_MAIL_BY_COUNTRY.test(name);

/** @param {string} name */
function isDomain(name) {
  const labels = name.split('.');
  return (
    name.length <= NAME_BYTES_MAX &&
    labels.length > 1 &&
    labels.every((label) => LABEL.test(label)) &&
    !/\.\d+$/.test(name)
  );
}

/** Returns true if a customer may be able to publish a record in this domain. @param {string} name */
export const isWorthSuggesting = (name) =>
  isDomain(name) && !isFreeMail(name) && !name.endsWith('.onmicrosoft.com');

/** Like the clients' `owns`, this takes the text after the first `@`, and folds only ASCII. @param {string | null} [email] */
export const domainOf = (email) =>
  /@(.*)/s.exec(email ?? '')?.[1].replace(/[A-Z]/g, (letter) => letter.toLowerCase()) ?? '';

/** @param {string} text */
function hostnameOf(text) {
  try {
    return new URL(
      `http://${text.replace(/^[a-z]+:\/\//i, '').replace(/^[^/]*@/, '')}`,
    ).hostname.replace(/\.$/, '');
  } catch {
    return '';
  }
}

/** Returns the name under which an email's domain is claimed: an international one in Punycode. @param {string | null} [email] */
export function claimOf(email) {
  const domain = domainOf(email);
  return /^[\p{L}\p{M}\p{N}.-]+$/u.test(domain) && domain === domain.normalize('NFKC').toLowerCase()
    ? hostnameOf(domain)
    : domain;
}

/**
 * Turns a domain, an email or a URL into the name that the API takes.
 * @param {string} typed @returns {{name: string} | {error: string}}
 */
export function normalise(typed) {
  const text = typed.trim().replace(/^[^<@]*<([^>]*)>$/, '$1'),
    name = hostnameOf(text);
  if (/[\s,;]/.test(text))
    return { error: 'Enter one domain at a time, without spaces or commas.' };
  if (text.startsWith('*.'))
    return { error: 'A wildcard is not possible. Add each subdomain by itself.' };
  if (name.length > NAME_BYTES_MAX)
    return { error: `A domain can have at most ${NAME_BYTES_MAX} characters.` };
  if (SHARED_ENDINGS.has(name))
    return {
      error: `${name} is only the ending of a domain. Enter all that follows the @ in an email, such as example.${name}.`,
    };
  return isDomain(name)
    ? { name }
    : { error: 'That is not a domain. Enter what follows the @ in an email, such as example.com.' };
}
