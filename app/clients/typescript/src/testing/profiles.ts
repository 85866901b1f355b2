// Builds the fake server's list of declared attributes and managers.
import type { Directory } from './directory.js';
import type { StoredUser } from './users.js';

const ENTERPRISE = 'urn:ietf:params:scim:schemas:extension:enterprise:2.0:User';
const CUSTOM = 'urn:ietf:params:scim:schemas:extension:custom:2.0:User';
const ENTERPRISE_NAMES = ['department', 'division', 'organization', 'costcenter', 'employeenumber'];

export function listProfiles(directory: Directory, declared: readonly string[]): object[] {
  const names = declared.filter((name) => name.toLowerCase() !== 'manager');
  const active = [...directory.users.values()].filter((user) => user.active);
  const by = directory.settings.manager_by ?? 'externalId';
  const holders = new Map<string, StoredUser[]>();
  for (const user of active) {
    const value = by === 'employeeNumber' ? attributeOf(user, by) : user[by];
    const key = comparable(value ?? '', by);
    if (key) holders.set(key, [...(holders.get(key) ?? []), user]);
  }

  function managerOf(user: StoredUser): object | null {
    const manager = single(field(field(user.attributes, ENTERPRISE), 'manager'));
    const sent = text(field(manager, 'value') ?? manager);
    if (!sent) return null;
    const found = (holders.get(comparable(sent, by)) ?? []).filter((one) => one !== user);
    return found.length === 1 ? idsOf(found[0]) : { id: null, externalId: null };
  }

  return active.map((user) => ({
    ...idsOf(user),
    attributes: Object.fromEntries(names.map((name) => [name, attributeOf(user, name)])),
    manager: managerOf(user),
  }));
}

function idsOf({ id, externalId }: StoredUser): object {
  return { id, externalId };
}

function comparable(value: string, by: string): string {
  return by === 'externalId' ? value : value.toLowerCase();
}

function attributeOf({ attributes }: StoredUser, name: string): string | null {
  const extension = ENTERPRISE_NAMES.includes(name.toLowerCase()) ? ENTERPRISE : CUSTOM;
  const holder = name.toLowerCase() === 'title' ? attributes : field(attributes, extension);
  return text(single(field(holder, name)));
}

/** SCIM's names ignore case. */
function field(holder: unknown, name: string): unknown {
  if (typeof holder !== 'object' || holder === null) return undefined;
  return Object.entries(holder).find(([key]) => key.toLowerCase() === name.toLowerCase())?.[1];
}

function single(value: unknown): unknown {
  return Array.isArray(value) && value.length === 1 ? value[0] : value;
}

function text(value: unknown): string | null {
  return ['string', 'number', 'boolean'].includes(typeof value) ? String(value) : null;
}
