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
    // Store only the manager's id. A name would stay in this profile even after the manager's
    // personal data is erased.
    manager: typeof manager === 'string' ? manager : (manager?.value ?? null),
  };
}
