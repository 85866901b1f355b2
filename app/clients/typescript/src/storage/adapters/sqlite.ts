// The adapter for SQLite.
import { atomically, inTurn, withBorrow, type Database, type Values } from '../database.js';

type Statement = { all(...values: Values): unknown[]; run(...values: Values): unknown };

export type SqliteConnection = { exec(sql: string): unknown } & (
  { all(sql: string, values: Values): unknown[] } | { prepare(sql: string): Statement }
);

/**
 * Returns the `database` for an application on SQLite.
 *
 * @param db A database of `node:sqlite`, `better-sqlite3` or `node-sqlite3-wasm`.
 */
export function sqlite<C extends SqliteConnection>(db: C): Database<C> {
  const run = (sql: string): unknown => db.exec(sql);
  // Run the calls one after another, because there is only one connection.
  return withBorrow<C>((work) => inTurn(db, () => work(db)), {
    dialect: 'sqlite',
    verifiesCommit: true,
    transaction(work) {
      return inTurn(db, () => atomically(run, 'BEGIN IMMEDIATE', () => work(db)));
    },
    async query(connection: SqliteConnection, sql, values) {
      if ('all' in connection) return connection.all(sql, values);
      if (sql.startsWith('SELECT')) return connection.prepare(sql).all(...values);
      connection.prepare(sql).run(...values);
      return [];
    },
  });
}
