// Stories of a vendor with several customers: whose page is open, and what could let a stranger in.

import assert from 'node:assert/strict';
import {
  act, add, at, button, dialog, field, get, go, has, isAccessible, isIn, lacks, link, lookUp, open, rows, send, showMoreActions, titled,
} from './browser.js';
import {openAs} from './warnings.js';

const BIRCH = '/directories/birch';

/** @param {string} name @param {string} role @param {string} [creator] is the secret of a link. */
const newToken = (name, role, creator) => send('POST', '/tokens', {name, role, directory: 'birch'}, creator);

/** @param {import('playwright-core').Page} page */
async function opensLinks(page) {
  for (const [hash, directory, tab, text] of [
    ['directories/birch/users?show=disabled', 'Birch Health', 'Users', /^1 found/],
    ['users', 'default', 'Users', 'Dee Park'],
    ['directories/birch/users/2', 'Birch Health', 'Users', 'Reactivate'],
    ['groups', 'default', 'Groups', 'The directory default has no groups yet.'],
    ['directories/birch/history', 'Birch Health', 'History', 'Ann Lee was created'],
    ['history', 'default', 'History', 'Dee Park was created'],
    ['directories/birch/roles', 'Birch Health', 'Roles', 'Custom roles'],
  ]) {
    await page.goto(`${at}/console/#/${hash}`);
    await isIn(page, directory);
    await has(page.locator('#view'), text);
    assert.deepEqual(await page.locator('nav [aria-current]').allTextContents(), ['Directories', tab]);
  }
}

export async function tabs() {
  await add({name: 'Dee Park'});
  await send('POST', '/directories', {name: 'birch', display_name: 'Birch Health', match: 'externalId', provider: 'entra'});
  await send('POST', '/directories', {name: 'cedar', live: false});
  const {token} = await newToken('okta', 'write'), email = 'ann@birch.example';
  await send('POST', `${BIRCH}/scim/v2/Users`, {userName: email, displayName: 'Ann Lee', externalId: '00u1'}, token);
  await send('POST', `${BIRCH}/scim/v2/Users`, {userName: 'bob', displayName: 'Bob Ray', externalId: '00u2', active: false}, token);
  await lookUp('birch', {externalId: 'WRONG', hint: email});

  const page = await open();
  await rows(page).getByRole('row', {name: /^Birch Health birch Okta Needs attention Live .+ 2 1 0 \d/}).waitFor();
  await rows(page).getByRole('row', {name: 'cedar none yet Waiting Rehearsal never connected'}).waitFor();
  await isAccessible(page, 'customers');
  await link(page, 'Birch Health').click();
  await has(page, /Okta · Live · Last request from the provider: \d/);
  await has(page, 'Ann Lee was looked up as “WRONG”');
  await isAccessible(page, 'customer-overview');
  await page.evaluate(() => scrollTo(0, document.body.scrollHeight));
  assert.equal((await page.locator('#directory').boundingBox()).y, 0);
  await go(page, 'Users');
  await has(rows(page), 'deactivated');
  assert.equal(await page.title(), 'Users · birch · Rollcall');

  await opensLinks(page);
  await go(page, 'Directories');
  await link(page, 'All events').click();
  await titled(page, 'History');
  assert.ok(await page.locator('#directory').isHidden());
}

export async function byUserName() {
  const page = await open({hash: 'directories'}), notice = page.getByRole('region', {name: 'People are matched by user name'});
  await button(page, 'Create directory').click();
  await page.getByLabel('Match people by external ID').uncheck();
  await page.getByLabel('Begin with a rehearsal').uncheck();
  await field(page, 'Name').fill('birch');
  await button(page, 'Create the directory').click();
  await has(page, 'cannot be shown again');
  assert.equal((await get(BIRCH)).match, 'userName');
  await send('DELETE', `/tokens/${(await get('/tokens'))[0].id}`);
  await newToken('it', 'setup');
  await page.reload();
  await has(page, '0 users');
  assert.ok(await notice.isHidden());
  const {token} = await newToken('okta', 'write');
  await notice.getByText('How to move to external IDs').click();
  await send('POST', `${BIRCH}/scim/v2/Users`, {userName: 'ann', externalId: '00u1'}, token);
  await has(page.locator('.health'), 'Connected');

  const reader = await openAs('read');
  await has(rows(reader), 'matched by user name');
  await link(reader, 'birch').click();
  await has(reader, 'can inherit the leaver’s account');
  await reader.close();

  await showMoreActions(page);
  await act(page, 'Rehearse', {}, 'Go back');
  await button(page, 'Go live').waitFor();
  await button(page, 'Matching').click();
  await page.getByLabel('Match people by external ID').check();
  await button(page, 'Save').click();
  await notice.waitFor({state: 'hidden'});
  await has(page.locator('.identity'), 'How to move to external IDs');
  await button(page, 'Release external IDs').waitFor();
}

export async function leakedLink() {
  await send('POST', '/directories', {name: 'birch'});
  await newToken('older', 'write');
  const leaked = await send('POST', '/tokens', {name: 'leaked', role: 'setup', directory: 'birch', may_map: true});
  await newToken('spare', 'setup');
  await newToken('okta', 'write', leaked.token);
  await newToken('app', 'read');
  await send('POST', '/tokens', {name: 'elsewhere', role: 'write', directory: 'default'});
  const page = await open({hash: 'tokens'});
  await button(page, 'Revoke link 2, leaked').click();
  await newToken('stranger', 'write', leaked.token);   // The link works until the dialog is confirmed.
  await button(page, 'Revoke the link').click();
  const offer = page.getByRole('dialog', {name: 'The link is revoked'});
  await has(offer, 'stranger');
  assert.deepEqual(await rows(offer).locator('.two div').allTextContents(), ['okta', 'stranger']);
  await has(offer, 'change the source, give roles');
  await isAccessible(page, 'dialog-revoked-link');
  await button(offer, 'Revoke token 7, stranger').click();
  await button(page.getByRole('dialog', {name: 'Revoke token 7'}), 'Revoke the token').click();
  await lacks(offer, 'stranger');
  assert.deepEqual((await get('/tokens')).map(({name}) => name), ['older', 'spare', 'okta', 'app', 'elsewhere']);
  await link(offer, 'See what it did').click();
  await has(page, '“stranger”, was created in birch by leaked');
  await page.close();

  const support = await openAs('support');
  await link(support, 'birch').click();
  await act(support, 'Revoke link 3, spare', {}, 'Revoke the link');
  await has(dialog(support), 'ask an administrator to revoke them');
  await has(dialog(support), 'okta');
  assert.equal(await rows(dialog(support)).getByRole('button').count(), 0);
}
