// Copies a whole directory, for when events cannot bring the local copy up to date.
//
// A snapshot joins three of Rollcall's lists, and is applied as the pages and the end of a sync. If
// the directory changes while they are read, they show no state that ever existed, so they are
// discarded.
//
// A large directory takes several runs. Each run reads a new snapshot, and continues after the last
// item that was applied. Events keep the earlier items up to date, as they do during a webhook's
// sync.
import { sequenceOf, type Directory } from '../customers/connect.js';
import { isUnknown } from '../customers/forget.js';
import type { Engine } from '../engine/engine.js';
import type { Writer } from '../engine/writer.js';
import { Unavailable } from '../errors.js';
import { pathOf, type Api } from '../http/api.js';
import type { Found, GroupSummary, Page, Person, Resource } from '../rules/messages.js';
import { Items } from '../storage/items.js';
import { chunks } from '../storage/sql.js';
import { advanceCopy, readWantedCopy, wantCopy, type WantedCopy } from '../storage/wanted-copy.js';
import { listPeople } from './directory.js';
import { appliedSequence, MESSAGES_PER_TRANSACTION, type Deliver } from './feed.js';

const USERS_PER_PAGE = 1000;

type UserResource = Resource & { id: string; userName: string; externalId?: string };
type Change = { id: string; deleted?: boolean } & (
  | { type: 'User'; resource: UserResource }
  | { type: 'Group'; resource: { id: string; displayName: string; externalId?: string } }
  | { type: 'Member'; group: string }
);
/** A user as `/users` lists it. */
type PlainUser = { id: number; name?: string; email?: string | null };

/** A user, group or membership, as a page of its own. `key` sorts alike in every snapshot. */
type Item = Partial<Page> & { key: string };
type Snapshot = { sequence: number; directory: Directory; items: Item[] };

/**
 * Has the job copy a directory that was filled before `connect`. An unfinished copy begins again,
 * because `connect` may have emptied the local copy.
 */
export async function wantCopyIfIncomplete<C>(
  { store }: Writer<C>,
  directory: Directory | null,
): Promise<void> {
  const lacksUsers = (await new Items(store, 'user').all()).length < (directory?.users ?? 0);
  const lacksGroups = (await new Items(store, 'group').all()).length < (directory?.groups ?? 0);
  if (lacksUsers || lacksGroups || (await readWantedCopy(store))) await wantCopy(store);
}

/** Makes the wanted copy. It stays wanted if a later run must continue or repeat it. */
export async function copyDirectory<C>(
  engine: Engine<C>,
  name: string,
  deliver: Deliver,
  deadline: number,
): Promise<void> {
  const began = performance.now();
  const wanted = await engine.read(name, readWantedCopy);
  if (!wanted) return;
  const snapshot = await read(engine.api, name, await appliedSequence(engine, name));
  if (!snapshot) return;
  const { sequence, directory } = snapshot;
  const begun = begin(wanted, sequence);
  if (!(await advance(engine, name, wanted, begun))) return;
  // Reading a huge directory may use up the time. Apply it for as long again, so that it advances.
  const end = Math.max(deadline, 2 * performance.now() - began);

  let { after } = begun;
  const left = snapshot.items.filter(({ key }) => key > begun.after);
  for (const items of chunks(left, MESSAGES_PER_TRANSACTION)) {
    // If a webhook has overtaken the snapshot, the receiver would drop the page.
    const isOvertaken = (await appliedSequence(engine, name)) !== sequence;
    if (isOvertaken || (after !== begun.after && performance.now() > end)) {
      await advance(engine, name, begun, { ...begun, after });
      return;
    }
    await deliver({ type: 'sync.page', directory: name, sequence, data: pageOf(items) });
    after = items[items.length - 1].key;
  }
  const data = { from: begun.start, live: directory.live, warnings: directory.warnings };
  await deliver({ type: 'sync.finished', directory: name, sequence, data });
  await advance(engine, name, begun, null);
}

/** `connect` can lower the sequence number, and a higher `dropped` would block the end. */
function begin(wanted: WantedCopy, sequence: number): WantedCopy & { start: number } {
  const { mark, dropped, start } = wanted;
  if (start !== null && start <= sequence) return { ...wanted, start };
  return { mark, dropped: Math.min(dropped, sequence - 1), start: sequence, after: '' };
}

