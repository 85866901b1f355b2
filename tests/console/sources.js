// The story of two customers without SCIM.

import assert from 'node:assert/strict';
import {spawn} from 'node:child_process';
import {once} from 'node:events';
import {writeFileSync} from 'node:fs';
import {createInterface} from 'node:readline';
import {
  at, button, copy, dialog, field, get, go, has, isAccessible, lacks, lookUp, open, openLink, send, shell, showMoreActions,
} from './browser.js';
import {isForCustomers} from './connection.js';
import {choose, openStep} from './steps.js';

const mock = (method, args, more) => send('POST', `${process.env.ROLLCALL_GOOGLE_API}/mock/acme.example/${method}`, {args, ...more});

async function customer(name, match) {
  await send('POST', '/directories', {name, match});
  return openLink((await send('POST', '/tokens', {name: 'link', role: 'setup', directory: name})).url);
}

async function approve(page) {
  await dialog(page).getByRole('checkbox').check();
  await button(page, 'Approve').click();
}

async function google() {
  const temps = Array.from({length: 11}, (_, i) => `temp${i}`), page = await customer('acme', 'userName');
  for (const name of ['noor', ...temps])
    await mock('user', [name], {name: {fullName: `<i>${name}</i>`}});
  await mock('group', ['<i>old</i>'], {email: 'old@acme.example'});
  await mock('group', ['desk', 'noor']);
  await mock('group', ['staff', 'old', 'desk', 'noor', ...temps]);
  await choose(page, 'Google Workspace');
  await has(page, 'match your people by their external IDs');
  await send('PATCH', '/directories/acme', {match: 'externalId'});
  await button(page, 'Enter the administrator').click();
  await field(page, 'Administrator’s email').fill('it@acme.example');
  await field(page, 'Groups’ emails (optional)').fill('staff');
  await button(page, 'Save').click();
  await has(page, '“staff” is not an email address.');
  await field(page, 'Groups’ emails (optional)').fill('staff@acme.example\n');
  await button(page, 'Save').click();
  await has(page, 'Waiting for verification');
  assert.equal(await copy(page, 'Client ID'), shell('jq -j .client_id "$ROLLCALL_GOOGLE_KEY_FILE"'));
  await isForCustomers(page, 'setup-google');
  await mock('configure', [], {scopes: (await copy(page, 'OAuth scopes')).split(',')});
  await mock('prove', [await copy(page, 'Alternate email')]);
  await button(page, 'Read now').click();
  await has(page, 'Connected: 12 users, 3 groups');
  await lookUp('acme', {email: 'noor@acme.example'});
  await openStep(page, 'People and roles');
  await has(page, 'You are done');

  for (const [group, sees] of [['desk', has], ['staff', lacks]]) {
    await send('PUT', '/directories/acme/source', {type: 'google', admin: 'it@acme.example', groups: [`${group}@acme.example`]});
    await sees(page, 'The selection has changed');
  }
  await send('PATCH', '/directories/acme', {frozen: true});
  await button(page, 'Read now').click();
  await has(page, 'Changes are paused for maintenance');
  await send('PATCH', '/directories/acme', {frozen: false});

  await mock('delete', ['old', ...temps.slice(1)]);
  await mock('leave', ['staff', 'temp0']);
  await mock('leave', ['desk', 'noor']);
  await button(page, 'Read now').click();
  await has(page, 'Removals wait for approval');
  await button(page, 'Review removals').click();
  for (const text of ['<i>temp1</i>', '<i>old</i>', '<i>noor</i> in desk'])
    await has(dialog(page), text);
  await button(page, 'Approve').click();
  await has(page, 'Tick the box');
  await isForCustomers(page, 'setup-removals-dialog');

  // Somebody returns while the list is open. The approval of that list must remove nobody.
  const admin = await open({hash: 'directories/acme'});
  await mock('join', ['staff', 'temp0']);
  await button(admin, 'Read now').click();
  await has(page, 'Missing: 10 users');
  await has(admin, 'Missing: 10 users');
  await has(admin, 'removals have waited for approval');
  await isAccessible(admin, 'directory-source');
  await approve(page);
  await has(dialog(page), 'Not done');
  assert.equal((await get('/directories/acme')).active_users, 12);
  await button(page, 'Cancel').click();
  await button(page, 'Review removals').click();
  await has(dialog(page), 'temp1@acme.example');
  await approve(page);
  await has(page, '2 of 12 users active');
  await has(page, 'The next run gives them their accounts back');

  await button(page, 'Disconnect').click();
  await button(dialog(page), 'Disconnect').click();
  await openStep(page, 'Connect');
  await has(page, 'Enter the administrator');
  await go(admin, 'Audit');
  for (const text of ['The source was connected in acme by link.', 'The administrator was set to it@acme.example.', 'The removal of 10 users', 'was disconnected in acme'])
    await has(admin, text);
  await Promise.all([page.close(), admin.close()]);
}

