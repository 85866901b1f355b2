// Calls the reading methods of a `LoginStore`, and validates their results. No compiler checks a
// store in JavaScript, and a missing field must not be taken for "not staff" or "not a member".
import type { LoginRow, LoginStore } from './store.js';

/** A validated `LoginRow`. */
export type Login = Omit<LoginRow, 'id' | 'roles'> & { id: string; roles: Map<string, string[]> };

/** A login, and its roles at the customer whose members were listed. */
export type Member = Login & { held: string[] };

/** Reads one customer's view of the logins, in one transaction. */
export class LoginReader<C> {
  constructor(
    readonly store: LoginStore<C>,
    readonly db: C,
    readonly org: string,
  ) {}

  async members(ids: string[] | null): Promise<Member[]> {
    const rows = await this.store.members(this.db, this.org, ids);
    if (!Array.isArray(rows)) throw new TypeError('`members` must return an array of rows.');
    return rows.map((row) => {
      const login = parseLogin('members', row);
      const held = login.roles.get(this.org);
      if (held) return { ...login, held };
      throw new TypeError(`\`members\` must return rows whose \`roles\` have the key ${this.org}.`);
    });
  }

  async login(id: string): Promise<Login | null> {
    const row = await this.store.login(this.db, this.org, id);
    return row ? parseLogin('login', row) : null;
  }

  /** Returns the ids of the logins that have the email, each id once. */
  async holders(email: string): Promise<string[]> {
    const ids = await this.store.holders(this.db, this.org, email);
    if (!Array.isArray(ids) || !ids.every(isId)) {
      throw new TypeError('`holders` must return an array of ids.');
    }
    return [...new Set(ids.map(String))];
  }

  /** Returns the login if there is exactly one holder. */
  async sole(holders: string[]): Promise<Login | null> {
    return holders.length === 1 ? this.login(holders[0]) : null;
  }

  async hasSeat(): Promise<boolean> {
    return this.store.hasSeat ? this.store.hasSeat(this.db, this.org) : true;
  }
}

/** Converts the result of `addLogin` to text. */
export function parseNewId(id: unknown): string {
  if (!isId(id)) throw new TypeError('`addLogin` must return the id of the new login.');
  return String(id);
}

function parseLogin(method: string, row: LoginRow): Login {
  const refuse = (expected: string): never => {
    throw new TypeError(`Each row of \`${method}\` needs ${expected}.`);
  };
  const { id, email, name, verified, staff, roles } = Object(row) as LoginRow;
  if (!isId(id)) refuse('an `id`');
  if (email !== null && typeof email !== 'string') refuse('an `email` that is text or null');
  if (!isFlag(verified)) refuse('`verified`, which is true or false');
  if (!isFlag(staff)) refuse('`staff`, which is true or false');
  if (!isRolesByCustomer(roles)) refuse('`roles`, an object that maps customers to arrays');
  return {
    id: String(id),
    email,
    name,
    verified: Boolean(verified),
    staff: Boolean(staff),
    // A customer may be named `constructor`, which every object seems to have as a key.
    roles: new Map(Object.entries(roles).map(([org, names]) => [org, [...names]])),
  };
}

function isId(id: unknown): boolean {
  return ['string', 'number', 'bigint'].includes(typeof id) && id !== '';
}

/** SQLite returns 0 and 1 for a flag. Text is refused, because "f" would count as true. */
function isFlag(flag: unknown): boolean {
  return flag === null || ['boolean', 'number', 'bigint'].includes(typeof flag);
}

function isRolesByCustomer(roles: unknown): boolean {
  if (typeof roles !== 'object' || !roles || Symbol.iterator in roles) return false;
  return Object.values(roles).every(Array.isArray);
}
