// The pool that the guide's code imports.
import { createRequire } from 'node:module';

const pg = createRequire(import.meta.url)('pg');

export const pool = new pg.Pool();
