// How each provider sends a declared attribute, and whether it can.

import { copyable, make } from '../../parts/page.js';
import { isManager } from './profiles.js';
import { emphasised, isFile, labelledValue, remediesFor } from '../providers.js';

/**
 * @typedef {import('./profiles.js').Declared} Declared
 * @typedef {import('../providers.js').Provider} Provider
 */

/** @param {Declared} attribute */
const fieldOf = ({ path }) => path.slice(path.lastIndexOf(':') + 1);
/** An attribute of the core schema has none. @param {Declared} attribute */
const extensionOf = ({ path }) => path.split(':').slice(0, -1).join(':');

/** @param {Declared} attribute @param {Provider} [provider] */
export const canSend = (attribute, provider) =>
  provider?.sendsOnly?.includes(fieldOf(attribute)) ?? true;

/**
 * Returns the lines for OneLogin's template. JSON allows an extension only once, so they have all of its attributes.
 * @param {string} extension @param {Declared[]} declared
 */
function templateLines(extension, declared) {
  const lines = declared
    .filter((attribute) => extensionOf(attribute) === extension)
    .map((attribute) =>
      isManager(attribute)
        ? '"manager": {"value": "{$parameters.external_manager_id}"}'
        : `"${fieldOf(attribute)}": "{$parameters.${fieldOf(attribute)}}"`,
    );
  return extension ? `"${extension}": {\n  ${lines.join(',\n  ')}\n},` : `${lines.join(',\n')},`;
}

/** @param {Declared} attribute @param {Declared[]} declared @param {Provider} [provider] */
export function instructionsFor(attribute, declared, provider) {
  const { path, label } = attribute,
    extension = extensionOf(attribute);
  const steps = remediesFor(
    isManager(attribute)
      ? 'send_manager'
      : path.includes(':custom:')
        ? 'send_custom'
        : 'send_standard',
  );
  if (isFile(provider))
    return [
      make(
        'p',
        null,
        `Give your file a column with ${isManager(attribute) ? 'the manager’s ID or email' : 'it'}. ` +
          'Under “Send a file”, choose the file, check what that column is used as, and apply it.',
      ),
    ];
  if (provider?.isSource)
    return [
      make(
        'p',
        null,
        'This connection copies it by itself, if it is filled in and the connector may read it.',
      ),
    ];
  const isKnown = provider && provider.id !== 'scim' && provider.id in steps;
  const text = steps[isKnown ? provider.id : 'scim']
    .replaceAll('{name}', fieldOf(attribute))
    .replace('{schema}', extension);
  return [
    make('p', null, `In ${isKnown ? provider.name : 'your provider'}, `, ...emphasised(text)),
    provider?.id === 'onelogin'
      ? labelledValue(
          'Lines',
          copyable(templateLines(extension, declared), `the lines of ${label}`),
        )
      : labelledValue('Path', copyable(path, `the path of ${label}`)),
  ];
}

/** Returns what could make a value wrong after it has arrived. @param {Declared[]} declared @param {Provider} [provider] */
export function cautionsFor(declared, provider) {
  if (!declared.some((attribute) => canSend(attribute, provider))) return [];
  const own = declared.some(isManager) ? 'manager or attributes' : 'attributes';
  return [`People must not be able to edit their own ${own}.`, ...(provider?.cautions ?? [])].map(
    (text) => make('li', null, ...emphasised(text)),
  );
}
