// Stories of dialogs that say what will be lost, and of two people who change the same roles.
//
//     P=port D=folder node tests/console/losses.js STORY

import assert from 'node:assert/strict';
import {act, at, button, dialog, field, get, has, isAccessible, lacks, open, openLink, provider, run, send, titled} from './browser.js';
import {openStep} from './steps.js';

const ACME = '/directories/acme';
const box = (page, name) => dialog(page).getByRole('checkbox', {name});
const show = (page, path) => page.goto(`${at}/console/#${ACME}/${path}`);
const map = (group, ...roles) => send('PUT', `${ACME}/mappings/${group}`, {roles});
const storedRoles = async group => (await get(`${ACME}/mappings/${group}`)).roles;

/** Waits until the dialog has a text, whose names are isolated by invisible characters. */
const says = (page, text) => page.waitForFunction(text =>
  document.querySelector('dialog')?.innerText.replace(/[\u2068\u2069]/g, '').includes(text), text);

async function cancel(page) {
  await button(dialog(page), 'Cancel').click();
  await dialog(page).waitFor({state: 'detached'});
}

async function acme(settings) {
  for (const display_name of ['Administrator', 'Approver', 'Manager', 'Viewer'])
    await send('POST', '/roles', {name: display_name.toLowerCase(), display_name});
  await send('POST', '/directories', {name: 'acme', display_name: 'Acme Mills', default_role: 'viewer', ...settings});
  const scim = await provider('acme');
  for (const displayName of ['Ann Lee', 'Bob Ray', 'Cy Fox', 'Dee Orr', 'Eve Poe'])
    await scim('POST', '/Users', {userName: displayName.slice(0, 3).trim().toLowerCase(), displayName, title: displayName === 'Cy Fox' ? 'Director' : 'Clerk'});
  const group = (displayName, members, externalId) => scim('POST', '/Groups', {displayName, externalId, members: members.map(value => ({value}))});
  return {scim, group};
}

// Admins has Ann, Cy and the groups Platform (Bob, Dee) and On call (Dee). A rule makes Cy an administrator too.
async function nestedAdmins(settings) {
  const {group} = await acme(settings);
  await group('Platform', ['2', '4']);
  await group('On call', ['4']);
  await group('Admins', ['1', '3', 'g1', 'g2']);
  await map('g3', 'administrator');
  await send('PUT', `${ACME}/rules`, {rules: [{attribute: 'title', value: 'Director', roles: ['administrator']}]});
}

async function groupWithRole() {
  await nestedAdmins();
  const page = await open({hash: 'directories/acme/groups/g3'});
  await button(page, 'Delete').click();
  await says(page, '3 people lose the role “Administrator”: Ann Lee, Bob Ray and Dee Orr.\n');
  await says(page, '3 people get the default role “Viewer” instead.');
  await isAccessible(page, 'dialog-delete-group');
  await cancel(page);
  await has(page.locator('.access'), 'Administrator');
  for (const [member, text] of [['Ann Lee', 'Ann Lee loses the role “Administrator”.\n'], ['Cy Fox', 'Nobody loses a role.'],
    ['Platform', 'Bob Ray loses the role'], ['On call', 'Nobody loses a role.']]) {
    await button(page, `Remove ${member}`).click();
    await says(page, text);
    await cancel(page);
  }

  // Dee is an administrator in two ways, of which the API names one.
  await show(page, 'groups/g1');
  await has(page, 'Administrator, because this group is in Admins');
  await button(page, 'Remove Dee Orr').click();
  await says(page, 'Nobody loses a role.');
  await cancel(page);
  await button(page, 'Delete').click();
  await says(page, 'Bob Ray loses the role “Administrator”.');
  await button(page, 'Delete the group').click();
  await has(page, '2 groups');
  assert.deepEqual((await get(`${ACME}/access-list?role=administrator`)).users.map(({user}) => user.userName), ['ann', 'cy', 'dee']);
  await show(page, 'users/2');
  await has(page, 'Removed from Platform');

  // A token that is bound to the directory may delete groups, but may read neither their mappings nor the roles' titles.
  const {token} = await send('POST', '/tokens', {name: 'editor', role: 'write', directory: 'acme'});
  await button(page, 'Sign in').click();
  await field(page, 'Token').fill(token);
  await page.keyboard.press('Enter');
  await has(page, 'Signed in as editor');
  await show(page, 'groups/g3');
  await titled(page, 'Admins');
  await has(page.locator('.access'), 'administrator');
  await button(page, 'Delete').click();
  await says(page, '2 people lose the role “administrator”: Ann Lee and Dee Orr.');
  await button(page, 'Delete the group').click();
  await has(page, '1 group');
  assert.deepEqual(await get(`${ACME}/refusals`), []);
  await show(page, 'users/4');
  await has(page, 'Because the group Admins, which the user was in through a subgroup, was changed or deleted.');
}

