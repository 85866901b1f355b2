// Stories in which answers are late, lost or refused, and nodes die.

import assert from 'node:assert/strict';
import {act, add, at, button, dialog, field, get, go, goInto, has, isAccessible, lacks, open, rows, search, shell, titled} from './browser.js';

const PROBLEM = {contentType: 'application/problem+json', body: '{}'};
const names = async () => (await get('/users')).map(user => user.name);

export async function unanswered() {
  for (const name of ['Ann', 'Bob'])
    await add({name});
  const page = await open({isDeaf: true});
  await has(page, '2 users');

  // The answer to an earlier search is never shown.
  let release;
  const held = new Promise(done => page.route(/Ann/, route => done(release = () => route.fallback()), {times: 1}));
  await search(page, 'Ann');
  await held;
  await search(page, 'Bob');
  await page.evaluate(() => new MutationObserver(() => {
    if (!document.querySelector('.list tbody').textContent.includes('Bob'))
      throw new Error('a late answer is shown');
  }).observe(document.querySelector('.list'), {subtree: true, childList: true}));
  await release();
  await has(page, '1 found');

  // The answer to a write is lost. Neither a second try nor a correction makes a second user.
  for (const [typed, corrected] of [['cid'], ['dra', 'dara']]) {
    await go(page, 'Users');
    await page.route('**/Users', async route => {
      await route.fetch();
      await route.fulfill({status: 504, ...PROBLEM});
    }, {times: 1});
    await act(page, 'Add user', {'User name': typed}, 'Save');
    await has(dialog(page), 'The change may have been saved.');
    if (corrected)
      await field(page, 'User name').fill(corrected);
    await button(page, corrected ? 'Save' : 'Try again').click();
    await (corrected ? has(dialog(page), 'Your first try was saved after all') : titled(page, typed));
  }
  assert.deepEqual(await names(), ['Ann', 'Bob', 'cid', 'dra']);
}

// The leader is killed while the page watches, then a second node, and then all come back.
export async function leader() {
  await add({name: 'Ann'});
  const page = await open({hash: 'cluster'});
  await has(page, 'Rollcall keeps running if one host fails.');
  const {leader: first} = await get('/cluster');
  shell(`kill -9 $(cat $D/node-${first}/raft.pid)`);
  await has(page, 'stops if one more host fails');
  await has(page, `Node ${first} does not answer.`);
  await page.locator('.leads').waitFor();
  assert.notEqual(await page.locator('.leads').textContent(), `${first}`);
  assert.equal(await page.locator('tr.bad .number').first().textContent(), '–');
  await isAccessible(page, 'cluster');
  const pages = {Directories: '1 directory', Groups: 'no groups yet', Tokens: 'console-session', History: 'Ann was created', Users: 'Ann'};
  for (const [name, text] of Object.entries(pages)) {
    await (['Groups', 'History'].includes(name) ? goInto(page, 'default', name) : go(page, name));
    await has(page, text);
    await has(page, 'stops if one more host fails');
  }
  await add({name: 'Bob'});
  await has(rows(page), 'Bob');

  const {leader: second} = await get('/cluster');
  shell(`kill -9 $(cat $D/node-${second}/raft.pid)`);
  await has(page, 'Rollcall is down');
  await act(page, 'Add user', {'User name': 'cid'}, 'Save');
  await button(dialog(page), 'Try again').waitFor();
  await isAccessible(page, 'dialog-not-serving');
  shell('"$ROOT/deploy/local" up --dir $D --port $P');
  await button(dialog(page), 'Try again').click();
  await titled(page, 'cid');
  await has(page.locator('#sentence.good'), 'Running');
  assert.deepEqual(await names(), ['Ann', 'Bob', 'cid']);
}

// A single host with backups is green. It is amber only while the doctor reports a problem.
export async function singleHost() {
  const backUp = () => shell('ROLLCALL_DIR=$D/node-1/wal ROLLCALL_SOCKET=$D/node-1/raft.sock "$ROOT/deploy/backup" --if-due');
  const page = await open({hash: 'cluster'});
  const shows = mood => page.locator(`#sentence.${mood}`, {hasText: 'running'}).waitFor();
  await shows('good');
  await has(page, 'Rollcall runs on a single host');
  backUp();
  shell('touch -d "-25 hours" $D/node-1/wal/backed-up');
  await shows('warn');
  await has(page, 'The last backup succeeded');
  backUp();
  await shows('good');
  assert.equal(await page.locator('#reasons li, .warn:visible').count(), 0);
}

// A page that slept hears of all that it missed, in order.
export async function sleep() {
  const page = await open({hash: 'history'});
  await page.waitForRequest(/changes.*wait=4/);
  const lifecycle = await page.context().newCDPSession(page);
  await lifecycle.send('Page.setWebLifecycleState', {state: 'frozen'});
  await page.context().setOffline(true);
  for (const name of ['Ann', 'Bob', 'Cid'])
    await add({name});
  await page.context().setOffline(false);
  await lifecycle.send('Page.setWebLifecycleState', {state: 'active'});
  await has(page, 'Cid was created');
  assert.deepEqual(await page.locator('.events a').allTextContents(), ['Cid', 'Bob', 'Ann']);
}

// nginx answers 403 where the cluster is not shown, and 429 to a client that asks too often.
export async function limits() {
  shell(`sed -i '/^allow /d' $D/watchers.conf && kill -HUP $(cat $D/nginx.pid)`);
  shell(`until curl -sI ${at}/cluster | grep -q ' 403 '; do sleep 0.05; done`);
  const page = await open({hash: 'cluster'});
  await has(page, 'ROLLCALL_WATCHERS');
  await has(page, 'Running');
  await lacks(page, 'Disk free');
  await goInto(page, 'default', 'Users');
  await page.route('**/Users', route => route.fulfill({status: 429, ...PROBLEM}), {times: 1});
  await act(page, 'Add user', {'User name': 'ann'}, 'Save');
  await has(dialog(page), 'too many requests');
  await button(page, 'Try again').click();
  await titled(page, 'ann');
}
