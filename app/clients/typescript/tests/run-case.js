// Runs one case of cases.json. The README beside that file has the format.
import { deepStrictEqual as equal } from 'node:assert';
import { createHash } from 'node:crypto';
import { decide } from '../dist/rules/decide.js';
import * as rules from '../dist/rules/ties.js';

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

/** Runs the steps of one case, and checks each outcome. */
export function runCase(defaults, testCase) {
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

/** Runs one case of the list `ties`. */
export function runTieCase(defaults, testCase) {
  const { people, leavers = [], expect } = freeze(testCase);
  const customer = { ...defaults.customer, ...testCase.customer };
  const { has_user: hasUser, ...fields } = { ...defaults.member, ...testCase.member };
  const member = { ...fields, hasUser };
  const hash = (text) =>
    text ? createHash('sha256').update(`${customer.name} ${text}`).digest('hex') : null;
  const tieOf = ({ user_id = null, key, email }) => ({
    login: member.login,
    user_id,
    key_hash: hash(key),
    email_hash: hash(email),
  });

  const stored = testCase.tie ? tieOf(testCase.tie) : rules.blankTie(member.login);
  const known = new rules.People(customer, rules.withLeavers(people, leavers));
  const active = new rules.People(
    customer,
    testCase.active ?? people.filter(({ user }) => user.active),
  );
  const found = known.followOrFindLeaver(member, stored);
  equal(known.follow(member, stored), tieOf(expect.tie));
  equal(found, tieOf(expect.with_leaver ?? expect.tie));
  equal(known.isDeactivated(member, found), expect.deactivated ?? false);
  equal(rules.hasLeft(member, stored, known, active), expect.left ?? false);
  if (expect.nobody) equal(known.tieToNobody(member), tieOf(expect.nobody));
}
