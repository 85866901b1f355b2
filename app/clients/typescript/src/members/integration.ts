// Compares the application's store and options with Rollcall, when a customer connects. A mistake
// in them causes no error by itself, and would show only when the customer goes live. The status
// cannot name it, because customers read the status.
import type { Engine } from '../engine/engine.js';
import { ConnectRefused, Unavailable } from '../errors.js';
import { unlessMissing, type Api } from '../http/api.js';
import { OWNER } from '../logins/options.js';
import type { LoginRules } from '../logins/rules.js';

/**
 * Returns the settings that `roles` implies for a new directory, or refuses a missing role. No
 * group needs to give the default role, and a name with `_` is a customer's custom role.
 */
export async function settingsForRoles(api: Api, roles: string[]): Promise<object> {
  const wanted = roles.filter((role) => !role.startsWith('_'));
  const shared: string[] = [];
  for (const role of wanted) {
    const path = `/roles/${encodeURIComponent(role)}`;
    if (await api.request<object>('GET', path).catch(unlessMissing)) shared.push(role);
  }
  // Under a wrong path, every role seems to be missing.
  if (
    shared.length < wanted.length &&
    !(await api.request<object>('GET', '/whoami').catch(unlessMissing))
  ) {
    throw new Unavailable(
      "Rollcall's API is not at this URL, because GET /whoami answers 404. " +
        'Check `url`, which must not have a path such as /directories/NAME.',
    );
  }
  const last = roles[roles.length - 1];
  const missing = wanted.filter((role) => role !== last && !shared.includes(role));
  if (missing.length > 0) {
    throw new ConnectRefused(
      `Rollcall lacks the roles ${quote(missing)}, which \`roles\` has. ` +
        'No group can give a missing role, so going live would demote the members who have it. ' +
        "Create it with `POST /roles`, or use Rollcall's name in `roles` and in your store.",
    );
  }
  return shared.includes(last) ? { default_role: last } : {};
}

export async function warnOfMissingOwner<C>(
  engine: Engine<C>,
  customer: string,
  rules: LoginRules<C>,
): Promise<void> {
  // A failed read only skips the warning, because `connect` has already succeeded.
  const members = await engine
    .read(customer, ({ sql }) => rules.readerOf(sql.connection, customer).members(null))
    .catch(() => null);
  const held = members?.flatMap((member) => member.held);
  if (!held || held.includes(OWNER)) return;
  console.warn(
    `Rollcall: ${customer}: \`members\` returns nobody with the role "owner"; ` +
      `it returns the roles ${quote(held)}. ` +
      'Going live can remove or demote the real owner, and an owner whom `members` omits keeps ' +
      'access after leaving. Report each owner with the role "owner" in `members` and `login`.',
  );
}

function quote(roles: unknown[]): string {
  const names = [...new Set(roles)].sort().map((role) => `"${role}"`);
  return `[${names.join(', ')}]`;
}
