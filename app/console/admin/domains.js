// The domains on a directory's page, where an administrator can also verify one without DNS.

import { ask, explain } from '../parts/api.js';
import { writeDialog } from '../parts/dialog.js';
import { askDomains, domainEditor, domainsPath } from '../directory/domains.js';
import { keepLoaded } from '../parts/feed.js';
import { isFreeMail } from '../parts/hostnames.js';
import { failure } from '../parts/list.js';
import { verifiedNames } from '../directory/logins.js';
import { button, fill, href, link, make, setText, toast } from '../parts/page.js';
import { isAdmin, maySupport } from '../session.js';

/** @typedef {import('../parts/page.js').View} View */

const POLL_MS = 2000,
  HOLDERS_NAMED = 10;

/** @param {{directory: string}[]} holders */
function holdersInWords(holders) {
  if (holders.length === 0) return make('p', null, 'No other directory has verified it.');
  const links = holders
    .slice(0, HOLDERS_NAMED)
    .flatMap(({ directory }, i) => [i > 0 && ', ', link(href(directory), directory)]);
  return make(
    'p',
    { class: 'marked' },
    make('b', null, 'It is already verified for '),
    ...links,
    holders.length > HOLDERS_NAMED && ' and others',
    '. Each of them can take over the others’ logins, so share a domain only within one company.',
  );
}

/** @param {View} view @param {string} name @param {() => unknown} reload */
async function verify({ directory, signal }, name, reload) {
  const holders = await ask(`${domainsPath(directory, name)}/holders`);
  if (signal.aborted || document.querySelector('dialog'))
    // A second click may have come meanwhile.
    return;
  if (!holders.ok)
    return toast(`It is not known who else has verified this domain. ${explain(holders)}`);
  const isRisky = holders.body.length > 0 || isFreeMail(name),
    agrees = make('input', { type: 'checkbox' });
  writeDialog({
    title: [`Verify ${name} without DNS?`],
    action: 'Verify the domain',
    danger: true,
    content: [
      make(
        'p',
        null,
        'This customer can then create and take over logins in this domain. Be sure that the domain is its own.',
      ),
      isFreeMail(name)
        ? make(
            'p',
            { class: 'marked' },
            make('b', null, `${name} is a free mail service.`),
            ' The customer could take over the logins of strangers. Invite such people as guests instead.',
          )
        : make('p', { class: 'quiet' }, 'Never verify a domain in which anybody can get an email.'),
      holdersInWords(holders.body),
      isRisky && make('label', null, agrees, 'Verify it despite the warning'),
    ],
    call() {
      if (isRisky && !agrees.checked) return 'Tick the box to verify it despite the warning.';
      return { path: domainsPath(directory, name), method: 'PATCH', body: { verified: true } };
    },
    done() {
      toast(`Verified ${name}.`);
      reload();
    },
  });
}

/** @param {View} view @param {string} name @param {() => unknown} reload */
function unverify({ directory }, name, reload) {
  writeDialog({
    title: [`Unverify ${name}?`],
    action: 'Unverify the domain',
    danger: true,
    content: [
      make(
        'p',
        null,
        'New logins in this domain stop, usually within minutes. Existing logins stay. ' +
          'While its record is in the DNS, a check can verify it again. To make that record worthless, delete the domain.',
      ),
    ],
    call: () => ({
      path: domainsPath(directory, name),
      method: 'PATCH',
      body: { verified: false },
    }),
    done() {
      toast(`${name} is no longer verified.`);
      reload();
    },
  });
}

/** Returns the fold, which stays hidden in a cluster without domains. @param {View} view */
export function domainSection(view) {
  const { directory, signal } = view;
  const editor = domainEditor({
    directory,
    signal,
    explain,
    mayChange: maySupport(),
    reload: () => reload(),
    ifTaken: () => [
      isAdmin()
        ? 'Choose Verify to see which.'
        : 'An administrator can see which, and verify it here too.',
    ],
    action({ name, verified }) {
      const verb = verified ? 'Unverify' : 'Verify',
        act = verified ? unverify : verify;
      return (
        isAdmin() &&
        button(verb, () => act(view, name, reload), { 'aria-label': `${verb} ${name}` })
      );
    },
  });
  const total = make('small'),
    notice = make('div', { class: 'notice' });
  const element = make(
    'details',
    { id: 'domains', class: 'instructions', hidden: true },
    make('summary', null, make('h2', null, 'Domains'), total),
    notice,
    make(
      'p',
      { class: 'quiet' },
      'Your application can limit new logins to the verified domains. ' +
        'Once a domain is added, the set-up page asks the customer to verify it.',
    ),
    editor.element,
  );
  const reload = keepLoaded(
    signal,
    async () => {
      const answer = await askDomains(directory),
        domains = answer.body;
      fill(notice, ...(answer.ok || element.hidden ? [] : failure(answer, reload)));
      if (!answer.ok) return;
      element.open ||= element.hidden && domains.length > 0;
      element.hidden = false;
      setText(
        total,
        domains.length > 0
          ? `${verifiedNames(domains).length} of ${domains.length} verified`
          : 'none',
      );
      editor.show(domains);
    },
    POLL_MS,
  );
  return element;
}
