// The story of the page Webhooks, with a receiver of its own on loopback.

import assert from 'node:assert/strict';
import {createHmac} from 'node:crypto';
import {once} from 'node:events';
import {createServer} from 'node:http';
import {text} from 'node:stream/consumers';
import {act, add, button, dialog, field, get, go, has, isAccessible, lacks, link, open, provider, replace, rows, send} from './browser.js';

const MARKUP = `<img src=x onerror=alert(1)><b>no</b> ${'long'.repeat(40)}`;

// `refuse` returns the status for an event that is not accepted. A refused event is not tried again by itself.
export async function listen() {
  const receiver = {accepted: [], refuse: () => 0};
  const server = createServer(async (request, response) => {
    const body = await text(request), event = JSON.parse(body), status = receiver.refuse(event);
    if (status)
      return response.writeHead(status, {'Retry-After': '300', 'Content-Type': 'text/html'}).end(MARKUP);
    const {'webhook-id': id, 'webhook-timestamp': time, 'webhook-signature': signatures} = request.headers;
    const isSignedBy = secret => signatures.split(' ').includes(
      `v1,${createHmac('sha256', Buffer.from(secret.slice('whsec_'.length), 'base64')).update(`${id}.${time}.${body}`).digest('base64')}`);
    receiver.accepted.push({...event, isSignedBy, headers: request.headers});
    response.end('thanks');
  }).listen(0, '127.0.0.1').unref();
  server.on('connection', socket => socket.unref());
  await once(server, 'listening');
  return Object.assign(receiver, {url: `http://127.0.0.1:${server.address().port}/hook`});
}

async function copySecret(page) {
  await button(page, 'Copy the secret').click();
  const secret = await page.evaluate(() => navigator.clipboard.readText());
  await button(page, 'Done').click();
  await lacks(page, secret);
  return secret;
}

