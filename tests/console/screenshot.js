// Makes the pictures of the README and the guides, from a new cluster with invented companies: `make screenshot`.
// Arguments choose among the functions below.

import {once} from 'node:events';
import {createServer} from 'node:http';
import {at, get, has, open, openLink, provider, replace, run, screen, send, shell} from './browser.js';

const local = command => shell(`ROLLCALL_BRAND='Example Notes' deploy/local ${command} --dir build/screenshot --port $P`);

/**
 * A server's system font is much wider than a desktop's, so the pictures use Lato where it is installed.
 * @param {import('playwright-core').Page} page @param {string} name @param {object} [options]
 */
async function save(page, name, options) {
  await page.locator('html').evaluate(root => root.style.setProperty('font-family', 'Lato, system-ui'));
  await page.screenshot({path: `docs/pictures/${name}.png`, ...options});
}

async function newCustomer(name, display_name, more) {
  const roles = (await get('/roles')).map(role => role.name);
  for (const role of ['admin', 'member'].filter(wanted => !roles.includes(wanted)))
    await send('POST', '/roles', {name: role});
  await send('POST', '/directories', {name, display_name, match: 'externalId', live: false, ...more});
  const help = {return_url: 'https://notes.example/', contact: 'help@notes.example'};
  return (await send('POST', '/tokens', {name: 'it', role: 'setup', directory: name, may_map: true, ...help})).url;
}

async function users() {
  shell(`deploy/examples/companies.py ${at}`);
  const page = await open({hash: 'directories/alder-mills/users'});
  await page.setViewportSize({width: 1100, height: 549});
  await has(page, 'Alder Mills');
  await has(page, 'of 180 users');
  await has(page, /^Running$/);
  await save(page, 'console');
}

async function setup() {
  const page = await openLink(await newCustomer('acme', 'Acme', {provider: 'okta', leavers_lose_groups: true, checks_sign_ins: false}));
  await page.setViewportSize({width: 1100, height: 520});
  await has(page, 'Steps for Okta');
  await save(page, 'setup', {fullPage: true});
}

async function goingLive() {
  const url = await newCustomer('birch', 'Birch Logistics',
    {provider: 'okta', leavers_lose_groups: true, checks_sign_ins: false, default_role: 'member'});
  const scim = await provider('birch');
  for (let i = 1; i <= 142; i++)
    await scim('POST', '/Users', {userName: `person-${i}@birch.example`, externalId: `00u${i}`, displayName: i === 142 ? 'Test Person' : undefined});
  for (const name of ['Marta Lindqvist', 'Daniel Okafor', 'Priya Raman', 'Tom Whitfield'])
    await send('POST', '/directories/birch/users', {name, email: `${name.toLowerCase().replace(' ', '.')}@birch.example`});
  for (const displayName of ['IT', 'Finance', 'Sales', 'Dispatch', 'Drivers', 'Support'])
    await scim('POST', '/Groups', {displayName, members: [{value: '1'}]});
  await send('PUT', '/directories/birch/mappings/g1', {roles: ['admin']});
  await scim('PATCH', '/Users/142', replace('active', false));
  const {newest} = await get('/directories/birch/report');
  await send('PUT', '/directories/birch/report', {connected: true, sequence: newest, remaining: 0, unmanaged: 6});
  const page = await openLink(url);
  await page.setViewportSize({width: 1140, height: 600});
  for (const text of ['Tom Whitfield', 'cannot remove 2 members', 'A removal has arrived', '1 more notice'])
    await has(page, text);
  await save(page, 'going-live', {fullPage: true});
}

async function webhooks() {
  const receiver = createServer((_request, response) => response.writeHead(500).end('no such team'));
  await once(receiver.listen(0, '127.0.0.1').unref(), 'listening');
  await newCustomer('cedar', 'Cedar');
  const scim = await provider('cedar');
  await scim('POST', '/Users', {userName: 'ann@cedar.example', displayName: 'Ann Lee', externalId: '00u1'});
  await send('POST', '/webhooks', {url: `http://127.0.0.1:${receiver.address().port}/`, since: 'now'});
  await scim('PATCH', '/Users/1', replace('active', false));
  const page = await open({hash: 'webhooks'});
  await page.setViewportSize({width: 1100, height: 520});
  await has(page, 'no such team');
  await save(page, 'webhooks');
}

await run(async function screenshot() {
  screen.deviceScaleFactor = 2;
  try {
    local('up');
    for (const picture of [users, setup, goingLive, webhooks])
      if (process.argv.length === 2 || process.argv.includes(picture.name))
        await picture();
  } finally {
    local('down');
    shell('rm -rf build/screenshot');
  }
});
