// Runs the cases of stalls.mjs on `postgres(pool)`, for transactions_test.py.
import { createRequire } from 'node:module';
import { stallCases } from './stalls.mjs';

const pg = createRequire(import.meta.url)('pg');
const { Rollcall, postgres } = await import(process.argv[2]);
const { FakeServer } = await import(process.argv[2].replace(/index.js$/, 'testing/index.js'));

stallCases({ pg, Rollcall, FakeServer }, 'plain', settings => postgres(new pg.Pool(settings)));
