// Answers the library's requests, with only the response fields that the library reads.
import { domainToASCII, domainToUnicode } from 'node:url';
import type { Role } from '../customers/roles.js';
import { Directory, type Lookup, type Settings } from './directory.js';
import { listChanges, listEvents } from './feeds.js';
import { listProfiles } from './profiles.js';
import { resourceOf, summaryOf, type StoredUser } from './users.js';

type Request = {
  method: string;
  url: URL;
  body: Record<string, unknown>;
  /** The names of the attributes that the server declares. */
  declared: readonly string[];
  /** The names of the shared roles, or undefined if every role exists. */
  sharedRoles: readonly string[] | undefined;
};
export type Reply = [status: number, body: object];
type Handler = (directory: Directory, request: Request, id: string) => Reply;

const LOOKUPS: Lookup[] = ['id', 'externalId', 'userName', 'email'];
const SETTINGS = ['provider', 'checks_sign_ins', 'manager_by'];
const FILTER = /^(externalId|(?:active eq true and )?emails\.value) eq (".*")$/s;
const NO_DIRECTORY: Reply = [
  404,
  { reason: 'no_directory', detail: 'The customer has no directory. Call `connect` first.' },
];

/** The routes of one directory. Their paths are relative to `/directories/{name}/`. */
const ROUTES: [method: string, path: RegExp, handler: Handler][] = [
  ['GET', /^$/, (directory) => [200, describe(directory)]],
  ['PATCH', /^$/, changeSetting],
  ['GET', /^access$/, access],
  ['GET', /^access-list$/, accessList],
  ['GET', /^profiles$/, profiles],
  ['GET', /^scim\/v2\/Users$/, search],
  ['GET', /^domains$/, listDomains],
  ['GET', /^report$/, showReport],
  ['PUT', /^report$/, storeReport],
  ['POST', /^release-keys$/, releaseKeys],
  ['GET', /^events$/, (directory, { url }) => [200, listEvents([directory], url.searchParams)]],
  ['GET', /^changes$/, changes],
  ['GET', /^users$/, listInactive],
  ['POST', /^users$/, addUser],
  ['DELETE', /^users\/(\d+)$/, eraseUser],
  ['GET', /^announcements$/, listAnnouncements],
  ['DELETE', /^announcements\/(\d+)$/, withdraw],
  ['GET', /^roles$/, listRoles],
  ['POST', /^roles$/, addRole],
  ['PATCH', /^roles\/(.+)$/, changeRole],
  ['DELETE', /^roles\/(.+)$/, deleteRole],
];

export function respond(directories: Map<string, Directory>, request: Request): Reply {
  const { method, url, body } = request;
  if (method === 'POST' && url.pathname === '/directories') {
    return addDirectory(directories, body as Settings);
  }
  if (method === 'POST' && url.pathname === '/tokens') {
    if (!directories.has(String(body.directory))) return NO_DIRECTORY;
    return [201, { url: `${url.origin}/setup#${body.directory}` }];
  }
  if (method === 'GET' && url.pathname === '/domains') return [200, []];
  if (method === 'GET' && url.pathname === '/whoami') return [200, {}];

  const [, root, name, ...rest] = url.pathname.split('/');
  if (method === 'GET' && root === 'roles') {
    if (name) return findSharedRole(request, decodeURIComponent(name));
    return [
      200,
      [...(request.sharedRoles ?? [])].sort().map((one) => findSharedRole(request, one)[1]),
    ];
  }
  if (method === 'GET' && url.pathname === '/directories/-/events') {
    return [200, listEvents(directories.values(), url.searchParams)];
  }
  if (root !== 'directories' || !name) return unsupported(request);
  const directory = directories.get(name);
  if (!directory) return NO_DIRECTORY;
  if (method === 'DELETE' && rest.length === 0) {
    directories.delete(name); // Send no webhook, because the only caller, `forget`, needs none.
    return [204, {}];
  }
  for (const [routeMethod, path, handler] of ROUTES) {
    const match = path.exec(rest.join('/'));
    if (match && method === routeMethod) return handler(directory, request, match[1]);
  }
  return unsupported(request);
}

