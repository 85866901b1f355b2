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
 * The indexes are partial, so that each can serve only the lookups of its own column. PostgreSQL
 * expects one row for a new customer, and would otherwise choose any index on `customer`.
 */
export const INDEXES = INDEXED.map((column) =>
  index(
    `rollcall_by_${column}`,
    `rollcall_accounts (customer, ${column}) WHERE ${column} IS NOT NULL`,
  ),
);

/** A record as `jsonb`. That type refuses an escaped NUL, so each Unicode escape becomes a tab. */
export const RECORD = String.raw`CAST(replace(data, '\u', '\t') AS jsonb)`;

/** Selects the few accounts that remember a user to which they are not bound. */
export const REMEMBERS_USERS = `(${RECORD} -> 'former_ids' <> '[]' OR ${RECORD} ->> 'namesake' IS NOT NULL)`;

/** In PostgreSQL, an erasure uses this index to find accounts that remember the user. */
export const ERASURE_INDEX = index(
  'rollcall_by_former_user',
  `rollcall_accounts USING gin (${RECORD} jsonb_path_ops) WITH (fastupdate = off) ` +
    `WHERE ${REMEMBERS_USERS}`,
);

/**
 * The tables for the copy of each directory. Each lookup fits only one index, so the planner cannot
 * choose the wrong one for a new customer.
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

/** The statements that create the two tables, for an application that runs its own migrations. */
export const SCHEMA = [...TABLES, ...INDEXES].map((part) => part.create);

/** Further statements for PostgreSQL. Without them, an erasure scans the customer's accounts. */
export const POSTGRES_SCHEMA = [ERASURE_INDEX.create];

/** Further statements for the options `provision`, `group` and `profile`. */
export const PROVISION_SCHEMA = COPY.map((part) => part.create);
