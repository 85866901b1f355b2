// Runs the cases that both libraries share.
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { runCase, runTieCase } from './run-case.js';

const file = new URL('../../cases.json', import.meta.url);
const { cases, ties, ...defaults } = JSON.parse(readFileSync(file, 'utf8'));

for (const testCase of cases) {
  test(testCase.name, () => runCase(defaults, testCase));
}

for (const testCase of ties) {
  test(testCase.name, () => runTieCase(defaults, testCase));
}
