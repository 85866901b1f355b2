// Stories of verified domains. tests/e2e/api/console_domains_test.py runs the main ones beside a DNS server.

import assert from 'node:assert/strict';
import {readFileSync, readSync, writeSync} from 'node:fs';
import {
  button, copy, dialog, field, get, go, has, isAccessible, lacks, open, openLink, provider, send,
} from './browser.js';
import {askToGoLive, isAt, isDone, openStep, stages, ticks} from './steps.js';

const ACME = '/directories/acme', STEP = 'Verify your domains';
const rehearse = () => send('POST', '/directories',
  {name: 'acme', display_name: 'Acme Mills', match: 'externalId', live: false, checks_sign_ins: false});
const newUrl = async more => (await send('POST', '/tokens', {name: 'link', role: 'setup', directory: 'acme', ...more})).url;
const withDomains = url => url.replace('#', '?domains#');
const item = (page, name) => page.locator('.domains li').filter({has: page.getByRole('heading', {name: new RegExp(`^${name} `)})});
const verified = async () => (await get(`${ACME}/domains`)).filter(domain => domain.verified).map(({name}) => name);

function publish(name, ...records) {
  writeSync(1, `${JSON.stringify([name, ...records])}\n`);
  assert.equal(readSync(0, Buffer.alloc(1)), 1);
}

async function provision(emails) {
  const scim = await provider('acme');
  for (const [i, value] of emails.entries())
    await scim('POST', '/Users', {userName: `u${i}`, displayName: `Person ${i}`, externalId: `00u-${i}`, emails: value ? [{value}] : []});
}

async function verifyAsStaff(directory, name) {
  await send('POST', `/directories/${directory}/domains`, {name});
  await send('PATCH', `/directories/${directory}/domains/${name}`, {verified: true});
}

async function giveToBirch(name) {
  await send('POST', '/directories', {name: 'birch'});
  await verifyAsStaff('birch', name);
}

async function add(page, typed) {
  await field(page, 'Domain').fill(typed);
  await button(page, 'Add domain').click();
}

async function check(page, name, outcome) {
  await button(page, `Check ${name}`).click();
  await has(item(page, name), outcome);
}

async function remove(page, name) {
  await button(page, `Delete ${name}`).click();
  await button(dialog(page), 'Delete the domain').click();
  await item(page, name).waitFor({state: 'detached'});
}

async function hasStep(page) {
  await page.reload();
  await openStep(page, 'Go live');
  return (await stages(page)).includes(STEP);
}

async function typeNames(page) {
  for (const [typed, name] of [[' @Acme.TEST ', 'acme.test'], ['Ann Lee <ann@EU.acme.test>', 'eu.acme.test'], ['dot.test.', 'dot.test'], ['acme.co.uk', 'acme.co.uk'],
    ['https://www.acme.test:8443/@ann?a=b', 'www.acme.test'], ['zoë@Bücher.test', 'xn--bcher-kva.test']]) {
    await add(page, typed);
    await has(item(page, name), 'Not checked yet');
  }
  await has(page, 'You probably want acme.test');
  for (const [typed, error] of [['', 'not a domain'], ['acme', 'not a domain'], ['192.0.2.1', 'not a domain'], ['a..test', 'not a domain'],
    ['*.acme.test', 'wildcard'], ['co.uk', 'only the ending of a domain'], ['a@a.test,b@b.test', 'one domain at a time'], [`${'a.'.repeat(99)}test`, 'at most 200'],
    ['ann@ACME.test', 'acme.test is already in the list']]) {
    await add(page, typed);
    await has(page.locator('.domains').getByRole('alert'), error);
  }
  for (const {name} of await get(`${ACME}/domains`))
    await remove(page, name);
}

export async function customerDomains() {
  await rehearse();
  await giveToBirch('birch.test');
  await provision(['a@birch.test', 'b@Acme.test', 'c@acme.test', 'd@gmail.com', 'e@yahoo.co.uk', 'f@acme.onmicrosoft.com', '']);
  const url = await newUrl({may_map: true, contact: 'help@vendor.test'}), page = await openLink(url);
  assert.ok(!await hasStep(page));
  await page.goto(withDomains(url));
  assert.ok(await hasStep(page));
  await openStep(page, STEP);
  await typeNames(page);

  await has(page, 'Add acme.test');
  assert.deepEqual(await page.locator('.domains > .actions button').allTextContents(), ['Add acme.test', 'Add birch.test']);
  await button(page, 'Add acme.test').click();
  await has(page, 'If yours does, enter only _rollcall-challenge.');
  const name = await copy(page, 'the record name for acme.test'), value = await copy(page, 'the record value for acme.test');
  publish(`${name}.acme.test`, `TXT "${value}"`);
  await check(page, 'acme.test', 'not in its name twice');
  await has(page, 'You can leave this page');
  publish(name, `TXT "${value.slice(1)}"`);
  await check(page, 'acme.test', 'it has another value');
  publish(name, `CNAME ${name}.acme.test.`);
  await check(page, 'acme.test', 'an alias (CNAME)');
  await add(page, 'a.broken.test');
  await check(page, 'a.broken.test', 'The DNS lookup failed');
  await button(page, 'Add birch.test').click();
  publish(await copy(page, 'the record name for birch.test'), `TXT "${await copy(page, 'the record value for birch.test')}"`);
  await check(page, 'birch.test', /already verified this domain.*contact help@vendor.test/);
  await lacks(item(page, 'birch.test'), 'leave this page');
  assert.ok(!(await ticks(page)).includes(STEP));

  await page.goto(url);   // A claim is enough for the step.
  await isAt(page, STEP);
  publish(name, `TXT "${value}"`);
  await check(page, 'acme.test', 'no longer needed');
  await isDone(page, STEP);
  await has(page.locator('h3:focus'), 'acme.test');
  assert.deepEqual(await verified(), ['acme.test']);
  await isAccessible(page, 'domains-outcomes');
}