export async function webhooks() {
  const receiver = await listen(), page = await open({hash: 'webhooks'});
  const card = page.getByRole('region', {name: 'Endpoint 1'});
  const addUser = name => add({name, email: `${name}@example.org`});
  // Waits until that many requests are accepted, and returns the last.
  async function accepted(number) {
    while (receiver.accepted.length < number)
      await page.waitForTimeout(50);
    return receiver.accepted[number - 1];
  }

  await act(page, 'Create endpoint', {URL: receiver.url, Directory: 'default', 'Most events in a request': 'many'}, 'Create the endpoint');
  await has(dialog(page), 'Check “Most events in a request”. Enter a whole number');
  await field(page, 'Most events in a request').fill('1');
  await page.getByLabel('user.created').check();
  await isAccessible(page, 'dialog-endpoint');
  await button(page, 'Create the endpoint').click();
  const secret = await copySecret(page);
  await has(card, 'user.created of default');
  await button(card, 'Test').click();
  await has(card, 'Answered 200 thanks');
  assert.ok((await accepted(1)).isSignedBy(secret));

  // A refused event holds up the next one until it is skipped. The focus outlives the refreshing.
  receiver.refuse = event => event.data.user?.name === 'ann' && 500;
  await addUser('ann');
  await addUser('bob');
  await has(card, `Answered 500 ${MARKUP}`);
  await has(card, /2 events, the oldest for \d+ \w+/);
  await has(card, /Next try in \d minutes/);
  assert.equal(await page.locator(':focus').textContent(), 'Test');
  await send('POST', '/webhooks', {url: `${receiver.url}/${'long'.repeat(40)}`, paused: true, batch: 100});
  await has(page, 'All events of all directories, up to 100 in a request');
  await isAccessible(page, 'webhooks');
  const [{sequence}] = (await get('/webhooks/1')).failing;
  await act(page, `Skip event ${sequence} of default`, {}, 'Skip the event');
  assert.equal((await accepted(2)).data.user.name, 'bob');
  await has(card, 'Nothing');

  // The replayed event is refused again, and accepted at a retry. A question that was open meanwhile skips nothing.
  await button(card, 'Replay').click();
  await field(page, 'Event number').fill(`${sequence}`);
  await button(page, 'Replay from there').click();
  const other = await open({hash: 'webhooks'});
  await button(other, `Skip event ${sequence} of default`).click();
  receiver.refuse = () => 0;
  await button(card, 'Retry now').click();
  assert.deepEqual([await accepted(3), await accepted(4)].map(event => event.data.user.name), ['ann', 'bob']);
  await lacks(other, '1 directory fails');
  await button(other, 'Skip the event').click();
  await has(dialog(other), 'This event no longer holds up delivery.');
  await other.close();

  await button(page, 'Pause').click();
  await button(page, 'Pause delivery').click();
  await has(card, 'An administrator paused it.');
  await addUser('cy');
  await has(card, '1 event, the oldest');
  receiver.refuse = () => 410;
  await button(card, 'Resume').click();
  await button(page, 'Resume delivery').click();
  await has(card, 'The receiver answered 410 Gone.');

  // An edit leaves alone what somebody else changed meanwhile.
  await button(card, 'Edit').click();
  await send('PATCH', '/webhooks/1', {url: `${receiver.url}/new`});
  await page.getByLabel('user.created').uncheck();
  await field(page, 'Most events in a request').fill('10');
  await button(page, 'Save').click();
  await has(card, 'All events of default, up to 10 in a request');
  await has(card, '/hook/new');

  await button(card, 'Rotate').click();
  await button(page, 'Create the new secret').click();
  const next = await copySecret(page);
  receiver.refuse = () => 0;
  await button(card, 'Resume').click();
  await button(page, 'Resume delivery').click();
  const batch = await accepted(5);
  assert.equal(batch.data.find(({data}) => !data.warning).data.user.name, 'cy');
  assert.ok(next !== secret && batch.isSignedBy(next) && batch.isSignedBy(secret));

  await button(card, 'Delete').click();
  await button(page, 'Delete the endpoint').click();
  await card.waitFor({state: 'hidden'});
  assert.deepEqual((await get('/webhooks')).map(({id}) => id), [2]);

  // The server's default must not tick a box that was cleared.
  await button(page, 'Create endpoint').click();
  await field(page, 'URL').fill(receiver.url);
  await page.getByLabel('Sync: also send the present state').uncheck();
  await button(page, 'Create the endpoint').click();
  await copySecret(page);
  assert.deepEqual((await get('/webhooks')).map(({sync}) => sync), [true, false]);
}

export async function stuck() {
  await send('POST', '/directories', {name: 'fernhill'});
  const receiver = await listen(), scim = await provider('fernhill');
  await send('POST', '/webhooks', {url: receiver.url, directory: 'fernhill', batch: 100, paused: true, sync: false});
  const ann = await scim('POST', '/Users', {userName: 'ann@fernhill.example', displayName: 'Ann <i>Lee'});
  await scim('PATCH', `/Users/${ann.id}`, replace('active', false));
  await scim('POST', '/Groups', {displayName: 'Sales', members: [{value: ann.id}]});
  await scim('DELETE', `/Users/${ann.id}`);
  const list = await open({hash: 'directories'}), page = await open({hash: 'directories/fernhill'});
  await has(rows(list), 'events held up');
  await has(page, 'No events are sent to endpoint 1 while it is paused.');

  // Retry-After stops the halving after each step.
  receiver.refuse = ({data}) => data.some(({type}) => ['user.deactivated', 'group.member_added'].includes(type)) && 500;
  await send('PATCH', '/webhooks/1', {paused: false});
  await go(page, 'Webhooks');
  await has(page, 'events 1 to 6, as one batch');
  assert.equal(await page.getByRole('button', {name: 'Skip'}).count(), 0);
  async function retryUntil(words) {
    while (!await page.getByText(words).isVisible()) {
      if ((await get('/webhooks/1')).failing[0]?.through)
        await send('PATCH', '/webhooks/1', {});
      await page.waitForTimeout(500);
    }
  }
  const words = 'event 2: Ann <i>Lee was deactivated (ann@fernhill.example, user.deactivated)';
  await retryUntil(words);

  await list.reload();
  await has(rows(list).getByRole('row', {name: 'fernhill'}), 'events held up');
  await lacks(rows(list).getByRole('row', {name: 'default'}), 'events held up');
  await link(list, 'fernhill').click();
  await has(list, `Events for endpoint 1 are held up at ${words}.`);
  await go(list, 'History');
  await has(list.getByRole('listitem').filter({hasText: 'was deactivated'}), 'event 2');
  await go(list, 'Directories');
  await has(rows(list), 'events held up');

  await button(page, 'Skip event 2 of fernhill').click();
  await has(dialog(page), words);
  await isAccessible(page, 'dialog-skip');
  await button(page, 'Skip the event').click();
  await retryUntil('event 4: Ann <i>Lee was added to Sales');
  await page.route('**/events?*', route => route.abort());
  await page.reload();
  await has(page, `event 4: User ${ann.id} was added to g1 (group.member_added)`);
  await act(page, 'Skip event 4 of fernhill', {}, 'Skip the event');
  await lacks(list, 'events held up');
}

