// The exported adapters.

import {drizzle, knex, kysely} from 'rollcall-client';

/**
 * Returns by name the functions that open an ORM and adapt it.
 *
 * @param {Record<'drizzle' | 'kysely' | 'knex', Function>} open
 */
export const adaptersOn = open => ({
  drizzle: source => drizzle(open.drizzle(source)),
  kysely: source => kysely(open.kysely(source)),
  knex: source => knex(open.knex(source)),
});
