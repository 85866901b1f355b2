// tarball_test.js compiles this as CommonJS and as an ES module, and runs both.
import { Rollcall, drizzle, knex, kysely, type Database } from 'rollcall-client';
import { FakeServer } from 'rollcall-client/testing';

// The adapters compile and load although their packages are not installed.
export const adapters = [drizzle.name, knex.name, kysely.name];

const fake = new FakeServer();
const database = {} as Database<unknown>;
const rollcall = new Rollcall({ ...fake.options, database, tickets: true, create: () => 1 });

// @ts-expect-error A customer's name is a string, unless the types are missing.
rollcall.link(7).catch((error: Error) => console.log(error.name));
