// The exported adapters.

import {drizzle, knex, kysely} from 'rollcall-client';

/**
 * Returns by name the functions that open an ORM and adapt it. `open.kysely` returns the ORM and its pool.
 *
 * @param {Record<'drizzle' | 'kysely' | 'knex', Function>} open
 */
export const adaptersOn = open => ({
  drizzle: source => drizzle(open.drizzle(source)),
  kysely(source) {
    const {db, pool} = open.kysely(source);
    return kysely(db, {pool});
  },
  knex: source => knex(open.knex(source)),
});
