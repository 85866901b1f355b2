// Installs the library from a git URL, with the command of its guide.
import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';

const { ROOT, D } = process.env;
const GUIDE = readFileSync(`${ROOT}/docs/guides/express.md`, 'utf8');
const run = command => execSync(command, { encoding: 'utf8' }).trim();

test('pnpm builds the committed library, for `import` and `require`', () => {
    process.chdir(mkdtempSync(`${D}/application-`));
    process.env.PATH = `${ROOT}/tests/frameworks/package/node_modules/.bin:${process.env.PATH}`;
    writeFileSync('package.json', '{}');
    // Without a commit, pnpm takes the newest. documented_test.py names one.
    const documented = GUIDE.match(/pnpm add .*/)[0].replace('COMMIT&', '');
    const add = `${documented.replace('https://HOST/rollcall.git', `file://${ROOT}`)} --store-dir store`;
    assert.throws(() => run(add), ({ stderr }) => {
        const permission = stderr.match(/^ *allowBuilds:\n.*/m);
        assert.ok(permission, stderr);
        writeFileSync('pnpm-workspace.yaml', permission[0]);
        return true;
    });
    run(add);

    for (const [type, load] of [['module', 'await import'], ['commonjs', 'require']]) {
        const program = `
            const { Rollcall, knex } = ${load}('rollcall-client');
            const { FakeServer } = ${load}('rollcall-client/testing');
            new Rollcall({ ...new FakeServer().options, database: knex({}), tickets: true, create() {} })
                .link('unknown').catch(error => console.log(error.name));`;
        assert.equal(run(`node --input-type ${type} -e "${program}"`), 'ApiError');
    }
});
