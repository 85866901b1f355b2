// Stories of roles and seats.

import assert from 'node:assert/strict';
import {setTimeout} from 'node:timers/promises';
import {
  act, button, copy, dialog, get, go, goInto, has, isAccessible, lacks, link, open, openLink, provider, replace, rows, send, titled,
} from './browser.js';
import {isForCustomers, speaksToCustomers} from './connection.js';
import {openStep, stages} from './steps.js';
import {listen} from './webhooks.js';

const box = (page, name) => dialog(page).getByRole('checkbox', {name});
const groups = (page, name) => page.getByRole('list', {name}).getByRole('listitem');
const newLink = async more => openLink((await send('POST', '/tokens', {name: 'link', role: 'setup', directory: 'acme', ...more})).url);

async function acme() {
  await send('POST', '/directories', {name: 'acme', display_name: 'Acme Mills'});
  return provider('acme');
}

async function save(page) {
  await button(page, 'Save').click();
  await dialog(page).waitFor({state: 'detached'});
}

export async function roles() {
  const scim = await acme(), receiver = await listen(), support = await open({hash: 'roles'});
  async function hears(...expected) {
    for (const end = Date.now() + 90000; receiver.accepted.length < expected.length && Date.now() < end;)
      await setTimeout(50);
    assert.deepEqual(receiver.accepted.splice(0).map(({data}) => `${data.user.userName}: ${data.roles}`).sort(), expected);
  }
  await send('POST', '/webhooks', {url: receiver.url, types: ['user.roles_changed']});
  for (const [userName, displayName] of [['ann', 'Ann Lee'], ['bob', 'Bob Ray'], ['cy', 'Cy Fox']])
    await scim('POST', '/Users', {userName, displayName});
  for (const [displayName, ...members] of [['Platform', '1'], ['Engineering', 'g1', '2'], ['R&D <b>+</b> 100%']])
    await scim('POST', '/Groups', {displayName, members: members.map(value => ({value}))});

  await has(support, 'There are no roles yet');
  await act(support, 'Create role', {Name: 'admin', 'Display name': 'Admin'}, 'Create the role');
  await act(support, 'Edit admin', {Description: 'Manages billing, settings and <all> projects.'}, 'Save');
  await act(support, 'Create role', {Name: 'member', 'Display name': 'Member', Description: 'Reads and writes notes.'}, 'Create the role');
  await act(support, 'Create role', {Name: 'notes:read'}, 'Create the role');
  await has(support, '3 roles');
  await isAccessible(support, 'roles');
  await go(support, 'Directories');
  await link(support, 'Acme Mills').click();
  await button(support, 'Create set-up link').click();
  await box(support, 'give them roles').check();
  await button(support, 'Create the link').click();
  await button(support, 'Done').click();
  await support.getByRole('button', {name: /^Rotate link \d+, setup-link/}).click();
  await button(support, 'Create the new link').click();
  const page = await openLink(await copy(support, 'the link'));
  await button(support, 'Done').click();

  await button(page, 'Change roles').click();
  await has(groups(page, 'Groups without roles'), '1 member, and everybody in 1 subgroup');
  await button(page, 'Choose roles of Engineering').click();
  await box(page, 'Manages billing, settings and <all> projects.').check();
  await has(dialog(page), 'Everybody outside it will have no role');
  await send('PATCH', '/directories/acme', {frozen: true});
  await button(page, 'Save').click();
  await has(dialog(page), 'Changes are paused for maintenance');
  await send('PATCH', '/directories/acme', {frozen: false});
  await save(page);
  await hears('ann: admin', 'bob: admin', 'cy: ');
  await button(page, 'Change roles of Engineering').and(page.locator(':focus')).waitFor();

  await go(support, 'Roles');
  await button(support, 'Default role').click();
  await support.getByRole('radio', {name: 'Member'}).check();
  await save(support);
  await hears('cy: member');
  await has(page, /Everybody else has the role “.Member.”/);
  await speaksToCustomers(page);
  await isAccessible(support, 'mappings');
  await go(support, 'Shared roles');
  await act(support, 'Delete notes:read', {}, 'Delete the role');
  await has(support, '2 roles');
  await act(support, 'Delete admin', {}, 'Delete the role');
  await has(dialog(support), 'Not done');
  await button(support, 'Cancel').click();
  for (const [name, text] of [['Cy Fox', 'Member, by default'], ['Ann Lee', 'Admin, through Platform in Engineering']]) {
    await goInto(support, 'Acme Mills', 'Users');
    await link(support, name).click();
    await has(support, text);
  }
  await has(support, 'Given the role Admin by setup-link');

  await button(page, 'Change roles of Engineering').click();
  await box(page, 'Admin').uncheck();
  await has(dialog(page), /This is the last group with the role “.Admin.”. Afterwards, nobody/);
  await isForCustomers(page, 'dialog-setup-last-group');
  await button(page, 'Cancel').click();
  await send('PUT', '/directories/acme/mappings/g3', {roles: ['admin']});
  await button(page, 'Change roles of Engineering').click();
  await box(page, 'Admin').uncheck();
  await has(dialog(page), /No other group with the role “.Admin.” has an active member/);
  await save(page);
  await hears('ann: member', 'bob: member');
  await has(support, 'Member, by default');
  await has(support, 'Before: Admin');

  await page.getByRole('searchbox').fill('&d <b>+</b> 100%');
  await has(page, '1 found');
  await button(page, 'Change roles of R&D <b>+</b> 100%').click();
  await box(page, 'Member').check();
  await scim('DELETE', '/Groups/g3');
  await button(page, 'Save').click();
  await has(dialog(page), 'removed meanwhile');
}

