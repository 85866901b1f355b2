// The exported adapters, and those that applications have copied from the manual of 0.9.0.

import {drizzle, knex, kysely} from 'rollcall-client';
import {database as copiedDrizzle} from '../../../build/authjs/dist/drizzle.js';
import {database as copiedKnex} from '../../../build/authjs/dist/knex.js';
import {database as copiedKysely} from '../../../build/authjs/dist/kysely.js';

/**
 * Returns by name the functions that open an ORM and adapt it.
 *
 * @param {Record<'drizzle' | 'kysely' | 'knex', Function>} open
 */
export const adaptersOn = open => ({
  drizzle: source => drizzle(open.drizzle(source)),
  kysely: source => kysely(open.kysely(source)),
  knex: source => knex(open.knex(source)),
  drizzle090: source => copiedDrizzle(open.drizzle(source)),
  kysely090: source => copiedKysely(open.kysely(source)),
  knex090: source => copiedKnex(open.knex(source)),
});
