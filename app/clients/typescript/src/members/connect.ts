// Connects a customer whose sign-ins the library need not see.
import { pathOf, unlessMissing } from '../api.js';
import { connect, validateProvider, validateSignIn, type ConnectOptions } from '../connect.js';
import type { Engine } from '../engine.js';
import { isUnknown } from '../forget.js';
import type { Connect, Customer, Provider } from '../records.js';
import { issuersOf } from '../rules/issuers.js';
import { Comparison } from './compare.js';

export type MembersConnectOptions = Partial<ConnectOptions> & {
  provider: Provider;
  /** The customer's name on the set-up page of a new directory. */
  name?: string;
};

export async function connectMembers<C>(
  engine: Engine<C>,
  customer: string,
  options: MembersConnectOptions,
): Promise<void> {
  const { api } = engine;
  const path = pathOf(customer);
  const known = await engine.read(customer, (store) => store.customer());
  const step = stepOf(known, options);
  const directory = await api
    .request<{ checks_sign_ins?: boolean }>('GET', path)
    .catch(unlessMissing);
  if (isUnknown(known)) {
    if (directory) {
      throw new Error(
        `The library has not followed the directory ${customer}. Delete it first, in the console or by \`forget\` with an admin token.`,
      );
    }
    // This stores the customer's record, so that the new directory's first webhooks count.
    await engine.write(
      customer,
      async (writer) => writer.survey.begin(writer.customer),
      'catch_up',
    );
  }

  const settings = { display_name: options.name, ...options.settings };
  await connect(engine, customer, step, { ...options, settings }, async () => {
    const comparison = await Comparison.begin(engine, customer);
    return comparison.findUnlisted(await comparison.compareAll());
  });

  const checksSignIns = step.issuer !== null;
  if (checksSignIns !== (directory?.checks_sign_ins ?? true)) {
    // An older cluster lacks this setting. Its set-up page then merely asks for a sign-in.
    await api.tryRequest('PATCH', path, { checks_sign_ins: checksSignIns });
  }
}

/** Once a customer has an issuer, a call that only wants a new link must not drop it. */
function stepOf(known: Customer, { provider, issuer, claim }: MembersConnectOptions): Connect {
  validateProvider(provider);
  if (issuer) return validateSignIn({ provider, issuer, claim });
  if (!known.issuer) return { provider, issuer: null, claim: null };
  if (provider !== known.provider) {
    throw new TypeError(`${known.name} has an issuer, so name the new provider's \`issuer\` too.`);
  }
  return validateSignIn({
    provider,
    issuer: issuersOf(known),
    claim: claim ?? known.claim ?? undefined,
  });
}
