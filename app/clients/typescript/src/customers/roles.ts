// The custom roles of one customer.
import { ApiError } from '../errors.js';
import { pathOf, unlessMissing, type Api } from '../http/api.js';

/** A custom role. Its name begins with `_`. An omitted field keeps its stored value. */
export type Role = { name: string; display_name?: string | null; description?: string | null };

export async function declareRoles(
  api: Api,
  customer: string,
  roles: Role[],
  remove: string[],
): Promise<string[]> {
  const wanted = byName(roles);
  const areCustom = [...wanted.keys(), ...remove].every((name) => name.startsWith('_'));
  if (!areCustom || remove.some((name) => wanted.has(name))) {
    throw new TypeError('List each role as either declared or removed, with a leading `_`.');
  }

  const path = `${pathOf(customer)}/roles`;
  const stored = byName(await api.request<Role[]>('GET', path));
  for (const name of remove) {
    if (!stored.has(name)) continue;
    await api.request('DELETE', `${path}/${name}?unmap=true`).catch(unlessMissing);
    stored.delete(name);
  }
  for (const [name, role] of wanted) {
    const old = stored.get(name);
    if (!old) {
      await create(api, path, role);
    } else if (differs(role, old)) {
      await api.request('PATCH', `${path}/${name}`, role);
    }
  }
  return [...stored.keys()].filter((name) => !wanted.has(name));
}

async function create(api: Api, path: string, role: Role): Promise<void> {
  try {
    await api.request('POST', path, role);
  } catch (error) {
    // A 409 may mean that another process has just created the role, so try to update it. If the
    // role does not exist, the 409 meant that the limit on roles is reached.
    if (!(error instanceof ApiError) || error.status !== 409) throw error;
    const updated = await api.request('PATCH', `${path}/${role.name}`, role).catch(unlessMissing);
    if (!updated) throw error;
  }
}

function byName(roles: Role[]): Map<string, Role> {
  return new Map(roles.map((role) => [role.name, role]));
}

function differs(role: Role, old: Role): boolean {
  const members = Object.keys(role) as (keyof Role)[];
  return members.some((member) => role[member] !== undefined && role[member] !== old[member]);
}