export async function sync() {
  await add({name: 'Ann'});
  await send('POST', '/directories', {name: 'fernhill'});
  const receiver = await listen(), page = await open({hash: 'webhooks'});
  receiver.refuse = ({type}) => type === 'sync.page' && 500;
  await act(page, 'Create endpoint', {URL: receiver.url}, 'Create the endpoint');
  await copySecret(page);
  await has(page, 'up to 100 in a request');
  await has(page, '1 directory to go');
  await has(page, 'default, a page of the sync (sync.page)');
  assert.equal(await page.getByRole('button', {name: 'Skip'}).count(), 0);
  receiver.refuse = () => 0;
  await button(page, 'Retry now').click();
  await has(page, 'Finished');

  receiver.refuse = ({type}) => type.startsWith('sync.') && 500;
  await act(page, 'Sync', {Directory: 'fernhill'}, 'Start the sync');
  await has(page, 'fernhill, the end of the sync');
  await has(page, '1 directory to go');
  await button(page, 'Edit').click();
  await page.getByLabel('user.deleted').check();
  await button(page, 'Save').click();
  await button(page, 'Sync').waitFor({state: 'hidden'});
  await button(page, 'Edit').click();
  await page.getByLabel('Sync: also').check();
  await button(page, 'Save').click();
  await has(page, '2 directories to go');
}

export async function headers() {
  const receiver = await listen(), page = await open({hash: 'webhooks'});
  async function sent() {
    await dialog(page).waitFor({state: 'hidden'});
    await add({name: 'Ann'});
    while (receiver.accepted.length === 0)
      await page.waitForTimeout(50);
    return Object.entries(receiver.accepted.pop().headers).filter(([name]) => name.startsWith('x-')).sort();
  }

  await button(page, 'Create endpoint').click();
  await field(page, 'URL').fill(receiver.url);
  await page.getByLabel('Sync: also').uncheck();
  for (const [lines, said] of [['walnut', 'as Name: value'], ['a: 1\nA: 2', 'only once'], ['Host: a', 'Check “Headers”.'], ['a:', 'not empty'],
    ['X-Key: walnut:42\n\nX-Zone:eu', 'Copy the secret now']]) {
    await field(page, 'Headers').fill(lines);
    await button(page, 'Create the endpoint').click();
    await has(page, said);
  }
  await copySecret(page);
  await has(page, 'X-Key, X-Zone');
  await button(page, 'Edit').click();
  assert.doesNotMatch(await page.content(), /walnut/);
  await isAccessible(page, 'dialog-headers');
  await button(page, 'Save').click();
  assert.deepEqual(await sent(), [['x-key', 'walnut:42'], ['x-zone', 'eu']]);
  await act(page, 'Edit', {Headers: 'X-Other: 1'}, 'Save');
  assert.deepEqual(await sent(), [['x-other', '1']]);
  await button(page, 'Edit').click();
  await page.getByLabel('Remove the present headers').check();
  await button(page, 'Save').click();
  assert.deepEqual(await sent(), []);
}