export async function missingLogins() {
  await rehearse();
  await provision(['a@eu.acme.test', ...Array.from({length: 7}, (_, i) => `p${i}@ACME.test`)]);
  const plain = await openLink(withDomains(await newUrl()));
  await openStep(plain, 'Go live');
  await has(plain, /get no new login. Ask .* for the names/);
  const page = await openLink(withDomains(await newUrl({may_map: true})));
  await askToGoLive(page);
  for (const text of ['No domain is verified', '8 people get no login', 'a@eu.acme.test', 'and 3 more'])
    await has(dialog(page), text);
  const [file] = await Promise.all([page.waitForEvent('download'), button(dialog(page), 'Download these people').click()]);
  assert.equal(readFileSync(await file.path(), 'utf8').match(/@/g).length, 8);
  await button(dialog(page), 'Go live').click();
  await openStep(plain, 'People and roles');
  for (const each of [page, plain])
    await has(each.locator('#verdict'), `“${STEP}” is still open`);
  await plain.close();

  await verifyAsStaff('acme', 'acme.test');
  await has(page.locator('#verdict'), 'But some people’s emails are in no verified domain');
  await has(page.locator('#no-login'), '1 person gets no login');
  await button(page, 'Person 0').click();
  await has(page.locator('#person'), 'no new login is created');
  await verifyAsStaff('acme', 'eu.acme.test');
  await has(page.locator('#verdict.good'), 'You are done');
  await lacks(page, /no (new )?login/);
}

export async function internationalDomain() {
  await rehearse();
  await provision(['ann@bücher.test', 'bob@Bücher.TEST', 'cy@xn--bcher-kva.test', 'di@\u212Aacme.test']);
  await verifyAsStaff('acme', 'xn--acme-ue8a.test');
  const page = await openLink(withDomains(await newUrl({may_map: true})));
  await openStep(page, STEP);
  await button(page, 'Add xn--bcher-kva.test').click();
  await has(item(page, 'xn--bcher-kva.test'), '_rollcall-challenge.xn--bcher-kva.test');
  await send('PATCH', `${ACME}/domains/xn--bcher-kva.test`, {verified: true});
  await askToGoLive(page);
  await has(dialog(page), '1 person gets no login');
  await has(dialog(page), 'Person 3');
}

async function buttonsFor(role, directory) {
  const {token} = await send('POST', '/tokens', {name: role, role, directory}), page = await open({hash: 'directories/acme'});
  await has(page.locator('#domains'), 'acme.test');   // Showing a page closes every dialog.
  await button(page, 'Sign in').click();
  await dialog(page).getByRole('textbox', {name: 'Token'}).fill(token);
  await button(dialog(page), 'Sign in').click();
  await has(page, `Signed in as ${role} (${role}`);
  await go(page, 'Users');
  await go(page, 'Overview');
  await has(page.locator('#domains'), 'acme.test');
  const texts = await page.locator('.domains button').allTextContents();
  await page.close();
  return [...new Set(texts)].sort();
}

async function linkWithDomains(page, opener, closer) {
  await page.getByRole('button', {name: opener}).click();
  await dialog(page).getByLabel('verify its domains').check();
  await button(page, closer).click();
  assert.match(await copy(page, 'the link'), /\/setup\/\?domains#rcd_/);
  await button(page, 'Done').click();
}

export async function staffDomains() {
  await rehearse();
  await giveToBirch('birch.test');
  await send('POST', '/directories/birch/domains', {name: 'acme.test'});   // A mere claim makes no holder.
  const page = await open({hash: 'directories/acme'});
  await page.getByRole('heading', {name: 'Domains'}).click();
  for (const [name, warning] of [['birch.test', 'already verified for birch'], ['gmail.com', 'gmail.com is a free mail service']]) {
    await add(page, name);
    await button(page, `Verify ${name}`).click();
    await has(dialog(page), warning);
    await button(page, 'Verify the domain').click();
    await has(dialog(page), 'Tick the box');
    await dialog(page).getByRole('checkbox').check();
    if (name === 'birch.test')
      await isAccessible(page, 'dialog-domains-verify');
    await button(page, 'Verify the domain').click();
    await has(item(page, name), 'can get a login');
  }
  await remove(page, 'gmail.com');
  await add(page, 'acme.test');
  publish('_rollcall-challenge.acme.test');   // Another story may have left a record.
  await check(page, 'acme.test', 'The record was not found');
  await isAccessible(page, 'domains-console');
  assert.deepEqual(await buttonsFor('support'), ['Add domain', 'Check', 'Copy', 'Delete']);
  assert.deepEqual(await buttonsFor('write', 'acme'), ['Copy']);

  await page.route('**/holders', route => route.fulfill({status: 500}), {times: 1});
  await button(page, 'Verify acme.test').click();
  await has(page, 'It is not known who else has verified this domain');
  await button(page, 'Verify acme.test').click();
  await has(dialog(page), 'No other directory has verified it');
  await button(page, 'Verify the domain').click();
  await button(page, 'Unverify birch.test').click();
  await button(page, 'Unverify the domain').click();
  await has(item(page, 'birch.test'), 'not verified');
  assert.deepEqual(await verified(), ['acme.test']);

  await linkWithDomains(page, 'Create set-up link', 'Create the link');
  await linkWithDomains(page, 'Rotate link', 'Create the new link');
  await go(page, 'Audit');
  for (const text of ['The domain gmail.com was deleted in acme', 'It is verified.', 'It is no longer verified.',
    'It had been verified.', 'DNS lookup changed from unchecked to missing'])
    await has(page, text);
}
