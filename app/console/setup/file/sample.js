// The invented people of the sample file. A customer who has tried the sample removes them, because the real people may
// have the same IDs.

import { ask, send } from '../../parts/api.js';
import { openDialog } from '../../parts/dialog.js';
import { button, make, setText, toast } from '../../parts/page.js';
import { withToken } from './upload.js';

/** @typedef {{id: string, email: string, groups: string[]}} Person */

/** Returns nobody if the sample cannot be read. Its cells have no commas. @returns {Promise<Person[]>} */
async function readSample() {
  const text = await fetch('sample.csv')
    .then((answer) => (answer.ok ? answer.text() : ''))
    .catch(() => '');
  const [header, ...rows] = text
    .trim()
    .split(/\r?\n/)
    .map((line) => line.split(','));
  const [id, email, groups] = ['Employee ID', 'Work Email', 'Groups'].map((name) =>
    header.indexOf(name),
  );
  return rows.map((cells) => ({
    id: cells[id],
    email: cells[email],
    groups: cells[groups].split('|'),
  }));
}

/**
 * Deletes the users who still have the sample's ID and email, and the sample's groups that are then empty.
 * Returns the answer that failed, or else the last one.
 * @param {string} directory @param {Person[]} people @param {string} secret
 */
async function removeSample(directory, people, secret) {
  /** @param {string} type @param {string[]} filters @param {(resource: any) => boolean} isInvented */
  async function removeAll(type, filters, isInvented) {
    const path = `/directories/${directory}/scim/v2/${type}`;
    let answer = await send(
      `${path}?filter=${encodeURIComponent(filters.join(' or '))}`,
      {},
      secret,
    );
    for (const resource of answer.ok ? answer.body.Resources.filter(isInvented) : [])
      if (answer.ok) answer = await send(`${path}/${resource.id}`, { method: 'DELETE' }, secret);
    return answer;
  }
  const answer = await removeAll(
    'Users',
    people.map(({ id }) => `externalId eq "${id}"`),
    (user) =>
      people.some(({ id, email }) => user.externalId === id && user.emails?.[0]?.value === email),
  );
  const names = [...new Set(people.flatMap(({ groups }) => groups))];
  return answer.ok
    ? removeAll(
        'Groups',
        names.map((name) => `displayName eq "${name}"`),
        (group) => group.externalId && !group.members?.length,
      )
    : answer;
}

/**
 * Returns the offer to remove the sample's people, which is shown while some are known to be here.
 * @param {import('./preview.js').Host} host @param {boolean} mayLookUp @param {() => void} onRemoved
 */
export function sampleOffer(host, mayLookUp, onRemoved) {
  const sample = readSample();
  const element = make(
    'p',
    { id: 'sample-people', hidden: true },
    'The sample’s invented people are still here. ',
    button('Remove them', confirm, { class: 'small' }),
  );
  let checkedRun = 0;

  function confirm() {
    const problem = make('p', { class: 'notice', role: 'alert' }),
      cancel = button('Cancel', () => dialog.close());
    const action = button(
      'Remove the sample',
      async (event) => {
        if (event.detail > 1 || action.ariaDisabled) return;
        action.ariaDisabled = 'true';
        const answer = await withToken(host.directory, async (secret) =>
          removeSample(host.directory, await sample, secret),
        );
        action.ariaDisabled = null;
        if (!answer.ok) return setText(problem, host.explain(answer));
        dialog.close();
        element.hidden = true;
        toast('The sample’s people are removed.');
        onRemoved();
      },
      { class: 'danger' },
    );
    const dialog = openDialog(
      ['Remove the sample?'],
      make(
        'p',
        null,
        'Its invented people are deleted, and so are those of its groups that have nobody else. Your own people stay.',
      ),
      problem,
      make('div', { class: 'actions' }, cancel, action),
    );
  }

  /** Shows the offer if one of the sample's people is among these, who are in the directory. @param {{email: string | null}[]} present */
  async function note(present) {
    if ((await sample).some((person) => present.some(({ email }) => email === person.email)))
      element.hidden = false;
  }

  /** Looks for a person of the sample after each file. @param {import('../../directory/source.js').Source} [source] */
  async function check(source) {
    if (!mayLookUp || !source || source.running || source.run === checkedRun) return;
    checkedRun = source.run;
    const [person] = await sample;
    if (
      person &&
      (await ask(`/directories/${host.directory}/access?email=${encodeURIComponent(person.email)}`))
        .ok
    )
      element.hidden = false;
  }
  return { element, note, check };
}
