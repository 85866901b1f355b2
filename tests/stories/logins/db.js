// The pool that the guide's code imports.
import { createRequire } from 'node:module';

const pg = createRequire(new URL('../../console/', import.meta.url))('pg');

export const pool = new pg.Pool();
