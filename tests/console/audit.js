// The story of the audit log.

import {at, button, go, has, isAccessible, lacks, open, search, send} from './browser.js';

export async function audit() {
  const page = await open({hash: 'audit'});
  await has(page, 'There are no records.');
  const {token} = await send('POST', '/tokens', {name: 'ann', role: 'admin'});
  await send('POST', '/directories', {name: 'acme', display_name: 'Acme'}, token);
  await send('PATCH', '/directories/acme', {display_name: 'Acme <b>Mills</b>'}, token);
  await send('POST', '/tokens', {name: 'okta', role: 'write', directory: 'acme'}, token);
  await send('POST', '/webhooks', {url: `${at}/${'copy'.repeat(30)}?key=hush`, headers: {Key: 'hush'}, paused: true}, token);
  await send('DELETE', '/webhooks/1', undefined, token);
  await has(page, 'webhook.deleted 1 by ann');
  await has(page, `url: ${at}/copy`);
  await has(page, 'display_name: Acme → Acme <b>Mills</b>');
  await lacks(page, 'hush');
  await isAccessible(page, 'audit');

  await search(page, 'acme');
  await lacks(page, 'webhook.deleted');
  await page.reload();
  await has(page, 'token.created 2 in acme');
  await lacks(page, 'webhook.deleted');

  for (let days = 1; days <= 25; days++)
    await send('PATCH', '/directories/acme', {history_days: days});
  await go(page, 'Webhooks');
  await go(page, 'Audit');
  await has(page, 'history_days: 24 → 25');
  await button(page, 'Older').click();
  await has(page, 'webhook.deleted');
  await button(page, 'Newer').click();
  await lacks(page, 'webhook.deleted');
}
