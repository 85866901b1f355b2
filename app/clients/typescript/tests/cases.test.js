// Runs the cases that both libraries share.
import { deepStrictEqual } from 'node:assert';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { decide } from '../dist/rules/decide.js';
import { runCase } from './run-case.js';

const file = new URL('../../cases.json', import.meta.url);
const { cases, ...defaults } = JSON.parse(readFileSync(file, 'utf8'));

for (const testCase of cases) {
  test(testCase.name, () => runCase(decide, defaults, testCase, deepStrictEqual));
}
