// Makes the pictures of the README and the guides, from a new cluster with invented companies: `make screenshot`.
// Arguments choose among the functions below.

import {once} from 'node:events';
import {createServer} from 'node:http';
import {at, has, lookUp, open, openLink, provider, replace, run, send, shell} from './browser.js';

const local = command => shell(`deploy/local ${command} --dir build/screenshot --port $P`);
const save = (page, name, options) => page.screenshot({path: `docs/pictures/${name}.png`, ...options});

async function newCustomer(name, display_name, more) {
  await send('POST', '/directories', {name, display_name, match: 'externalId', live: false, ...more});
  return (await send('POST', '/tokens', {name: 'it', role: 'setup', directory: name, may_map: true})).url;
}

async function users() {
  shell(`deploy/examples/companies.py ${at}`);
  await send('PATCH', '/directories/alder-mills', {display_name: 'Alder Mills'});
  const page = await open({hash: 'directories/alder-mills/users'});
  await page.setViewportSize({width: 1100, height: 580});
  await has(page, 'Alder Mills');
  await has(page, 'of 180 in all');
  await has(page, 'Serving. One host may fail.');
  await save(page, 'console');
}

async function setup() {
  const page = await openLink(await newCustomer('acme', 'Acme', {checks_sign_ins: false}));
  await page.setViewportSize({width: 1100, height: 520});
  await has(page, 'Which identity provider');
  await save(page, 'setup');
}

async function goLive() {
  const url = await newCustomer('birch', 'Birch'), scim = await provider('birch');
  await send('POST', '/directories/birch/users', {name: 'Ann', email: 'ann@birch.example'});
  await send('POST', '/directories/birch/users', {name: 'Bob', email: 'bob@birch.example'});
  await scim('POST', '/Users', {userName: 'ann@birch.example', externalId: '00u1'});
  await scim('POST', '/Groups', {displayName: 'Finance', members: [{value: '1'}]});
  await send('PUT', '/directories/birch/mappings/g1', {roles: ['billing']});
  await lookUp('birch', {externalId: '00u1'});
  const page = await openLink(url);
  await page.setViewportSize({width: 1100, height: 600});
  await has(page, 'bob@birch.example');
  await has(page, 'Without a role');
  await save(page, 'go-live');
}

async function webhooks() {
  const receiver = createServer((_request, response) => response.writeHead(500).end('no such team'));
  await once(receiver.listen(0, '127.0.0.1').unref(), 'listening');
  await newCustomer('cedar', 'Cedar');
  const scim = await provider('cedar');
  await scim('POST', '/Users', {userName: 'ann@cedar.example', displayName: 'Ann Lee', externalId: '00u1'});
  await send('POST', '/webhooks', {url: `http://127.0.0.1:${receiver.address().port}/`});
  await scim('PATCH', '/Users/1', replace('active', false));
  const page = await open({hash: 'webhooks'});
  await page.setViewportSize({width: 1100, height: 548});
  await has(page, 'no such team');
  await save(page, 'webhooks');
}

await run(async function screenshot() {
  try {
    local('up');
    await send('POST', '/roles', {name: 'billing', description: 'Pays'});
    for (const picture of [users, setup, goLive, webhooks])
      if (process.argv.length === 2 || process.argv.includes(picture.name))
        await picture();
  } finally {
    local('down');
    shell('rm -rf build/screenshot');
  }
});
