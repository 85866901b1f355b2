// Installs the tarball of `make clients` outside the checkout, and loads it as applications do.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';

const { ROOT, D } = process.env;
const HERE = `${ROOT}/tests/frameworks/package`;
const TOOLS = `${ROOT}/deploy/examples/app/node_modules`;

function run(program, ...parameters) {
    const { status, stdout, stderr } = spawnSync(program, parameters, { encoding: 'utf8' });
    assert.equal(status, 0, stdout + stderr);
    return stdout.trim();
}

function compile(tools, options, ...files) {
    for (const file of files) copyFileSync(`${HERE}/consumer.ts`, file);
    run(`${tools}/.bin/tsc`, '--strict', '--target', 'es2022', '--lib', 'es2022', '--skipLibCheck',
        '--typeRoots', `${TOOLS}/@types`, '--types', 'node', ...options.split(' '), ...files);
}

process.chdir(mkdtempSync(`${D}/application-`));
writeFileSync('package.json', '{}');
const tarball = readdirSync(`${ROOT}/build/clients`).find(name => name.endsWith('.tgz'));
run('npm', 'install', '--offline', '--ignore-scripts', '--no-audit', '--cache', 'cache', `${ROOT}/build/clients/${tarball}`);

test('Jest needs no configuration', () => {
    copyFileSync(`${ROOT}/app/clients/typescript/tests/fake.test.cjs`, 'application.test.js');
    const output = run(`${HERE}/node_modules/.bin/jest`, '--json', '--cacheDirectory', 'cache', '--testTimeout', '60000');
    assert.ok(JSON.parse(output).numPassedTests > 0);
});

test('CommonJS and an ES module have types under node16, and run', () => {
    compile(TOOLS, '--module node16', 'consumer.cts', 'consumer.mts');
    assert.equal(run('node', 'consumer.cjs'), 'ApiError');
    assert.equal(run('node', 'consumer.mjs'), 'ApiError');
});

test('the types are found by a compiler that ignores `exports`', () => {
    // TypeScript 7 cannot ignore them, so this is the linters' TypeScript 6.
    compile(`${ROOT}/tests/node_modules`, '--module commonjs --moduleResolution node10 --ignoreDeprecations 6.0', 'consumer.ts');
    assert.equal(run('node', 'consumer.js'), 'ApiError');
});

test("Prisma's models are included", () => {
    const path = run('node', '-p', "require.resolve('rollcall-client/rollcall.prisma')");
    assert.match(readFileSync(path, 'utf8'), /^model /m);
});
