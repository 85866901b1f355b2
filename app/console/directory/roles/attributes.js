// The attributes that rules read, and the values that a provider has sent for them.

import { askPages } from '../../parts/api.js';

/**
 * @typedef {{attribute: string, value: string, roles: string[], users?: number}} Rule
 *   `users` is added by the page: the number of active users with that value, if it is known.
 * @typedef {Map<string, {value: string, users: number}>} Values has the folded values as its keys.
 */

const ENTERPRISE = 'urn:ietf:params:scim:schemas:extension:enterprise:2.0:User';
export const ATTRIBUTES = [
  ['title', 'Title'],
  [`${ENTERPRISE}:department`, 'Department'],
  ['roles.value', 'App role'],
  ['entitlements.value', 'Entitlement'],
  ['userType', 'User type'],
  [`${ENTERPRISE}:division`, 'Division'],
  [`${ENTERPRISE}:organization`, 'Organization'],
  [`${ENTERPRISE}:costCenter`, 'Cost center'],
];

/** Folds as the server does, which ignores case, width and composition. A dotless i stays. @param {string} text */
export const folded = (text) =>
  text
    .replace(/[\u3000\uff00-\uffef]/g, (wide) => wide.normalize('NFKC'))
    .normalize('NFD')
    .toLowerCase()
    .replace(/[^ı]+/g, (part) => part.toUpperCase());

/** Returns a rule's condition, as in `Title is “Nurse”`. @param {Rule} rule */
export const conditionOf = ({ attribute, value }) =>
  `${ATTRIBUTES.find(([path]) => folded(path) === folded(attribute))?.[1] ?? attribute} is “${value}”`;

/** Returns the values of all active users, or null after a failure. @param {string} path */
async function countValues(path) {
  /** @type {Values} */
  const all = new Map();
  const { ok } = await askPages(path, ({ values }) => {
    for (const { value, users } of values) {
      const known = all.get(folded(value)) ?? { value, users: 0 };
      all.set(folded(value), { ...known, users: known.users + users });
    }
    return true;
  });
  return ok ? all : null;
}

// Counting reads the whole directory, so its result is used for a multiple of the time that it took.
const REST_IF_CHANGED = 5,
  REST_IF_UNCHANGED = 100;
/** @type {Map<string, {values: Promise<Values | null>, modified: string, began: number, tookMs: number}>} */
const counts = new Map();

/** @param {{name: string, modified: string}} info is the directory. @param {string} attribute */
export async function askValues({ name, modified }, attribute) {
  const path = `/directories/${name}/attribute-values?attribute=${encodeURIComponent(attribute)}`;
  const last = counts.get(path),
    rest = last?.modified === modified ? REST_IF_UNCHANGED : REST_IF_CHANGED;
  if (last && Date.now() < last.began + rest * last.tookMs) return last.values;
  const next = { values: countValues(path), modified, began: Date.now(), tookMs: Infinity };
  counts.set(path, next);
  const values = await next.values;
  next.tookMs = values ? Date.now() - next.began : 0;
  return values;
}

/** Returns the rules with `users`. @param {any} info @param {Rule[]} rules @returns {Promise<Rule[]>} */
export const withUsers = (info, rules) =>
  Promise.all(
    rules.map(async (rule) => {
      const values = await askValues(info, rule.attribute);
      return values ? { ...rule, users: values.get(folded(rule.value))?.users ?? 0 } : rule;
    }),
  );