async function rolesAndRules() {
  await nestedAdmins();
  await send('POST', `${ACME}/roles`, {name: '_auditor', display_name: 'Auditor'});
  await map('g2', '_auditor');
  const page = await open({hash: 'directories/acme/roles'});
  await button(page, 'Change roles of Admins').click();
  await box(page, 'Administrator').uncheck();
  await says(page, '3 people lose the role “Administrator”: Ann Lee, Bob Ray and Dee Orr.');
  await says(page, '2 people get the default role');
  await isAccessible(page, 'dialog-take-role');
  await button(page, 'Save').click();
  await button(page, 'Choose roles of Admins').waitFor();

  await button(page, 'Delete the rule Title is “Director”').click();
  await says(page, 'Cy Fox loses the role “Administrator”.');
  await cancel(page);
  await button(page, 'Change the rule Title is “Director”').click();
  await field(page, 'Value').fill('Clerk');
  await says(page, 'Cy Fox loses the role “Administrator”.');
  await cancel(page);
  await button(page, 'Delete _auditor').click();
  await says(page, 'Dee Orr loses the role “Auditor”.');
  await cancel(page);
  await button(page, 'Default role').click();
  await button(page, 'Save').click();   // Otherwise this would undo what somebody else has chosen meanwhile.
  await says(page, 'Nothing is changed.');
  await page.getByRole('radio', {name: 'No role'}).check();
  await says(page, '3 people lose the role “Viewer”: Ann Lee, Bob Ray and Eve Poe. Nobody else has it.');
  await cancel(page);

  await show(page, 'users/1');
  await has(page, 'Because the roles of the group Admins were changed.');
  await show(page, 'users/3');
  for (const action of ['Delete', 'Erase']) {
    await button(page, action).click();
    await says(page, 'Cy Fox loses the role “Administrator”. Nobody else has it.');
    await cancel(page);
  }
}

async function leaverAndReturn() {
  const {group} = await acme();
  await group('Finance', ['1', '2']);
  await group('Everybody', ['1'], '00g-all');
  await map('g1', 'approver', 'manager');
  const page = await open({hash: 'directories/acme/users/1'});
  await button(page, 'Deactivate').click();
  await says(page, 'The user is removed from the group “Finance”.');
  await says(page, 'The user stays in the group “Everybody”.');
  await says(page, 'Ann Lee loses the roles “Approver” and “Manager”.\n');
  await isAccessible(page, 'dialog-deactivate');
  await button(page, 'Deactivate the user').click();
  await button(page, 'Reactivate').click();
  await says(page, 'The user is no longer in the group “Finance”.');
  await says(page, 'The user is still in the group “Everybody”');
  await isAccessible(page, 'dialog-reactivate');
  await button(page, 'Reactivate the user').click();
  await has(page, 'Viewer, by default');

  await send('PATCH', ACME, {leavers_lose_groups: true});
  await button(page, 'Deactivate').click();
  await says(page, 'The user is removed from the group “Everybody”.');
}

async function confirmedWhileCounting() {
  await nestedAdmins();
  const page = await open({hash: 'directories/acme/roles'}), writes = [];
  let counting = Promise.withResolvers();
  await page.route('**/access-list?*role=*', route => counting.promise.then(() => route.continue()));
  page.on('request', request => request.method() !== 'GET' && request.url().includes(ACME) && writes.push(request.url()));
  async function isHeldBack(action, loss) {
    await button(dialog(page), action).press('Enter');
    await says(page, 'still checking what would be lost');
    assert.ok(await button(dialog(page), action).isDisabled());
    counting.resolve();
    await says(page, loss);
    await lacks(page, 'still checking');
    assert.ok(await button(dialog(page), action).isEnabled());
    await cancel(page);
    counting = Promise.withResolvers();
  }
  await button(page, 'Change roles of Admins').click();
  await box(page, 'Administrator').uncheck();
  await isHeldBack('Save', '3 people lose the role');
  await show(page, 'groups/g3');
  await titled(page, 'Admins');
  await button(page, 'Delete').click();
  await isHeldBack('Delete the group', '3 people lose the role');
  await show(page, 'users/1');
  await button(page, 'Deactivate').click();
  await isHeldBack('Deactivate the user', 'Ann Lee loses the role');
  assert.deepEqual(writes, []);

  // A count that does not end keeps nobody from removing a leaver.
  await button(page, 'Deactivate').click();
  await says(page, 'This takes long.');
  await button(page, 'Deactivate the user').click();
  await button(page, 'Reactivate').waitFor();
}