function advance<C>(
  engine: Engine<C>,
  name: string,
  old: WantedCopy,
  next: WantedCopy | null,
): Promise<boolean> {
  const work = async ({ customer, store }: Writer<C>): Promise<boolean> => {
    // `forget` may have just deleted the customer. Taking the lock has then created a blank row.
    if (isUnknown(customer)) await store.deleteCustomer();
    return advanceCopy(store, old, next);
  };
  return engine.write(name, work, 'catch_up');
}

function pageOf(items: Item[]): Page {
  return {
    users: items.flatMap(({ users = [] }) => users),
    groups: items.flatMap(({ groups = [] }) => groups),
    members: items.flatMap(({ members = [] }) => members),
  };
}

/** Reads the directory as of this sequence number. Returns null if it has changed since. */
async function read(api: Api, name: string, sequence: number): Promise<Snapshot | null> {
  const changes = await readChanges(api, name);
  const ids = new Set(changes.filter(({ type }) => type === 'User').map(({ id }) => id));
  const active = new Map<string, Found>();
  await listPeople((path) => api.request('GET', pathOf(name) + path), active);
  const inactive = await readInactive(api, name, ids.size - active.size);
  const directory = await api.request<Directory>('GET', pathOf(name));
  if ((await sequenceOf(api, name)) !== sequence) return null;
  // The end of a sync removes everybody whom its pages have omitted.
  const listed = new Set([...active.keys(), ...inactive.keys()]);
  if (ids.size !== directory.users || ids.symmetricDifference(listed).size > 0) {
    throw new Unavailable(`Rollcall's lists of the users of ${name} disagree.`);
  }

  const usesRoles = active.values().some(({ roles }) => roles);
  const personOf = (resource: UserResource): Person => {
    const found = active.get(resource.id);
    if (!found) return asPerson(resource, inactive.get(resource.id), usesRoles);
    return { user: found.user, resource, roles: found.roles, confirmed: found.confirmed };
  };
  const items = changes.map((change) => itemOf(change, personOf));
  items.sort((first, second) => (first.key < second.key ? -1 : 1));
  return { sequence, directory, items };
}

function itemOf(change: Change, personOf: (resource: UserResource) => Person): Item {
  const { id } = change;
  switch (change.type) {
    case 'User':
      return { key: keyOf(0, id), users: [personOf(change.resource)] };
    case 'Group': {
      const { displayName, externalId = null } = change.resource;
      const group: GroupSummary = { id, displayName, externalId };
      return { key: keyOf(1, id), groups: [{ group }] };
    }
    case 'Member':
      return { key: keyOf(2, change.group, id), members: [{ group: change.group, member: id }] };
  }
}

function keyOf(rank: number, ...ids: string[]): string {
  return rank + ids.map((id) => id.padStart(21)).join('');
}

/** Describes an inactive user as an event would. */
function asPerson(
  resource: UserResource,
  plain: PlainUser | undefined,
  usesRoles: boolean,
): Person {
  const { id, userName, externalId = null } = resource;
  const email = plain?.email || (userName.includes('@') ? userName : null);
  const user = { id, active: false, externalId, userName, name: plain?.name ?? null, email };
  return { user, resource, roles: usesRoles ? [] : null, confirmed: true };
}

async function readChanges(api: Api, name: string): Promise<Change[]> {
  type ChangePage = { changes: Change[]; next: string; more: boolean };
  const path = `${pathOf(name)}/changes?view=scim`;
  const changes: Change[] = [];
  let page = await api.request<ChangePage>('GET', path);
  for (;;) {
    changes.push(...page.changes.filter(({ deleted }) => !deleted));
    if (!page.more) return changes;
    page = await api.request('GET', `${path}&since=${page.next}`);
  }
}

/** Lists the inactive users until it has this many, or no more arrive. */
async function readInactive(
  api: Api,
  name: string,
  count: number,
): Promise<Map<string, PlainUser>> {
  const users = new Map<string, PlainUser>();
  const first = `${pathOf(name)}/users?active=false&limit=${USERS_PER_PAGE}`;
  let path = first;
  while (users.size < count) {
    const page = await api.request<PlainUser[]>('GET', path);
    const last = page.at(-1);
    if (!last || users.has(String(last.id))) break;
    for (const user of page) users.set(String(user.id), user);
    path = `${first}&after=${last.id}`;
  }
  return users;
}
