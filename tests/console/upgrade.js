// Both pages behind a balancer at the port BALANCER, whose hosts have two releases. tests/e2e/api/console_upgrade_test.py runs this.

import {has, openLink, rows, send} from './browser.js';
import {openAs} from './warnings.js';

export async function mixedReleases() {
  const base = `http://127.0.0.1:${process.env.BALANCER}`;
  // A request that passes the balancer needs a token, so tokens are created at the cluster's own front.
  const {token} = await send('POST', '/tokens', {name: 'link', role: 'setup', directory: 'acme', may_map: true});
  for (let load = 0; load < 2; load++) {
    const setup = await openLink(`${base}/setup/#${token}`), staff = await openAs('admin', base);
    await has(setup, 'Which identity provider');
    await has(rows(staff), 'acme');
    await Promise.all([setup.close(), staff.close()]);
  }
}