// The server takes a request for /groups with a provider's token for a wrong URL. The last token's page may still be reading.
async function signsInAsProvider() {
  await nestedAdmins();
  const {token} = await send('POST', '/tokens', {name: 'editor', role: 'write', directory: 'acme'});
  const page = await open({hash: 'directories/acme/users'}), lineage = Promise.withResolvers(), identity = Promise.withResolvers();
  await titled(page, 'Users');
  await page.route('**/Groups?filter=members*', route => lineage.promise.then(() => route.continue()));
  await page.route('**/whoami', route => identity.promise.then(() => route.continue()));
  await Promise.all([page.waitForRequest('**/Groups?filter=members*'), show(page, 'groups/g3')]);
  await lacks(page, 'a token for a provider');
  await button(page, 'Sign in').click();
  await field(page, 'Token').fill(token);
  await Promise.all([page.waitForRequest('**/whoami'), page.keyboard.press('Enter')]);
  const next = page.waitForResponse(/\/groups\?|active%20eq/);
  lineage.resolve();
  assert.equal((await next).status(), 200);
  identity.resolve();
  await has(page, 'You are signed in with a token for a provider.');
  await has(page.locator('.access'), 'administrator');
  await isAccessible(page, 'as-provider');
  assert.deepEqual(await get(`${ACME}/refusals`), []);
}

async function meetsConflicts(page) {
  await map('g1', 'approver');
  await button(page, 'Change roles of Finance').click();
  await box(page, 'Manager').check();
  await map('g1', 'viewer');
  const [answer] = await Promise.all([page.waitForResponse(it => it.request().method() === 'PUT'), button(page, 'Save').click()]);
  assert.deepEqual([await storedRoles('g1'), answer.status()], [['viewer'], 412]);
  await says(page, 'nothing of yours was saved. It now gives “Viewer”.');
  assert.deepEqual(await dialog(page).locator(':checked').evaluateAll(boxes => boxes.map(it => it.value)), ['viewer']);

  // Taking all roles away, and giving the first one, depend on what was shown too.
  await box(page, 'Viewer').uncheck();
  await map('g1', 'administrator');
  await button(page, 'Save').click();
  await says(page, 'It now gives “Administrator”.');
  await box(page, 'Manager').check();
  await map('g1');
  await button(page, 'Save').click();
  await says(page, 'It now gives no role.');
  await box(page, 'Manager').check();
  await map('g1', 'approver');
  await button(page, 'Save').click();
  await says(page, 'It now gives “Approver”.');
  await box(page, 'Manager').check();
  await button(page, 'Save').click();
  await dialog(page).waitFor({state: 'detached'});
  assert.deepEqual(await storedRoles('g1'), ['approver', 'manager']);
}

async function rolesChangedMeanwhile() {
  const {scim, group} = await acme({live: false});
  await group('Finance', ['1'], '00g-finance');
  const staff = await open({hash: 'directories/acme/roles'});
  await meetsConflicts(staff);
  await show(staff, 'groups/g1');
  await button(staff, 'Delete').click();
  await says(staff, 'Ann Lee will not get the roles “Approver” and “Manager” after going live. Nobody else has them.');
  await staff.close();

  const page = await openLink((await send('POST', '/tokens', {name: 'link', role: 'setup', directory: 'acme', may_map: true})).url);
  await openStep(page, 'Give roles');
  await meetsConflicts(page);

  // The roles of a deleted group wait for its return, and can change meanwhile too.
  await send('POST', `${ACME}/roles`, {name: '_auditor'});
  await map('g1', '_auditor', 'manager');
  await scim('DELETE', '/Groups/g1');
  await button(page, 'Forget roles of Finance').click();
  await says(page, 'no longer get “_auditor” and “Manager” back');
  await send('DELETE', `${ACME}/roles/_auditor?unmap=true`);
  await button(page, 'Forget the roles').click();
  await says(page, 'nothing was forgotten');
  await says(page, 'no longer get “Manager” back');
  await button(page, 'Forget the roles').click();
  await dialog(page).waitFor({state: 'detached'});
  assert.deepEqual(await get(`${ACME}/mappings?waiting=true`), []);
}

async function newMember() {
  const {scim, group} = await acme();
  await group('Finance', ['1']);
  for (let i = 0; i < 9; i++)
    await scim('POST', '/Users', {userName: `lee${i}`, active: i > 0});
  const page = await open({hash: 'directories/acme/groups/g1'});
  await button(page, 'Add member').click();
  await dialog(page).getByRole('searchbox').fill('lee');
  await says(page, 'These are 6 of 10 users.');
  await dialog(page).getByRole('radio', {name: /Ann Lee ?already a member/, disabled: true}).waitFor();
  await dialog(page).getByRole('radio', {name: /lee0 ?deactivated/}).waitFor();
  await isAccessible(page, 'dialog-add-member');
  await dialog(page).getByRole('searchbox').fill('ann lee');
  await lacks(dialog(page), 'lee0');
  await button(page, 'Add the member').click();
  await says(page, 'Choose a user first.');
  await cancel(page);
  await act(page, 'Delete', {}, 'Delete the group');
  await has(page, 'has no groups yet');
  await group('Sales', []);
  await act(page, 'Add group', {Name: 'sales'}, 'Save');
  await says(page, 'Check “Name”. Another group has this name.');
}

await run({confirmedWhileCounting, groupWithRole, leaverAndReturn, newMember, rolesAndRules, rolesChangedMeanwhile, signsInAsProvider}[process.argv[2]]);
