// The parts that all pages are made of. Text only ever becomes text nodes, never HTML.

/**
 * @typedef {Node | string | false | null | undefined} Child
 * @typedef {object} View is the page that is open.
 * @property {HTMLElement} root
 * @property {string} directory
 * @property {string} id of a user or a group, or empty
 * @property {URLSearchParams} query
 * @property {AbortSignal} signal is aborted when the page is left.
 */

/** @param {string} id */
export const $ = id => /** @type {HTMLElement} */ (document.getElementById(id));

/** Replaces an element's children. @template {Element} E @param {E} element @param {...Child} children */
export function fill(element, ...children) {
  element.replaceChildren(.../** @type {(Node | string)[]} */ (children.filter(Boolean)));
  return element;
}

/**
 * Creates an element, as in make('button', {class: 'link', onclick}, 'text', child).
 * @template {keyof HTMLElementTagNameMap} K
 * @param {K} name @param {Record<string, unknown> | null} [attributes] @param {...Child} children
 */
export function make(name, attributes, ...children) {
  const element = document.createElement(name);
  for (const [key, value] of Object.entries(attributes ?? {}))
    if (key.startsWith('on'))
      Object.assign(element, {[key]: value});
    else if (value !== false && value != null)
      element.setAttribute(key, value === true ? '' : `${value}`);
  return fill(element, ...children);
}

/** @param {string} text @param {(event: MouseEvent) => unknown} onclick @param {Record<string, unknown>} [more] */
export const button = (text, onclick, more) => make('button', {type: 'button', onclick, ...more}, text);
/** @param {string} href @param {...Child} children */
export const link = (href, ...children) => make('a', {href}, ...children);
/** Isolates a user's text, so that its direction does not change the sentence around it. @param {string} text */
export const named = text => make('bdi', null, text);
/**
 * @param {string} text
 * @param {string} [kind] gives the colour: `bad` has failed, `warn` needs attention, `waiting` ends by itself, and `good` works.
 *   A badge without a kind only states a fact.
 */
export const badge = (text, kind = '') => make('span', {class: `badge ${kind}`}, text);
/** Returns a disclosure, which is closed at first. @param {string} summary @param {...Child} children */
export const fold = (summary, ...children) => make('details', null, make('summary', null, summary), ...children);
/** Returns an amber paragraph, or nothing without a finding. @param {string[]} doubt */
export const doubtInWords = ([finding, sequel]) => finding && make('p', {class: 'marked'}, make('b', null, finding), sequel && ` ${sequel}`);
/** Returns the URL of a page of a directory. @param {string} directory @param {...string} rest */
export const href = (directory, ...rest) => `#/directories/${[directory, ...rest].map(encodeURIComponent).join('/')}`;

/** Changes an element only if the text is new, so that a screen reader says it once. @param {Element} element @param {string} text */
export function setText(element, text) {
  if (element.textContent !== text)
    element.textContent = text;
}

/**
 * Rebuilds an element only if its data changed, so that focus and selection survive.
 * @param {HTMLElement} element @param {unknown} data @param {() => Child[]} build
 */
export function update(element, data, build) {
  const key = JSON.stringify(data);
  if (element.dataset.key !== key)
    fill(element, ...build()).dataset.key = key;
}

/** Selects a value, which is added if it is not offered. @param {HTMLSelectElement} choice @param {string} value @param {string} text */
export function select(choice, value, text) {
  if (![...choice.options].some(option => option.value === value))
    choice.append(make('option', {value}, text));
  if (choice.value !== value)
    choice.value = value;
}

let lookups = Promise.resolve();
/**
 * Returns a placeholder for a text that needs a request. Such requests run one at a time, and only for what is still shown.
 * @param {() => Promise<string>} load
 */
export function later(load) {
  const element = named('…');
  lookups = lookups.then(async () => {
    if (element.isConnected)
      setText(element, await load());
  }).catch(reportError);
  return element;
}

let toastTimer = 0;
/** Reports a finished action. @param {...Child} children */
export function toast(...children) {
  fill($('done'), ...children);
  clearTimeout(toastTimer);
  toastTimer = window.setTimeout(() => fill($('done')), 8000);
}

