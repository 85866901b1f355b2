// The back office.
import type { Provider } from 'rollcall-client';
import { db, rollcall } from './rollcall.js';
import { setting } from './settings.js';

const USAGE =
  'Usage: manage.js connect CUSTOMER PROVIDER [NAME] | remove CUSTOMER ID | catch-up CUSTOMER';

async function connect(customer: string, provider: Provider, displayName: string): Promise<void> {
  await rollcall.migrate();
  for (const { id, name, email } of await db.user.findMany({ where: { customer } })) {
    if (await rollcall.get(customer, id)) continue;
    await rollcall.add(customer, id, { name, email });
  }
  const issuer = `${setting('POLIS_URL')}#${customer}`;
  const leftOut = await rollcall.connect(customer, {
    issuer,
    provider,
    claim: 'rollcall_key',
    settings: { display_name: displayName },
  });
  console.log('Left out:', leftOut);
  console.log('Set-up link:', await rollcall.link(customer));
}

async function remove(customer: string, id: string): Promise<void> {
  await db.$transaction(async (tx) => {
    await rollcall.within(tx).remove(customer, id);
    await tx.user.delete({ where: { customer, id } });
  });
}

const [command, customer, argument, displayName = customer] = process.argv.slice(2);
if (command === 'connect' && argument) {
  await connect(customer, argument as Provider, displayName);
} else if (command === 'remove' && argument) {
  await remove(customer, argument);
} else if (command === 'catch-up' && customer) {
  await rollcall.catchUp(customer);
} else {
  console.error(USAGE);
  process.exitCode = 2;
}
await db.$disconnect();
