// Writes the files of review.js with the console's own functions, but without a browser.

import {cpSync, writeFileSync} from 'node:fs';
import {at, get} from './stack.js';

// Node takes the console's files as modules only beside a package.json that says so.
const copy = `${process.env.D}/modules`;
cpSync(new URL('../../app/console', import.meta.url), copy, {recursive: true});
writeFileSync(`${copy}/package.json`, '{"type":"module"}');
globalThis.location = new URL(`${at}/console/`);
globalThis.addEventListener = () => {};
const {COLUMNS, rowsOf} = await import(`${copy}/directory/roles/review.js`);
const {csvOf} = await import(`${copy}/parts/spreadsheet.js`);

const info = await get('/directories/acme');
const {users} = await get('/directories/acme/access-list');
const rows = [COLUMNS, ...users.flatMap(access => rowsOf(access, new Map(), info))];
writeFileSync(`${process.env.D}/commas.csv`, csvOf(rows, ',').join(''));
writeFileSync(`${process.env.D}/semicolons.csv`, csvOf(rows, ';').join(''));
