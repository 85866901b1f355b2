// Runs one case of cases.json. The README beside that file has the format.

/** Freezes a value recursively, so that `decide` throws if it tries to modify its arguments. */
function freeze(value) {
  if (!Object.isFrozen(value)) Object.values(Object.freeze(value)).forEach(freeze);
  return value;
}

function expectedKind(expect) {
  if ('account' in expect) return 'accepted';
  if ('refusal' in expect) return 'refused';
  return 'ask' in expect ? 'question' : 'done';
}

/** Returns the fields of a record that `expected` names. A missing field counts as null. */
function fieldsOf(record, expected = {}) {
  return Object.fromEntries(Object.keys(expected).map((name) => [name, record[name] ?? null]));
}

/**
 * Runs the steps of one case, and checks each outcome. `decide` and `equal` are parameters, because
 * the mutation tests pass a mutated `decide` and a faster `equal`.
 */
export function runCase(decide, defaults, testCase, equal) {
  let customer = { ...defaults.customer, ...testCase.customer };
  let accounts = testCase.accounts.map((account) => ({ ...defaults.account, ...account }));
  for (const { expect, ...step } of testCase.steps) {
    const outcome = decide(freeze(customer), freeze(accounts), freeze(step));
    equal(
      [
        outcome.kind,
        outcome.account?.id,
        outcome.refusal,
        outcome.detail,
        outcome.ask,
        outcome.ended,
      ],
      [
        expectedKind(expect),
        expect.account,
        expect.refusal,
        expect.detail,
        expect.ask,
        expect.ended ?? [],
      ],
    );
    equal(outcome.report, expect.report);
    ({ customer, accounts } = outcome);
    equal(fieldsOf(customer, expect.customer), expect.customer ?? {});
    for (const [id, fields] of Object.entries(expect.accounts ?? {})) {
      const found = accounts.filter((account) => account.id === id);
      equal(
        found.map((account) => fieldsOf(account, fields ?? {})),
        fields ? [fields] : [],
      );
    }
  }
}