async function ldap({fields, password}) {
  const page = await customer('corp', 'externalId'), inShell = command => `cd "$D" && PATH="$ROLLCALL_BIN:$PATH" exec ${command}`;
  await choose(page, 'Active Directory or LDAP');
  await button(page, 'Create a token').click();
  const save = (name, text) => writeFileSync(`${process.env.D}/${name}`, `${text}\n`, {mode: 0o600});
  save('token', await copy(page, 'Token'));
  save('password', password);
  await button(page, 'Continue').click();
  for (const [name, text] of Object.entries(fields))
    await field(page, name).fill(text);
  const dryRun = await copy(page, 'Dry run'), command = await copy(page, 'Command');
  assert.ok(dryRun.includes(fields.Server) && dryRun.includes(at), dryRun);
  assert.match(shell(inShell(dryRun)), /ann/);
  assert.equal((await get('/directories/corp')).users, 0);
  await openStep(page, 'Tokens');
  await has(page, 'last used');
  await openStep(page, 'Provision people');
  await has(page, 'Waiting for the first run');

  async function whileRunning(check) {
    const connector = spawn('bash', ['-c', inShell(command)], {stdio: 'inherit'}), ended = once(connector, 'exit');
    await check().finally(() => connector.kill());
    await ended;
  }
  save('password', 'wrong');
  await whileRunning(() => has(page.locator('#source'), 'password'));
  await has(page, 'Reading does not work');
  await isAccessible(page, 'setup-ldap');
  save('password', password);
  await whileRunning(() => has(page, 'Connected: 2 users, 1 group'));
  await lacks(page.locator('#source'), 'password');
  await page.reload();
  await openStep(page, 'Connect');
  await has(page, 'Steps for Active Directory or LDAP');
  await page.close();

  shell('"$ROLLCALL_BIN/rollcallctl" backup $D/corp.backup --directory corp --socket $D/node-1/raft.sock');
  await send('DELETE', '/directories/corp?confirm=corp');
  shell('"$ROLLCALL_BIN/rollcallctl" directory load corp $D/corp.backup --socket $D/node-1/raft.sock');
  const admin = await open({hash: 'directories/corp'});
  await has(admin, 'Ask support to resume the reading');
  await lacks(admin, 'not provisioned since');
  await button(admin, 'Resume').click();
  await has(admin, 'A run is waiting to begin');

  await showMoreActions(admin);
  await button(admin, 'Release external IDs').click();
  await button(dialog(admin), 'Release external IDs').click();
  await has(dialog(admin), 'Choose what happens to the LDAP server');
  await admin.getByLabel('Disconnect the LDAP server').check();
  await isAccessible(admin, 'dialog-release-source');
  await button(dialog(admin), 'Release external IDs').click();
  await admin.locator('#source').waitFor({state: 'hidden'});
  assert.equal((await get('/directories/corp')).unclaimed_users, 2);
}

export async function sources() {
  const servers = spawn('python3', ['-B', new URL('sources.py', import.meta.url).pathname], {stdio: ['pipe', 'pipe', 'inherit']}), ended = once(servers, 'exit');
  try {
    const served = JSON.parse((await createInterface(servers.stdout)[Symbol.asyncIterator]().next()).value);
    Object.assign(process.env, served.environment);
    shell('"$ROOT/deploy/local" up --dir $D --port $P --nodes 1');
    await google();
    await ldap(served);
  } finally {
    servers.stdin.end();
    await ended;
  }
}