/**
 * Answers an unsupported request with 400, because the library would turn a 501 into `Unavailable`,
 * and drop the explanation.
 */
function unsupported({ method, url }: Request): Reply {
  const detail = `The fake does not support ${method} ${url.pathname}${url.search}. Test this with a real node.`;
  return [400, { detail }];
}

function addDirectory(directories: Map<string, Directory>, settings: Settings): Reply {
  if (directories.has(settings.name)) return [409, { detail: 'A directory has this name.' }];
  const directory = new Directory(settings);
  directories.set(settings.name, directory);
  return [201, describe(directory)];
}

function changeSetting(directory: Directory, request: Request): Reply {
  if (!Object.keys(request.body).every((name) => SETTINGS.includes(name)))
    return unsupported(request);
  Object.assign(directory.settings, request.body);
  return [200, describe(directory)];
}

function describe(directory: Directory): object {
  const { settings, live, created } = directory;
  const counts = { users: directory.users.size, groups: directory.groups().length };
  const state = { live, was_live: live, created, ...counts, warnings: [] };
  return { match: 'externalId', ...settings, ...state };
}

function access(directory: Directory, request: Request): Reply {
  const query = Object.fromEntries(request.url.searchParams);
  if ('missed' in query) return [204, {}];
  const by = LOOKUPS.find((name) => name in query);
  if (!by) return unsupported(request);

  const state = { sequence: directory.events.length, live: directory.live };
  const users = directory.find(by, query[by]);
  if (users.length === 0) return [404, { ...state, reason: 'no_user' }];
  if (users.length === 1) return [200, answerOf(directory, users[0])];
  const active = users.filter((user) => user.active);
  if (active.length !== 1 || !active[0].externalId)
    return [409, { detail: 'Several users have this email.' }];
  return [200, answerOf(directory, active[0])];
}

function accessList(directory: Directory): Reply {
  const active = [...directory.users.values()].filter((user) => user.active);
  return [200, { users: active.map((user) => answerOf(directory, user)), more: false }];
}

function profiles(directory: Directory, request: Request): Reply {
  if (!['', '?since=0'].includes(request.url.search)) return unsupported(request);
  return [200, { users: listProfiles(directory, request.declared), more: false }];
}

function answerOf({ events, live, roles }: Directory, user: StoredUser): object {
  const person = { user: summaryOf(user), roles: roles.get(user.id) ?? null, confirmed: true };
  return { ...person, allowed: user.active, sequence: events.length, live };
}

function search(directory: Directory, request: Request): Reply {
  const filter = request.url.searchParams.get('filter') ?? '';
  if (filter === 'externalId pr') {
    const keyed = [...directory.users.values()].filter((user) => user.externalId);
    return [200, { totalResults: keyed.length }];
  }
  const match = FILTER.exec(filter);
  if (!match) return unsupported(request);
  const value = JSON.parse(match[2]);
  const users = directory
    .find(match[1] === 'externalId' ? 'externalId' : 'email', value)
    .filter((user) => user.active || !match[1].startsWith('active'));
  const names = ['id', ...(request.url.searchParams.get('attributes') ?? 'id').split(',')];
  const select = (user: StoredUser): object =>
    Object.fromEntries(Object.entries(resourceOf(user)).filter(([name]) => names.includes(name)));
  return [200, { Resources: users.map(select) }];
}

function changes(directory: Directory, request: Request): Reply {
  return request.url.search === '?view=scim' ? [200, listChanges(directory)] : unsupported(request);
}

function releaseKeys(directory: Directory): Reply {
  if (directory.live) {
    return [403, { detail: 'Only an `admin` token may do this once a directory has been live.' }];
  }
  directory.releaseKeys();
  return [200, describe(directory)];
}

function findSharedRole({ sharedRoles }: Request, name: string): Reply {
  if (!sharedRoles || sharedRoles.includes(name)) return [200, { name, description: null }];
  return [404, { detail: 'No role has this name.' }];
}

