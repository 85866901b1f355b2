// The story of many directories: each page of the console reads only what it shows.

import assert from 'node:assert/strict';
import {at, button, get, go, has, link, open, provider, rows, search, send} from './browser.js';

const ZETA = '/directories/zeta';

async function fill() {
  await Promise.all(Array.from({length: 58}, async (_, i) => {
    await send('POST', '/directories', {name: `c${10 + i}`});
    await provider(`c${10 + i}`);
  }));
  await send('POST', '/directories', {name: 'zeta', display_name: 'Zoë Works'});
  await send('POST', '/webhooks', {url: `${at}/hook`, directory: 'zeta', paused: true});
  await send('POST', '/tokens', {name: 'brief', role: 'write', directory: 'zeta', expires: new Date(Date.now() + 86400e3)});
  await send('POST', `${ZETA}/users`, {name: 'Ann'});
  await send('PATCH', ZETA, {quota_bytes: 1, frozen: true});
  await (await provider('c10'))('POST', '/Users', {userName: 'bob', active: false});
  for (const {id} of await get('/tokens?directory=c10'))
    await send('DELETE', `/tokens/${id}`);
}

async function checkApi() {
  const {token} = await send('POST', '/tokens', {name: 'sam', role: 'read'});
  assert.deepEqual((await send('GET', '/directories?offset=0', undefined, token))[0].marks, ['frozen', 'no_request_yet', 'nearly_full', 'unclaimed_users']);
  assert.deepEqual(await send('GET', '/directories?search=expires', undefined, token), []);
  await assert.rejects(send('GET', '/tokens?offset=0', undefined, token), /"status":403/);
  for (const role of ['setup', 'write']) {
    const bound = await send('POST', '/tokens', {name: 'bound', role, directory: 'c11'});
    for (const path of ['/tokens', '/directories'])
      await assert.rejects(send('GET', `${path}?offset=0`, undefined, bound.token), /"status":403/);
  }
  for (const query of ['offset=-1', 'filter=', 'search=%ff', 'offset=0&after=c10', 'offset=0&warnings=false', `search=${'a'.repeat(257)}`])
    await assert.rejects(send('GET', `/directories?${query}`), /"status":400/);
  const {headers} = await fetch(`${at}/directories?search=c+1&filter=marked&offset=1&limit=2`);
  assert.match(headers.get('Link'), /\?limit=2&offset=3&filter=marked&search=c%201>/);
  for (const [name, waiting] of [['zeta', 1], ['c10', 0]])
    assert.equal((await get(`/webhooks?backlog_of=${name}`))[0].waiting, waiting);
}

// Uses both lists.
async function browse(page) {
  await go(page, 'Directories');
  await has(page, '1 to 25 of 60 directories');
  await has(rows(page), 'no token');
  const filter = page.getByLabel('Which directories');
  assert.equal(await rows(page).getByRole('row').first().locator('.state small').textContent(),
    'frozen, events held up, nearly full, unmatched accounts, token expires soon, no request yet');
  await button(page, 'Last').click();
  await has(page, '51 to 60 of 60');
  await filter.selectOption('With warnings');
  await has(page, /^1 found/);
  await filter.selectOption('Need attention');
  await has(page, 'of 59 found');
  await search(page, 'ZOË unmatched accounts expires soon');
  await has(page, /^1 found/);
  await link(page, 'Zoë Works').click();
  await has(page, 'write in zeta');
  await has(page, 'while it is paused');
  await go(page, 'Tokens');
  await has(page, '1 to 25 of');
  await search(page, 'idp c6');
  await has(page, /^8 found/);
}

export async function manyDirectories() {
  await fill();
  await checkApi();
  const page = await open({hash: 'nowhere'}), lists = new Set();
  page.on('request', request => /\/(directories|tokens|webhooks)(\?|$)/.test(request.url()) && request.method() === 'GET' && lists.add(request.url()));
  await browse(page);
  assert.ok(lists.size > 5);
  for (const url of lists) {
    assert.doesNotMatch(url, /webhooks$/);
    assert.ok((await send('GET', url)).length <= 25, url);
  }
}
