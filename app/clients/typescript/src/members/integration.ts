// Warns in the application's log of a store or options that do not fit Rollcall. Such a mistake
// causes no error, and would show only when the customer goes live. The status cannot name it,
// because customers read the status.
import type { Engine } from '../engine/engine.js';
import { OWNER } from '../logins/options.js';
import type { LoginRules } from '../logins/rules.js';

export async function warnOfWrongIntegration<C>(
  engine: Engine<C>,
  customer: string,
  rules: LoginRules<C>,
): Promise<void> {
  // A failed read only skips its comparison, because `connect` has already succeeded.
  const problems = [
    await checkOwner(engine, customer, rules).catch(() => null),
    await checkSharedRoles(engine, rules.roles).catch(() => null),
    checkDefaultRole(rules),
  ];
  for (const problem of problems) {
    if (problem) console.warn(`Rollcall: ${customer}: ${problem}`);
  }
}

async function checkOwner<C>(
  engine: Engine<C>,
  customer: string,
  rules: LoginRules<C>,
): Promise<string | null> {
  const members = await engine.read(customer, ({ sql }) =>
    rules.readerOf(sql.connection, customer).members(null),
  );
  const held = members.flatMap((member) => member.held);
  if (held.includes(OWNER)) return null;
  return (
    `\`members\` returns nobody with the role "owner"; it returns the roles ${quote(held)}. ` +
    'Going live can remove or demote the real owner, and an owner whom `members` omits keeps ' +
    'access after leaving. Report each owner with the role "owner" in `members` and `login`.'
  );
}

/** No group needs to give the default role, and a name with `_` is a customer's custom role. */
async function checkSharedRoles<C>(engine: Engine<C>, roles: string[]): Promise<string | null> {
  const mapped = roles.filter((role) => role !== roles.at(-1) && !role.startsWith('_'));
  if (mapped.length === 0) return null;
  const answer = await engine.api.hasty().request<{ name?: unknown }[]>('GET', '/roles');
  const shared = answer.map((role) => role.name);
  if (!shared.every((name) => typeof name === 'string')) return null;
  const missing = mapped.filter((role) => !shared.includes(role));
  if (missing.length === 0) return null;
  return (
    `\`roles\` has ${quote(missing)}, but Rollcall's shared roles are ${quote(shared)}. ` +
    'No group can give a missing role, so going live demotes the members who have it. ' +
    "Create it with `POST /roles`, or use Rollcall's name in `roles` and in your store."
  );
}

function checkDefaultRole<C>({ roles, guestRoles, publicMembers }: LoginRules<C>): string | null {
  const role = roles.at(-1) ?? '';
  if (publicMembers || !guestRoles.includes(role)) return null;
  return (
    `The default role "${role}", the last of \`roles\`, is a guests' role. ` +
    'Members with it stay although the provider has not assigned them, so a leaver can keep ' +
    'access. End `roles` with another role, or set `publicMembers` if anybody may be a member.'
  );
}

function quote(roles: unknown[]): string {
  const names = [...new Set(roles)].sort().map((role) => `"${role}"`);
  return `[${names.join(', ')}]`;
}
