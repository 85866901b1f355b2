// The fake server's users, and their JSON representations in responses and events.
import type { Resource, User } from '../rules/messages.js';

export type StoredUser = {
  id: string;
  userName: string;
  externalId: string | null;
  name: string;
  email: string;
  active: boolean;
  /** Additional SCIM attributes, such as `title`. */
  attributes: Resource;
};

export function summaryOf({ id, userName, externalId, name, email, active }: StoredUser): User {
  return { id, userName, externalId, name, email, active };
}

export function resourceOf(user: StoredUser): Resource {
  const attributes = Object.entries({
    ...user.attributes,
    id: user.id,
    userName: user.userName,
    externalId: user.externalId,
    displayName: user.name,
    emails: [{ value: user.email, type: 'work', primary: true }],
    active: user.active,
  });
  return Object.fromEntries(attributes.filter(([, value]) => value !== null));
}

/** Returns the former values of the attributes that differ. */
export function previousOf(before: StoredUser, after: StoredUser): Resource {
  const old = resourceOf(before);
  const current = resourceOf(after);
  const changed = Object.keys({ ...old, ...current }).filter(
    (name) => JSON.stringify(old[name]) !== JSON.stringify(current[name]),
  );
  return Object.fromEntries(changed.map((name) => [name, old[name] ?? null]));
}