// A search reads pages of 1,000 groups, so the exact match for "sales" is on the second page.
export async function manyGroups() {
  const scim = await acme();
  await scim('POST', '/Users', {userName: 'ann'});
  for (let i = 0; i < 64; i++)
    await send('POST', '/roles', {name: `role-${i}`.padEnd(i ? 0 : 63, 'w'), description: 'May do many things. '.repeat(i % 8 + 1).trim()});
  for (let i = 0; i < 1197; i += 7)
    await Promise.all(Array.from({length: 7}, (_, j) => scim('POST', '/Groups', {displayName: `${j ? 'Sales' : 'Team'} ${i + j}`})));
  for (const displayName of [`Sales${'w'.repeat(200)}`, 'Sales'])
    await scim('POST', '/Groups', {displayName, members: [{value: '1'}]});
  await send('PUT', '/directories/acme/mappings/g1198', {roles: ['role-0'.padEnd(63, 'w'), 'role-9']});

  const page = await newLink({may_map: true}), search = text => page.getByRole('searchbox').fill(text);
  await page.setViewportSize({width: 400, height: 800});
  await openStep(page, 'Give roles');
  await has(groups(page, 'Groups with roles'), '1 active person');
  await button(page, 'Show more of the groups without roles').click();
  await groups(page, 'Groups without roles').nth(59).waitFor();
  for (const [text, result] of [['team', '171 found'], ['nowhere', 'No such group'], ['LES 1196', /^1 found/], ['sales', '1,028 found']]) {
    await search(text);
    await has(page, result);
  }
  assert.equal(await groups(page, 'Groups without roles').count(), 10);
  await isForCustomers(page, 'setup-many-groups');
  await button(groups(page, 'Groups without roles').first(), 'Choose roles of Sales').click();
  await box(page, 'role-9').check();
  await isForCustomers(page, 'dialog-setup-many-roles');
  await save(page);
  assert.deepEqual((await get('/directories/acme/mappings/g1199')).roles, ['role-9']);
  await button(page, 'Change roles of Sales').click();
  await box(page, 'role-9').uncheck();
  await lacks(dialog(page), 'Checking who would lose a role');
  assert.equal(await dialog(page).locator('.marked').count(), 0);
}

export async function massRemoval() {
  const scim = await acme(), page = await newLink(), status = page.locator('#status');
  for (let id = 1; id <= 14; id++)
    await scim('POST', '/Users', {userName: `user${id}`, ...id > 12 && {active: false}});
  await has(status, 'Connected: 12 of 14 users active');
  assert.ok(!(await stages(page)).includes('Give roles'));
  const support = await open({hash: 'directories'}), events = support.getByRole('list', {name: 'Events'}).getByRole('listitem');
  await link(rows(support), '12').click();
  await has(support, '12 found');
  await support.getByLabel('Which users').selectOption('Deactivated users');
  await has(support, /^2 found/);
  await support.reload();
  await has(support, /^2 found/);

  await scim('DELETE', '/Users/1');
  for (let id = 2; id <= 12; id++)
    await scim('PATCH', `/Users/${id}`, replace('active', false));
  await has(status, 'Connected, but nobody is active');
  await has(page, '12 users were deactivated or deleted since');
  await speaksToCustomers(page);
  await scim('PATCH', '/Users/2', replace('active', true));
  await has(status, 'Connected, but many users were removed');

  await go(support, 'Directories');
  await has(rows(support), 'mass removal');
  await link(support, 'Acme Mills').click();
  await has(support, '1 of 13 users active');
  await link(support, 'See who was removed').click();
  await titled(support, 'History');
  await has(events, 'user1 was deleted by idp');
  assert.equal(await events.count(), 12);
  for (const [name, text] of [['Name of the token', 'okta'], ['From', '2200-01-01T00:00'], ['Until', '2001-01-01T00:00']]) {
    await support.getByLabel(name, {exact: true}).fill(text);
    await has(support, 'Nothing is found');
    await support.getByLabel(name, {exact: true}).fill('');
    await has(events, 'user12 was deactivated');
  }
  await support.getByRole('searchbox').fill('user7');
  await lacks(events, 'user12');
  await has(events, 'user7 was deactivated');
  await support.goBack();
  await act(support, 'Dismiss', {}, 'Dismiss the notice');
  await lacks(support, 'Many users were removed');
  await has(status, 'Connected: 1 of 13 users active');
  await lacks(page, 'deactivated or deleted');
}
