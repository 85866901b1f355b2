// A test runner for Stryker that runs cases.json. Stryker writes all mutants into one copy of the
// sources, and a global variable selects the active one. So one process and one compilation serve all.
import { deepStrictEqual } from 'node:assert';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { compileFunction } from 'node:vm';
import { declareClassPlugin, PluginKind } from '@stryker-mutator/api/plugin';
import { DryRunStatus, MutantRunStatus, TestStatus } from '@stryker-mutator/api/test-runner';
import { runCase, runTieCase } from './run-case.js'; // The script `run` copies it from the library's tests.

const require = createRequire(import.meta.url);
const stryker = (globalThis.__stryker__ ??= {});
const compiled = new Map();

function compile(path) {
    if (!compiled.has(path)) {
        const { outputText } = require('typescript').transpileModule(readFileSync(path, 'utf8'), {
            compilerOptions: { module: 'commonjs', target: 'es2022', esModuleInterop: true },
        });
        compiled.set(path, compileFunction(outputText, ['exports', 'require'], { filename: path }));
    }
    return compiled.get(path);
}

/** Evaluates a module and its imports again, which `import` cannot do, so that a mutated constant takes effect. */
function load(path, modules = new Map()) {
    if (!modules.has(path)) {
        modules.set(path, {});
        compile(path)(modules.get(path), name => {
            if (!name.startsWith('.')) return require(name);
            return load(resolve(dirname(path), name.replace(/\.js$/, '.ts')), modules);
        });
    }
    return modules.get(path);
}

function loadRules() {
    const modules = new Map();
    const { decide } = load(resolve('src/rules/decide.ts'), modules);
    return { decide, ties: load(resolve('src/rules/ties.ts'), modules) };
}

/** Compares like `deepStrictEqual`, but spends no time on describing the difference. */
function quietEqual(actual, expected) {
    if (!isDeepStrictEqual(actual, expected)) throw new Error('The outcome differs.');
}

class CaseRunner {
    file = JSON.parse(readFileSync('cases.json', 'utf8'));
    cases = [...this.file.cases, ...this.file.ties];

    run(rules, testCase, equal) {
        if (testCase.steps) runCase(rules.decide, this.file, testCase, equal);
        else runTieCase(rules.ties, this.file, testCase, equal);
    }

    capabilities() {
        return { reloadEnvironment: true };
    }

    /** Runs all cases without a mutant, and records which mutants each case reaches. */
    async dryRun() {
        const rules = loadRules();
        const tests = this.cases.map((testCase, index) => {
            const test = { id: String(index), name: testCase.name, timeSpentMs: 0 };
            stryker.currentTestId = test.id;
            try {
                this.run(rules, testCase, deepStrictEqual);
                return { ...test, status: TestStatus.Success };
            } catch (error) {
                return { ...test, status: TestStatus.Failed, failureMessage: String(error) };
            }
        });
        return { status: DryRunStatus.Complete, tests, mutantCoverage: stryker.mutantCoverage };
    }

    /** Runs the cases that reach a mutant until one fails. An endless loop throws at `hitLimit`. */
    async mutantRun({ activeMutant, hitLimit, testFilter = Object.keys(this.cases) }) {
        Object.assign(stryker, { activeMutant: activeMutant.id, hitCount: 0, hitLimit });
        let nrOfTests = 0;
        try {
            const rules = loadRules();
            for (const id of testFilter) {
                nrOfTests++;
                this.run(rules, this.cases[id], quietEqual);
            }
            return { status: MutantRunStatus.Survived, nrOfTests };
        } catch (error) {
            return { status: MutantRunStatus.Killed, nrOfTests, killedBy: [], failureMessage: String(error) };
        }
    }
}

export const strykerPlugins = [declareClassPlugin(PluginKind.TestRunner, 'cases', CaseRunner)];
