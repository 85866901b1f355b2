// Stories of declared attributes. The tests that tell them make the declarations.

import assert from 'node:assert/strict';
import {writeFileSync} from 'node:fs';
import {button, copy, get, has, isAccessible, lacks, link, open, openLink, provider, send, shell, titled} from './browser.js';
import {choose, isAt, isDone, openStep, stages, ticks} from './steps.js';

const ACME = '/directories/acme', STEP = 'Send these attributes', BADGE = 'Badge <b>number</b>';
const EXTENSION = 'urn:ietf:params:scim:schemas:extension';
const MANAGER = `${EXTENSION}:enterprise:2.0:User:manager`, CUSTOM = `${EXTENSION}:custom:2.0:User`;

const newUrl = async more => (await send('POST', '/tokens', {name: 'link', role: 'setup', directory: 'acme', ...more})).url;
const row = (page, name) => page.locator('#attributes > ul > li').filter({has: page.getByRole('heading', {name, exact: true})});
const patch = (scim, id, op, path, value) => scim('PATCH', `/Users/${id}`,
  {schemas: ['urn:ietf:params:scim:api:messages:2.0:PatchOp'], Operations: [{op, path, value}]});

async function provision() {
  const scim = await provider('acme'), ids = [];
  for (const [i, displayName] of ['Ann Lee', 'Bo <i>Ross</i>', 'Cy Dunn'].entries())
    ids.push((await scim('POST', '/Users', {userName: `u${i}`, displayName, externalId: `oid-${i}`, emails: [{value: `u${i}@acme.test`}]})).id);
  return {scim, ids};
}

async function instructions(page, name) {
  const fold = row(page, name).locator(':scope > details');
  if (!await fold.evaluate(element => element.open))
    await fold.getByText('How to send it').click();
  return fold;
}

export async function attributesArrive() {
  await send('POST', '/directories', {name: 'acme', display_name: 'Acme Mills', match: 'externalId', live: false, checks_sign_ins: false});
  const page = await openLink(await newUrl({may_map: true}));
  await choose(page, 'Okta');
  await openStep(page, STEP);
  await has(await instructions(page, BADGE), `Enter badge as the display, variable and external name, and ${CUSTOM} as`);
  await openStep(page, 'Choose your provider');
  await choose(page, 'Entra ID');
  await openStep(page, STEP);
  await has(await instructions(page, BADGE), 'Edit attribute list');
  await has(await instructions(page, 'Manager'), 'so use By SCIM ID');
  const path = await copy(page, `the path of ${BADGE}`);
  assert.deepEqual([path, await copy(page, 'the path of Manager')], [`${CUSTOM}:badge`, MANAGER]);

  const {scim, ids: [ann, bo, cy]} = await provision();
  await isDone(page, 'Provision people');
  await has(row(page, BADGE), 'Not received yet');
  await page.reload();
  await isAt(page, 'Go live');   // The optional step is never due.
  await openStep(page, STEP);

  await patch(scim, ann, 'Add', path, '<img src=x>');
  await patch(scim, ann, 'Add', MANAGER, '999');
  await has(row(page, BADGE), 'Received for 1 of 3 people, such as “<img src=x>”.');
  await has(page, 'No manager was found');
  await patch(scim, ann, 'Replace', MANAGER, bo);
  await patch(scim, cy, 'Add', MANAGER, bo);
  await has(page, 'By SCIM ID 2 of 2 found');
  await has(page, 'Ann Lee would report to Bo <i>Ross</i> (u1@acme.test).');
  await lacks(page, 'By external ID');
  await page.getByText('Other ways to find a manager').click();
  await has(page, /By external ID 0 of 2 found\s*In use/);
  assert.ok(!(await ticks(page)).includes(STEP));
  await isAccessible(page, 'attributes-step');

  await button(page, 'Find managers by SCIM ID').click();
  await has(page, 'Ann Lee reports to');
  assert.ok(!(await ticks(page)).includes(STEP));   // Only one of three people has a badge.
  await patch(scim, bo, 'Add', path, 'B-2');
  await isDone(page, STEP);
  const {users} = await get(`${ACME}/profiles`);
  assert.deepEqual(users.map(({id, manager}) => [id, manager?.id]), [[ann, bo], [bo, undefined], [cy, bo]]);
  await page.reload();
  await isDone(page, STEP);

  const plain = await openLink(await newUrl());
  await openStep(plain, STEP);
  await has(plain, 'To see what has arrived, ask');
  await lacks(plain, 'Received for');

  await page.route('**/acme/attributes', route => route.fulfill({json: []}));
  await page.reload();
  await isAt(page, 'Go live');
  assert.ok(!(await stages(page)).includes(STEP));
}

// Employee numbers equal the SCIM IDs, except that two people have each other's. Only the last person reports to one of those two.
// A page has up to 1,000 people. The long names shorten the pages on which managers are found.
export async function manyManagers() {
  await send('POST', '/directories', {name: 'acme', live: false, checks_sign_ins: false, manager_by: 'email'});
  const people = Array.from({length: 1100}, (_, i) => JSON.stringify({
    schemas: ['urn:ietf:params:scim:schemas:core:2.0:User'], id: `${i + 1}`, externalId: `oid-${i}`, userName: `u${i}`, displayName: `Person ${i} ${'Longname '.repeat(20)}`,
    [CUSTOM]: {badge: 'B'}, [`${EXTENSION}:enterprise:2.0:User`]: {employeeNumber: `${[1, 3, 2][i] ?? i + 1}`, manager: {value: i < 1099 ? '1' : '2'}}}));
  writeFileSync(`${process.env.D}/people.ndjson`, `${people.join('\n')}\n`);
  shell('"$ROLLCALL_BIN/rollcallctl" import $D/people.ndjson --directory acme --socket $D/node-1/raft.sock');
  const page = await openLink(await newUrl({may_map: true}));
  await openStep(page, STEP);
  await has(row(page, BADGE), 'Received for 1,100 of 1,100 people');
  await has(page, 'By SCIM ID 1,099 of 1,100 found');
  await has(page, 'By employee number 1,099 of 1,100 found');
  await has(page, 'Who is the manager of Person 1099');
  await lacks(page, 'Find managers by');
  await page.getByText('1,100 people have no manager', {exact: true}).click();
  await button(page, 'Show more').click();
  await has(page.locator('.lacking'), 'Person 29 ');
  await button(page, 'Use this: by employee number').click();
  await isDone(page, STEP);

  await page.route('**/profiles?*by=id&since=*', route => route.fulfill({status: 400}));
  await send('PATCH', ACME, {manager_by: 'id'});
  await has(page, 'The attributes cannot be checked at the moment.');
  assert.ok(!(await ticks(page)).includes(STEP));
}

export async function personHasProfile() {
  await send('POST', '/directories', {name: 'acme', manager_by: 'email'});
  const {scim, ids: [ann, bo]} = await provision();
  await patch(scim, ann, 'add', MANAGER, 'u1@acme.test');
  const page = await open({hash: `directories/acme/users/${ann}`}), profile = page.locator('.profile');
  await has(profile, BADGE);
  await has(profile, 'Not received');
  await patch(scim, ann, 'add', `${CUSTOM}:badge`, 17);
  await has(profile, '17');
  await has(page, 'Custom attributes');
  await isAccessible(page, 'attributes-person');
  await link(profile, 'Bo <i>Ross</i>').click();
  await titled(page, 'Bo <i>Ross</i>');
  await page.goBack();
  await patch(scim, bo, 'replace', 'active', false);
  await has(profile, 'Not found: “u1@acme.test” is not the email of exactly one other active user.');
}
