// Runs the cases that both libraries share.
import { deepStrictEqual } from 'node:assert';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { decide } from '../dist/rules/decide.js';
import * as tieRules from '../dist/rules/ties.js';
import { runCase, runTieCase } from './run-case.js';

const file = new URL('../../cases.json', import.meta.url);
const { cases, ties, ...defaults } = JSON.parse(readFileSync(file, 'utf8'));

for (const testCase of cases) {
  test(testCase.name, () => runCase(decide, defaults, testCase, deepStrictEqual));
}

for (const testCase of ties) {
  test(testCase.name, () => runTieCase(tieRules, defaults, testCase, deepStrictEqual));
}
