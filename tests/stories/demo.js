// Follows the steps that deploy/demo prints, in Chromium, and ends it with Ctrl-C.
//
//     node tests/stories/demo.js PORT [FOLDER_FOR_SCREENSHOTS]
//
// For the trial container, DEMO_COMMAND replaces deploy/demo, and DEMO_TERMINAL is the shell for the printed commands.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { stripVTControlCharacters } from 'node:util';

const { chromium } = createRequire(import.meta.url)('playwright-core');
const [port, screenshots] = process.argv.slice(2);
const shell = command => execFileSync('bash', ['-c', command], { encoding: 'utf8' }).trim();

const browser = await chromium.launch({ executablePath: shell('command -v chromium-headless-shell || command -v chromium') });
const [program, ...options] = process.env.DEMO_COMMAND?.split(' ') ??
    [fileURLToPath(new URL('../../deploy/demo', import.meta.url)), port];
const demo = spawn(program, options, { detached: true, stdio: ['ignore', 'pipe', 'inherit'] });
const ended = once(demo, 'exit');
let printed = '';

/** Returns the demo's steps as a terminal shows them. */
function readSteps() {
    let output = '';
    return new Promise((resolve, reject) => {
        demo.stdout.on('data', chunk => {
            output += chunk;
            if (!output.includes('Ctrl-C stops the demo')) return;
            resolve(stripVTControlCharacters(output));
        });
        demo.stdout.on('end', () => reject(new Error(`the demo has ended:\n${output}`)));
    });
}

async function newPage() {
    const page = await browser.newPage({ viewport: { width: 400, height: 560 } });
    page.setDefaultTimeout(90_000);
    return page;
}

async function sees(page, name) {
    await page.getByRole('heading', { name }).waitFor();
    if (screenshots) await page.screenshot({ path: `${screenshots}/${name}.png`, fullPage: true });
}

/** Without an account and roles, the sign-in must be refused. */
async function signIn(page, name, ...accountAndRoles) {
    await page.goto(printed.match(/http\S+login\S+/)[0]);
    await sees(page, 'Who are you');
    await page.getByRole('button', { name }).click();
    await sees(page, accountAndRoles.length ? `Signed in as ${name}` : 'Access denied');
    assert.deepEqual(await page.locator('#account, #roles').allTextContents(), accountAndRoles);
}

async function aSignInMayBeginAtLocalhost(page) {
    await page.goto(printed.match(/http\S+login\S+/)[0].replace('127.0.0.1', 'localhost'));
    await page.getByRole('button', { name: 'Max Berg' }).click();
    await sees(page, 'Signed in as Max Berg');
}

/** Runs commands with the function `okta` that the demo has printed. */
function run(...commands) {
    const input = ['set -e', printed.match(/.*okta\(\).*/)[0], ...commands].join('\n');
    execFileSync('bash', ['-c', process.env.DEMO_TERMINAL ?? 'bash'], { input });
}

function row(page, name) {
    return page.getByRole('row', { name });
}

async function openMembers(page) {
    await page.getByRole('link', { name: 'Members and teams' }).click();
    await page.waitForURL('**/members');
}

async function invite(page, name, email) {
    await page.getByLabel('Name').fill(name);
    await page.getByLabel('Email').fill(email);
    await page.getByRole('button', { name: 'Invite' }).click();
}

/** Sends a form that the page does not offer, and returns the status. */
async function post(page, path, form) {
    const response = await page.request.post(new URL(path, page.url()).href, { form });
    return response.status();
}

async function assignedPeopleAppearInTheirTeams(ann, assignments) {
    await ann.getByLabel('Name').fill('Half typed');
    run(...assignments);
    await row(ann, 'Dee Park dee@acme.example member Never signed in').waitFor();
    await row(ann, 'Sales Cy Fox, Dee Park').waitFor();
    await row(ann, 'Support Dee Park').waitFor();
    assert.equal(await ann.getByLabel('Name').inputValue(), 'Half typed');
    await sees(ann, 'Members and teams');
    run('okta groups cy Support', 'okta unassign-group Sales');
    await row(ann, 'Support Cy Fox, Dee Park').waitFor();
    await row(ann, 'Sales').waitFor({ state: 'detached' });
}

async function wrongRequestsAreRefused(ann, bob) {
    assert.equal(await bob.getByRole('button').count(), 0);
    assert.equal(await post(bob, '/members', { name: 'Pal', email: 'pal@acme.example' }), 403);
    assert.equal(await post(bob, '/members/4/remove', { email: 'cy@acme.example' }), 403);
    assert.equal(await post(ann, '/members', { name: 'Pal', email: 'pal' }), 400);
    assert.equal(await post(ann, '/members/1/remove', { email: 'ann@acme.example' }), 400);
    assert.equal(await post(ann, '/members/4/remove', { email: 'former@acme.example' }), 400);
    await invite(ann, 'Cy again', 'CY@acme.example');
    await ann.getByText('is already a member').waitFor();
}

async function aRemovedMemberReturnsOnlyByInvitation(ann, bob) {
    await ann.getByRole('button', { name: 'Remove Bob Varga' }).click();
    await row(ann, 'Bob Varga').waitFor({ state: 'detached' });
    await sees(bob, 'Your session has ended');
    await signIn(bob, 'Bob Varga');
    await invite(ann, 'Bob', 'bob@acme.example');
    await row(ann, 'bob@acme.example').waitFor();
    await signIn(bob, 'Bob Varga', '6', 'member');
}

async function anInvitedPersonGetsThatAccountWhenAssigned(ann, eve) {
    const name = '<b>Eve &amp; "Co"';
    await invite(ann, 'Eve', 'eve@acme.example');
    await row(ann, 'Eve eve@acme.example member Invited').waitFor();
    run(`okta join eve eve@acme.example --name '${name}' --groups '<i>Team'`);
    await row(ann, `${name} eve@acme.example member Never signed in`).waitFor();
    await row(ann, `<i>Team ${name}`).waitFor();
    await signIn(eve, name, '7', 'member');
}

try {
    printed = await readSteps();
    const [assignCy, assignDee, deactivate, hire] = printed.match(/^ {4}okta .*/gm);
    const ann = await newPage();
    const colleague = await newPage();

    await aSignInMayBeginAtLocalhost(colleague);
    await signIn(ann, 'Ann Lee', '1', 'admin');
    await openMembers(ann);
    await row(ann, 'Bob Varga bob@acme.example member Never signed in').waitFor();
    await assignedPeopleAppearInTheirTeams(ann, [assignCy, assignDee]);
    await signIn(colleague, 'Bob Varga', '2', 'member');
    await openMembers(colleague);
    await wrongRequestsAreRefused(ann, colleague);
    await aRemovedMemberReturnsOnlyByInvitation(ann, colleague);
    await anInvitedPersonGetsThatAccountWhenAssigned(ann, colleague);

    run(deactivate, 'okta leave eve');
    await sees(ann, 'Your session has ended');
    await sees(colleague, 'Your session has ended');
    await signIn(ann, 'Ann Lee');
    await signIn(colleague, 'Max Berg', '3', 'admin');
    run(hire);
    await signIn(ann, 'Ann Novak', '8', 'member');
    await ann.getByRole('button', { name: 'Sign out' }).click();
    await sees(ann, 'Sign in');
} finally {
    await browser.close();
    if (demo.exitCode === null) process.kill(-demo.pid, 'SIGINT');
    await ended;
}
assert(!existsSync(printed.match(/--state (\S+)\//)[1]), 'the data is left');
for (const offset of [0, 50, 51]) await assert.rejects(fetch(`http://127.0.0.1:${Number(port) + offset}/`));
