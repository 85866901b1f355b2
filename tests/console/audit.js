// The story of the audit log.

import {at, button, go, has, isAccessible, lacks, open, send, shell} from './browser.js';

// The filter takes any part of a customer's name, and the whole name of a directory that is gone.
async function findsDirectories(page) {
  const filter = page.getByLabel('Customer or directory');
  await send('POST', '/directories', {name: 'acorn'});
  await send('POST', '/directories', {name: 'gone'});
  await send('DELETE', '/directories/gone?confirm=gone');
  for (const [text, said] of [['Nobody Ltd', 'No directory has this name.'], ['Acme <b>Mills', 'Records of Acme'], ['gone', 'Records of gone'],
    ['ac', 'Which directory do you mean?']]) {
    await filter.fill(text);
    await has(page, said);
  }
  await isAccessible(page, 'audit-choices');
  await button(page, 'Acme <b>Mills</b> (acme)').click();
  await has(page, 'The directory acme was created');
}

export async function audit() {
  const page = await open({hash: 'audit'});
  await has(page, 'There are no records.');
  const {token} = await send('POST', '/tokens', {name: 'ann', role: 'admin'});
  await send('POST', '/directories', {name: 'acme', display_name: 'Acme', match: 'userName'}, token);
  await send('PATCH', '/directories/acme', {display_name: 'Acme <b>Mills</b>'}, token);
  await send('POST', '/tokens', {name: 'okta', role: 'write', directory: 'acme'}, token);
  await send('POST', '/webhooks', {url: `${at}/${'copy'.repeat(30)}?key=hush`, headers: {Key: 'hush'}, paused: true}, token);
  await send('DELETE', '/webhooks/1', undefined, token);
  await has(page, 'Endpoint 1 was deleted by ann.');
  await has(page, `The URL was ${at}/copy`);
  await has(page, 'Until then, it sent the header Key.');
  await has(page, 'The display name was set to Acme.');
  await has(page, 'The display name changed from Acme to Acme <b>Mills</b>.');
  await send('PATCH', '/directories/acme', {match: 'externalId', live: false});
  shell('"$ROLLCALL_BIN/rollcallctl" directory reclaim acme --socket $D/node-1/raft.sock');
  await has(page, 'The attribute that matches people changed from user name to external ID. It began a rehearsal.');
  await has(page, 'The directory acme was reclaimed for this cluster by rollcallctl.');
  await lacks(page, 'hush');
  await isAccessible(page, 'audit');

  await has(page, 'Made with token 1, “ann”.');
  await findsDirectories(page);
  await lacks(page, 'was deleted');
  await page.waitForURL(/directory=acme/);   // A periodic load may apply the filter before the URL has it.
  await page.reload();
  await has(page, 'Token 2, “okta”, was created in acme');
  await lacks(page, 'was deleted');

  for (let days = 1; days <= 25; days++)
    await send('PATCH', '/directories/acme', {history_days: days});
  await go(page, 'Webhooks');
  await go(page, 'Audit');
  await has(page, 'changed from 24 to 25');
  await button(page, 'Older').click();
  await has(page, 'was deleted');
  await button(page, 'Newer').click();
  await lacks(page, 'was deleted');
  await page.getByLabel('Who, what').fill('ann endpoint');
  await has(page, 'was deleted');
  await lacks(page, 'The directory');
}