function addUser(directory: Directory, { body }: Request): Reply {
  const { name, email } = body as { name: string; email: string };
  if (!/^[^@\s]+@[^@\s]+$/.test(email))
    return [422, { detail: 'email: must be an address as name@host' }];
  const [holder] = directory.find('email', email);
  if (holder) return [409, { detail: `email: user ${holder.id} has it already` }];
  const id = directory.createUser({ name, email, externalId: null, attributes: {} });
  if (!directory.live) directory.announcements.add(id);
  directory.updateRoles();
  return [201, { id: Number(id), name, email }];
}

function eraseUser(directory: Directory, request: Request, id: string): Reply {
  if (request.url.searchParams.get('erase') !== 'true') return unsupported(request);
  const hasExisted = directory.events.some(({ data }) => data.user?.id === id);
  if (!hasExisted) return [404, { detail: 'No user has this id.' }];
  directory.eraseUser(id);
  return [204, {}];
}

function listAnnouncements(directory: Directory, request: Request): Reply {
  const announced = [...directory.announcements].map((id) => directory.user(id));
  return listUsers(announced, request);
}

function listInactive({ users }: Directory, request: Request): Reply {
  if (request.url.searchParams.get('active') !== 'false') return unsupported(request);
  const inactive = [...users.values()].filter((user) => !user.active);
  return listUsers(inactive, request);
}

function listUsers(users: StoredUser[], { url }: Request): Reply {
  const { after = '0', limit = 'Infinity' } = Object.fromEntries(url.searchParams);
  const page = users.filter(({ id }) => Number(id) > Number(after)).slice(0, Number(limit));
  const describeUser = ({ id, name, email, active }: StoredUser): object => ({
    id: Number(id),
    name,
    email,
    ...(active ? {} : { active }),
  });
  return [200, page.map(describeUser)];
}

function withdraw(directory: Directory, _request: Request, id: string): Reply {
  if (!directory.announcements.has(id)) return [404, { detail: 'No announcement has this id.' }];
  directory.withdraw(id);
  return [204, {}];
}

function listDomains({ verifiedDomains }: Directory): Reply {
  return [200, [...verifiedDomains].sort().map(describeDomain)];
}

/** Adds an international domain's Unicode name, unless it could pass for another domain. */
function describeDomain(name: string): object {
  const claim = { name, verified: true };
  const decoded = domainToUnicode(name);
  const isPlain = decoded === decoded.toLowerCase().normalize('NFKC');
  const isSafe = decoded !== name && isPlain && domainToASCII(decoded) === name;
  return isSafe ? { ...claim, unicode_name: decoded } : claim;
}

function showReport({ report, events }: Directory): Reply {
  const empty = {
    connected: null,
    sequence: null,
    remaining: null,
    unmanaged: null,
    received: null,
  };
  return [200, { ...empty, ...report, newest: events.length }];
}

function storeReport(directory: Directory, { body }: Request): Reply {
  directory.report = { ...body, received: new Date().toISOString() };
  return [204, {}];
}

function listRoles({ customRoles }: Directory): Reply {
  return [200, [...customRoles.keys()].sort().map((name) => customRoles.get(name))];
}

function addRole({ customRoles }: Directory, { body }: Request): Reply {
  const role = { display_name: null, description: null, ...(body as Role) };
  if (customRoles.has(role.name)) return [409, { detail: 'A role has this name.' }];
  customRoles.set(role.name, role);
  return [201, role];
}

function changeRole({ customRoles }: Directory, { body }: Request, name: string): Reply {
  const role = customRoles.get(name);
  if (!role) return [404, { detail: 'No role has this name.' }];
  Object.assign(role, body);
  return [200, role];
}

function deleteRole(directory: Directory, _request: Request, name: string): Reply {
  if (!directory.customRoles.has(name)) return [404, { detail: 'No role has this name.' }];
  directory.deleteRole(name);
  directory.updateRoles();
  return [204, {}];
}
