// Validates the lists that Rollcall returns.
//
// A faulty proxy may answer 200 with other JSON, such as `{}`. If that passed for an empty list,
// the library would overlook leavers, or take present people for leavers.

type Json = Record<string, unknown>;
type Fields = Record<string, 'string' | 'number' | 'boolean'>;

/** Returns true if a GET of this path returns a list, and `answer` lacks that list's form. */
export function isMalformedList(path: string, answer: unknown): boolean {
  const [route, query] = path.split('?');
  return !isValid(route.replace(/^\/directories\/[^/]+/, ''), new URLSearchParams(query), answer);
}

function isValid(route: string, query: URLSearchParams, answer: unknown): boolean {
  switch (route) {
    case '':
      return has(answer) && (!('warnings' in answer) || areAll(answer.warnings, isWarning));
    case '/access-list':
      return isPage(answer, query) && areAll(answer.users, isPerson);
    case '/profiles':
      return isPage(answer, query) && areAll(answer.users, isProfile);
    case '/events':
      return isPage(answer, query) && areAll(answer.events, isEvent);
    case '/changes':
      return isPage(answer, query) && areAll(answer.changes, isChange);
    case '/scim/v2/Users':
      return isSearchResult(answer, query);
    case '/announcements':
    case '/users':
      return areAll(answer, (one) => has(one, { id: 'number' }));
    case '/domains':
      return areAll(answer, (one) => has(one, { name: 'string', verified: 'boolean' }));
    case '/roles':
      return areAll(answer, (one) => has(one, { name: 'string' }));
    default:
      return true;
  }
}

/** Refuses a cursor that does not advance, because the reader would never finish. */
function isPage(answer: unknown, query: URLSearchParams): answer is Json {
  if (!has(answer, { more: 'boolean' })) return false;
  return !answer.more || (typeof answer.next === 'string' && answer.next !== query.get('since'));
}

function isSearchResult(answer: unknown, query: URLSearchParams): boolean {
  if (query.get('count') === '0') return has(answer, { totalResults: 'number' });
  // SCIM lets an empty result omit its list.
  if (has(answer) && !('Resources' in answer)) return answer.totalResults === 0;
  return has(answer) && areAll(answer.Resources, (one) => has(one, { id: 'string' }));
}

function isWarning(item: unknown): boolean {
  return has(item, { kind: 'string' });
}

function isPerson(item: unknown): boolean {
  return has(item, { sequence: 'number' }) && hasUser(item);
}

function isProfile(item: unknown): boolean {
  if (!has(item, { id: 'string' }) || !has(item.attributes)) return false;
  const users = item.manager === null ? [item] : [item, item.manager];
  return users.every(hasIds) && Object.values(item.attributes).every(isTextOrNull);
}

function hasIds(user: unknown): boolean {
  return has(user) && isTextOrNull(user.id) && isTextOrNull(user.externalId);
}

function isTextOrNull(value: unknown): boolean {
  return value === null || typeof value === 'string';
}

function isChange(item: unknown): boolean {
  if (!has(item, { type: 'string', id: 'string' })) return false;
  if (item.type === 'Member') return has(item, { group: 'string' });
  return Boolean(item.deleted) || has(item.resource, { id: 'string' });
}

function isEvent(item: unknown): boolean {
  if (!has(item, { type: 'string', directory: 'string', sequence: 'number' })) return false;
  return !String(item.type).startsWith('user.') || hasUser(item.data);
}

function hasUser(value: unknown): boolean {
  return has(value) && has(value.user, { id: 'string' });
}

function areAll(items: unknown, isItem: (item: unknown) => boolean): boolean {
  return Array.isArray(items) && items.every(isItem);
}

/** Returns true if the value is an object whose fields have these types. */
function has(value: unknown, fields: Fields = {}): value is Json {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return false;
  return Object.entries(fields).every(([name, kind]) => typeof (value as Json)[name] === kind);
}
