// The settings of a file: how often it comes, the order of its dates, and its encoding.

import { labelled } from '../../parts/dialog.js';
import { duration, make, select, setText } from '../../parts/page.js';

/** Each setting's label and options. The first option is the default. @type {Record<string, [string, [string, string][]]>} */
const SETTINGS = {
  every: [
    'You send a file',
    [
      ['86400', 'Every day'],
      ['604800', 'Every week'],
      ['2678400', 'Every month'],
      ['3600', 'Every hour'],
    ],
  ],
  dates: [
    'Order of dates',
    [
      ['', 'As the file shows'],
      ['dmy', 'Day first (31/12)'],
      ['mdy', 'Month first (12/31)'],
    ],
  ],
  encoding: [
    'Encoding',
    [
      ['', 'Unicode (UTF-8)'],
      ['windows-1252', 'Western European'],
      ['windows-1250', 'Central European'],
      ['windows-1257', 'Baltic'],
      ['windows-1251', 'Cyrillic'],
      ['windows-1253', 'Greek'],
      ['windows-1254', 'Turkish'],
      ['windows-1255', 'Hebrew'],
      ['windows-1256', 'Arabic'],
      ['CP932', 'Japanese'],
      ['GB18030', 'Simplified Chinese'],
      ['BIG5', 'Traditional Chinese'],
      ['CP949', 'Korean'],
      ['macintosh', 'Older Mac'],
    ],
  ],
};

/** Returns the settings. @param {Record<string, string>} stored are the confirmed ones. @param {(name: string) => void} onChange */
export function settingChoices(stored, onChange) {
  /** The day on which a date has passed is that of the administrator. @type {Record<string, string>} */
  const chosen = { utc_offset: `${-new Date().getTimezoneOffset()}` };
  const settings = Object.entries(SETTINGS).map(([name, [label, options]]) => {
    const choice = make(
      'select',
      { 'aria-label': label, 'aria-describedby': `problem-${name}` },
      ...options.map(([value, text]) =>
        make('option', { value }, name === 'encoding' && value ? `${text} (${value})` : text),
      ),
    );
    choice.onchange = () => {
      chosen[name] = choice.value;
      onChange(name);
    };
    const problem = make('p', { class: 'notice', id: `problem-${name}`, role: 'alert' });
    return {
      name,
      choice,
      problem,
      standard: options[0][0],
      element: make('div', null, labelled(label, choice), problem),
    };
  });
  const element = make(
    'div',
    { class: 'part', id: 'settings' },
    make('h3', null, 'Settings'),
    make('div', { class: 'fields' }, ...settings.map((setting) => setting.element)),
  );

  /** @param {{settings?: Record<string, string>}} body @param {(name: string) => string} messageFor says what is wrong with a setting. */
  function show(body, messageFor) {
    for (const { name, choice, problem, standard } of settings) {
      const value = chosen[name] ?? body.settings?.[name] ?? stored[name] ?? standard;
      select(choice, value, name === 'every' ? `Every ${duration(1000 * Number(value))}` : value);
      setText(problem, messageFor(name));
      choice.ariaInvalid = messageFor(name) ? 'true' : null;
    }
  }
  return { element, show, query: () => chosen };
}
