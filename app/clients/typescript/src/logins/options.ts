// The options `logins`, `roles`, `guest` and `publicMembers`.
import { missingMethods, type LoginStore } from './store.js';

export const OWNER = 'owner';

const REMOVED_OPTIONS = ['list', 'create', 'changed', 'app', 'domains'];
const GUIDE = 'See "Write the store" in docs/guides/provisioning.md.';

/** The options with which the library applies its own rules to your logins. */
export type LoginsOptions<C> = {
  /** Reads and writes your tables. The library decides who gets which login. */
  logins: LoginStore<C>;
  /**
   * The roles that a provider may give, from the highest to the default. The list must not contain
   * `owner`.
   */
  roles: readonly string[];
  /** The role of guests, who stay although the provider has not assigned them. Default: `guest`. */
  guest?: string | undefined;
  /**
   * Declares that anybody may become a member, as on a public forum. Only then may the default role
   * be that of guests.
   */
  publicMembers?: boolean | undefined;
};

export function validateLoginsOptions<C>(options: LoginsOptions<C>): void {
  const { logins, roles, guest = 'guest', publicMembers } = options;
  const removed = REMOVED_OPTIONS.filter((name) => Object(options)[name] !== undefined);
  if (removed.length > 0) {
    throw new TypeError(`Remove ${quote(removed)}, and pass a store as \`logins\`. ${GUIDE}`);
  }
  if (!logins) throw new TypeError(`Pass a store as \`logins\`. ${GUIDE}`);
  const missing = missingMethods(logins);
  if (missing.length > 0) throw new TypeError(`Add ${quote(missing)} to the store \`logins\`.`);
  if (!Array.isArray(roles) || roles.length === 0 || !roles.every(isRole)) {
    throw new TypeError(
      'Pass `roles`, the roles that a provider may give, from the highest to the default. ' +
        "An example is ['admin', 'member'].",
    );
  }
  if (roles.includes(OWNER)) {
    throw new TypeError('Remove `owner` from `roles`, because a provider must not name owners.');
  }
  if (!isRole(guest) || guest === OWNER) {
    throw new TypeError('Set `guest` to the name of the role of guests, which cannot be `owner`.');
  }
  if (roles.at(-1) === guest && !publicMembers) {
    throw new TypeError(
      `The default role "${guest}", the last of \`roles\`, is that of guests, who stay although ` +
        'the provider has not assigned them. End `roles` with another role, or set ' +
        '`publicMembers` if anybody may be a member.',
    );
  }
}

function isRole(role: unknown): boolean {
  return typeof role === 'string' && role !== '';
}

function quote(names: string[]): string {
  return names.map((name) => `\`${name}\``).join(', ');
}