/**
 * Returns a page's heading, below a line that explains the page.
 * @param {string} title @param {Child[]} above @param {...Child} actions
 */
export function heading(title, above, ...actions) {
  document.title = [title, $('directory')?.dataset.name, 'Rollcall'].filter(Boolean).join(' · ');
  return make('div', {class: 'heading'},
    make('div', null, make('p', {class: 'above'}, ...above), make('h1', {tabindex: -1}, title)),
    make('div', {class: 'actions'}, ...actions));
}

/** Returns a list of terms and their values, without those that have none. @param {[string, Child][]} pairs */
export const facts = pairs => make('dl', null, ...pairs.filter(([, value]) => value).flatMap(
  ([term, value]) => [make('dt', null, term), make('dd', null, value)]));

// --- numbers and times ---

/** @param {number} number */
export const count = number => (+number).toLocaleString('en');
/** @param {number} number @param {string} one */
export const counted = (number, one, many = `${one}s`) => `${count(number)} ${number === 1 ? one : many}`;
/** @param {number} bytes */
export function size(bytes) {
  const power = Math.min(4, Math.floor(Math.log2(bytes || 1) / 10));
  return `${Number((bytes / 1024 ** power).toFixed(1))} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]}`;
}
/** @param {number} ms */
export function duration(ms) {
  /** @type {[string, number][]} */
  const units = [['day', 86400e3], ['hour', 3600e3], ['minute', 60e3]];
  const [name, length] = units.find(([, length]) => ms >= 2 * length) ?? ['second', 1000];
  return counted(Math.max(0, Math.floor(ms / length)), name);
}
/** Returns a time in the browser's zone, or nothing if the API has none. @param {string} [time] */
export const when = (time = '') => Date.parse(time) > 0 && make('time', {datetime: time},
  new Date(time).toLocaleString('en-GB', {dateStyle: 'medium', timeStyle: 'short'}));
/** Returns the time of a last request or use, which the API notes only every five minutes. @param {string} [time] */
export const about = time => when(time) && make('span', {title: 'Or up to five minutes later'}, when(time));

// --- where data is from, and how old it is ---

export const STALE_MS = 5000;
/** @type {Map<HTMLElement, import('./api.js').Answer>} */
const sources = new Map();

/** @param {HTMLElement} section @param {import('./api.js').Answer} answer */
export function from(section, answer) {
  sources.set(section, answer);
  age();
}
export function age() {
  for (const [section, {node, index, at}] of sources) {
    const old = Date.now() - at;
    section.classList.toggle('stale', old > STALE_MS);
    setText(section.querySelectorAll('.source')[0], `From node ${node} at index ${count(index)}` +
      (old > STALE_MS ? `, ${count(Math.round(old / 1000))} s ago` : ''));
  }
}

// --- text to copy ---

/** Returns a text with a button that copies it. @param {string} text @param {string} what */
export function copyable(text, what) {
  const label = (/** @type {string} */ verb) => Object.assign(copy, {textContent: verb, ariaLabel: `${verb} ${what}`});
  const code = make('code', null, text), copy = button('', () => {
    getSelection()?.selectAllChildren(code);
    if (document.execCommand('copy'))   // navigator.clipboard exists only with TLS.
      label('Copied');
  }, {onblur: () => label('Copy')});
  label('Copy');
  return make('div', {class: 'copyable'}, code, copy);
}

/** Saves a file in the browser's downloads. @param {string} name @param {string[]} parts */
export function download(name, parts) {
  const url = URL.createObjectURL(new Blob(parts));
  make('a', {href: url, download: name}).click();
  setTimeout(URL.revokeObjectURL, 60000, url);
}

export const curlFooter = () => make('footer', null, make('details'));

/** Shows a command in the `details` of a footer. @param {HTMLElement} container @param {string} text */
export function showCurl(container, text) {
  const [details] = container.querySelectorAll('footer details');
  if (!details.firstChild)
    details.append(make('summary', null, 'As a command'), copyable('', 'the command'));
  setText(details.querySelectorAll('code')[0], text);
}
