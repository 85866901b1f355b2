// Stories of the application's report.

import assert from 'node:assert/strict';
import {once} from 'node:events';
import {button, get, has, isAccessible, lacks, link, openLink, provider, replace, rows, send} from './browser.js';
import {isForCustomers, speaksToCustomers} from './connection.js';
import {openAs} from './warnings.js';

const ACME = '/directories/acme';
const SENTENCES = {
  none: 'The application has not reported whether people who left have lost their access. Check that there.',
  disconnected: 'On TIME, the application stopped following your provider. People who leave may keep their access.',
  remaining: 'On TIME, 1 person who had left still had access. If this lasts, tell support.',
  unconfirmed: 'The application has not yet confirmed the latest removals.( They have waited since TIME.)? If that takes over ten minutes, tell support.',
  unmanaged: 'On TIME, the application had applied the removals that it could match. ' +
    'It has 1 member whom your provider does not manage, such as owners, contractors or people whose email is not verified. ' +
    'They keep their access when they leave. Review them there.',
  overdue: 'The application has not yet confirmed the latest removals. They have waited since TIME. If that takes over ten minutes, tell support.',
  confirmed: 'On TIME, the application had applied all removals so far.',
};

async function newCustomer(name = 'acme', settings = {}) {
  await send('POST', '/directories', {name, match: 'externalId', checks_sign_ins: false, ...settings});
  const scim = await provider(name);
  for (const person of ['ann', 'bob', 'cy'])
    await scim('POST', '/Users', {userName: `${person}@${name}.example`, externalId: `00u-${person}`});
  return scim;
}

async function report(fields, directory = 'acme') {
  const path = `/directories/${directory}/report`, {newest} = await get(path);
  await send('PUT', path, {connected: true, sequence: newest, remaining: 0, unmanaged: 0, ...fields});
}

const newLink = async (may_map = true) =>
  openLink((await send('POST', '/tokens', {name: 'link', role: 'setup', directory: 'acme', may_map})).url);

async function letMinutesPass(minutes) {
  console.log(`${minutes}`);
  await once(process.stdin, 'data');
  process.stdin.unref();
}

async function says(page, state) {
  const sentence = SENTENCES[state].replace('TIME', String.raw`\d+ \w+ \d{4}, \d\d:\d\d`);
  await has(page.locator('#report'), new RegExp(`^${sentence}$`));
  if (state === 'unmanaged')
    return has(page.locator('#people:has(#report.marked) #verdict:not(.good)'), 'But your provider cannot remove some members');
  if (['none', 'confirmed'].includes(state))
    return has(page.locator('#verdict.good'), 'You are done');
  await lacks(page, 'has not yet read');
  assert.doesNotMatch(await page.locator('main').innerText(), /You are done/);
}

async function shows(page, state) {
  await says(page, state);
  await speaksToCustomers(page);
}

// The list of leavers has its own requests, so it can be newer than the report.
async function confirmsNoLaterLeaver(page, scim) {
  const json = await get(`${ACME}/report`);
  await page.route('**/report', route => route.fulfill({json}));
  await scim('DELETE', '/Users/3');
  await has(page, 'cy@acme.example was deleted');
  assert.match(await page.locator('#report').textContent(), /has not yet confirmed/);
  await page.unroute('**/report');
}

export async function reportSentences() {
  const scim = await newCustomer('acme', {live: false}), page = await newLink();
  await button(page, 'Check people').click();
  assert.doesNotMatch(await page.locator('main').innerText(), /has not reported/);
  await send('PATCH', ACME, {live: true});
  await shows(page, 'none');
  await report({unmanaged: 1});
  await shows(page, 'unmanaged');
  await scim('PATCH', '/Users/2', replace('active', false));
  await shows(page, 'unconfirmed');
  await report({remaining: 1, unmanaged: 1});
  await shows(page, 'remaining');
  await report();
  await shows(page, 'confirmed');
  await confirmsNoLaterLeaver(page, scim);

  await report({connected: false});
  await has(page.locator('#headline'), /^Switched off in the application$/);
  await shows(page, 'disconnected');
  await send('PATCH', ACME, {frozen: true});
  await has(page.locator('#headline'), 'Paused for maintenance');
  await send('PATCH', ACME, {frozen: false});

  // Without users, the page has no overview.
  for (const id of [1, 2])
    await scim('DELETE', `/Users/${id}`);
  await report({remaining: 2});
  await has(page, '2 people who had left still had access');
  await speaksToCustomers(page);
}

export async function staffReport() {
  for (const [name, fields] of Object.entries({acme: {remaining: 1, unmanaged: 2}, birch: {connected: false}, cedar: {}})) {
    await newCustomer(name);
    await report(fields, name);
  }
  const reader = await openAs('read');
  await link(reader, 'acme').click();
  await has(reader.locator('#report'), '1 leaver');
  assert.equal(await button(reader, 'Dismiss report').count(), 0);
  await reader.close();

  const page = await openAs('support'), card = page.locator('#report');
  await has(rows(page), /acme.*removals under way.*birch.*switched off in the application.*cedar/);
  assert.deepEqual(await rows(page).locator('.state small').allTextContents(), ['removals under way', 'switched off in the application']);
  await link(page, 'acme').click();
  await has(card, /unconfirmed since.*1 leaver.*2 members/);
  await isAccessible(page, 'staff-unconfirmed');
  await report();
  await has(card, 'has confirmed the removals');
  await report({connected: false});
  await has(page.locator('.health'), 'Switched off in the application');

  assert.deepEqual((await get(ACME)).warnings, []);
  await button(card, 'Dismiss report').click();
  await isAccessible(page, 'staff-dialog');
  await button(page, 'Dismiss the report').click();
  await has(card, 'No report has arrived');
  assert.equal((await get(`${ACME}/report`)).connected, null);
}

export async function unconfirmedRemovals() {
  const scim = await newCustomer();
  await report();
  await scim('PATCH', '/Users/2', replace('active', false));
  await letMinutesPass(61);

  const page = await newLink(false), staff = await openAs('support');
  await has(rows(staff), 'removals not confirmed');
  assert.deepEqual(await rows(staff).locator('.state small').allTextContents(), ['removals not confirmed']);
  await link(staff, 'acme').click();
  for (const it of [page, staff]) {
    await has(it.locator('.health'), /^Connected, but removals are not confirmed$/);
    await has(it, 'For over an hour, the application has not confirmed that people who left have lost their access.');
  }
  await says(page, 'overdue');
  await isForCustomers(page, 'report-warning');
  await button(staff, 'Dismiss').click();
  await button(staff, 'Dismiss the notice').click();
  await says(page, 'none');
}
