// The console's dialog that changes how a directory's managers are found.

import { writeDialog } from '../parts/dialog.js';
import { exampleInWords, exampleOf } from '../directory/profiles/managers.js';
import { count, fill, make, setText, toast } from '../parts/page.js';
import { askSurvey, MANAGER, reuseInWords } from '../directory/profiles/profiles.js';
import { assess, isReusable, MANAGER_BY, managerByOf } from '../directory/profiles/survey.js';

/** @param {string} by @param {boolean} checked */
function option(by, checked) {
  const input = make('input', { type: 'radio', name: 'manager_by', value: by, checked }),
    result = make('small');
  const element = make(
    'label',
    null,
    input,
    make(
      'span',
      null,
      `By ${MANAGER_BY[by]} `,
      result,
      isReusable(by) && make('small', null, reuseInWords(by)),
    ),
  );
  return { element, input, result };
}

/** @param {any} info @param {() => void} reload */
export async function editManagerBy(info, reload) {
  const { name } = info,
    current = managerByOf(info),
    status = make('p', { role: 'status' }, 'Counting the managers …');
  const options = Object.fromEntries(
    Object.keys(MANAGER_BY).map((by) => [by, option(by, by === current)]),
  );
  writeDialog({
    title: [`Managers in ${name}`],
    action: 'Save',
    content: [
      make(
        'p',
        null,
        'Choose how the provider names a manager. Entra ID sends the SCIM ID. All managers change at once, and no webhook reports it.',
      ),
      status,
      make(
        'fieldset',
        { class: 'choices', 'aria-label': 'Ways to find a manager' },
        ...Object.values(options).map(({ element }) => element),
      ),
    ],
    call() {
      const chosen = Object.keys(options).find((by) => options[by].input.checked);
      if (!chosen) return 'Choose how to find managers.';
      return chosen === current
        ? 'Nothing is changed.'
        : { path: `/directories/${name}`, method: 'PATCH', body: { manager_by: chosen } };
    },
    done() {
      toast('Saved.');
      reload();
    },
  });
  options[info.manager_by].input.focus();
  const survey = await askSurvey(info, [MANAGER], () => status.isConnected),
    assessment = survey && assess(survey, current);
  if (!assessment?.sent)
    return setText(
      status,
      assessment
        ? 'The provider has sent no manager.'
        : 'The managers cannot be counted at the moment.',
    );
  setText(
    status,
    assessment.conflict
      ? 'The choices name different managers for the same person. Ask the customer which is right.'
      : '',
  );
  status.classList.toggle('marked', Boolean(assessment.conflict));
  for (const { by, found } of assessment.choices) {
    const person = exampleOf(assessment, by);
    fill(
      options[by].result,
      `${count(found)} of ${count(assessment.sent)} found. `,
      ...(person ? exampleInWords(name, person, by, by === current) : []),
    );
  }
}
