// The library's tables. `data` is the whole record as JSON, and the other columns are for lookups.

export const INDEXED = ['user_id', 'entered_key', 'user_key', 'subject', 'address'] as const;

/** A table or an index, and the statement that creates it. */
export type Part = { name: string; create: string };

function table(name: string, ...columns: string[]): Part {
  return { name, create: `CREATE TABLE IF NOT EXISTS ${name} (${columns.join(', ')})` };
}

function index(name: string, definition: string): Part {
  return { name, create: `CREATE INDEX IF NOT EXISTS ${name} ON ${definition}` };
}

export const TABLES = [
  table('rollcall_customers', 'name TEXT PRIMARY KEY', 'data TEXT NOT NULL'),
  table(
    'rollcall_accounts',
    'customer TEXT',
    'id TEXT',
    ...INDEXED.map((column) => `${column} TEXT`),
    'data TEXT NOT NULL',
    'PRIMARY KEY (customer, id)',
  ),
];

/**
 * The indexes are partial, so that PostgreSQL can use each one only for lookups of its own column.
 * The planner expects one row for a new customer, and would otherwise choose any index that starts
 * with `customer`.
 */
export const INDEXES = INDEXED.map((column) =>
  index(
    `rollcall_by_${column}`,
    `rollcall_accounts (customer, ${column}) WHERE ${column} IS NOT NULL`,
  ),
);

/**
 * Casts the column `data` to `jsonb`. The cast would fail on an escaped NUL, so `replace` first
 * turns each Unicode escape into harmless text.
 */
export const RECORD = String.raw`CAST(replace(data, '\u', '\t') AS jsonb)`;

/**
 * An SQL condition for the few accounts that store the id of a user to whom they are not linked.
 * `former_ids` lists users who were linked earlier. `namesake` is a user with the same email as a
 * guest account.
 */
export const REMEMBERS_USERS = `(${RECORD} -> 'former_ids' <> '[]' OR ${RECORD} ->> 'namesake' IS NOT NULL)`;

/** When a user is erased, this PostgreSQL index finds the accounts that still refer to the user. */
export const ERASURE_INDEX = index(
  'rollcall_by_former_user',
  `rollcall_accounts USING gin (${RECORD} jsonb_path_ops) WITH (fastupdate = off) ` +
    `WHERE ${REMEMBERS_USERS}`,
);

/**
 * The tables for the local copy of each directory's users and groups. Each query fits only one
 * index, so the planner cannot choose a wrong index for a customer that has no statistics yet.
 */
export const COPY = [
  table(
    'rollcall_items',
    'customer TEXT',
    'kind TEXT',
    'id TEXT',
    'data TEXT NOT NULL',
    'PRIMARY KEY (customer, kind, id)',
  ),
  table(
    'rollcall_memberships',
    'customer TEXT',
    'group_id TEXT',
    'member_id TEXT',
    'stamp BIGINT NOT NULL',
    'PRIMARY KEY (member_id, customer, group_id)',
  ),
  index(
    'rollcall_by_group',
    'rollcall_memberships (customer, group_id, member_id) WHERE group_id IS NOT NULL',
  ),
];

/**
 * Returns a REVOKE for each table that is granted to `anon` or `authenticated`. Supabase grants new
 * tables to these roles, and its public API then serves their emails and tickets. An owner keeps
 * its privileges, because the application itself may have one of these names.
 */
export const REVOCATIONS = `
  SELECT concat('REVOKE ALL ON ', relname, ' FROM ', string_agg(DISTINCT CAST(rolname AS TEXT),
    ', '), ' CASCADE') AS revocation
  FROM pg_class
  JOIN pg_namespace ON pg_namespace.oid = relnamespace AND nspname = current_schema()
  LEFT JOIN pg_attribute ON attrelid = pg_class.oid AND attacl IS NOT NULL
  CROSS JOIN aclexplode(relacl || attacl)
  JOIN pg_roles ON pg_roles.oid = grantee AND grantee <> relowner
  WHERE rolname IN ('anon', 'authenticated') AND relname IN
    ('rollcall_customers', 'rollcall_accounts', 'rollcall_items', 'rollcall_memberships')
  GROUP BY relname ORDER BY relname`.trim();

/**
 * Runs the `REVOCATIONS`. The exported statements serve both databases, so this one hides from
 * SQLite. Comments nest only in PostgreSQL, which therefore sees just the DO. SQLite sees a pragma
 * without effect, and takes the rest of that line as a comment.
 */
const REVOKE =
  '/* /* */ PRAGMA no_effect -- */ DO $$ DECLARE command text; BEGIN ' +
  `FOR command IN ${REVOCATIONS.replace(/\s+/g, ' ')} LOOP EXECUTE command; END LOOP; END $$\n` +
  '/* The line above keeps the tables private in PostgreSQL, and does nothing in SQLite. */';

/** The statements that create the customer and account tables, if you run your own migrations. */
export const SCHEMA = [...[...TABLES, ...INDEXES].map((part) => part.create), REVOKE];

/**
 * Further statements for PostgreSQL. They create an index, without which erasing a user scans all
 * of the customer's accounts.
 */
export const POSTGRES_SCHEMA = [ERASURE_INDEX.create, REVOKE];

/**
 * The statements that create the extra tables for the options `provision`, `group` and `profile`.
 */
export const PROVISION_SCHEMA = [...COPY.map((part) => part.create), REVOKE];
