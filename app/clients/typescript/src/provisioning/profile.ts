// The attributes that an account's `profile` has by default.
import type { Profile, Resource } from '../records.js';

const ENTERPRISE = 'urn:ietf:params:scim:schemas:extension:enterprise:2.0:User';

export function defaultProfile(resource: Resource): Profile {
  const name = Object(resource.name);
  const { department, manager } = Object(resource[ENTERPRISE]);
  return {
    given_name: name.givenName ?? null,
    family_name: name.familyName ?? null,
    title: resource.title ?? null,
    department: department ?? null,
    // The manager's name is left out, since it would outlast that person's erasure.
    manager: typeof manager === 'string' ? manager : (manager?.value ?? null),
  };
}
