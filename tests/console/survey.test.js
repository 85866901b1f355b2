// The decisions of app/console/directory/profiles/survey.js. They need neither a browser nor a server.

import assert from 'node:assert/strict';
import {readFileSync} from 'node:fs';
import {test} from 'node:test';

// Node takes the console's files as modules only beside a package.json that says so.
const source = readFileSync(new URL('../../app/console/directory/profiles/survey.js', import.meta.url), 'base64');
const {assess, isFound, proposalOf} = await import(`data:text/javascript;base64,${source}`);

const ENTRA = true, OKTA = false;

/** Each row has a person's manager under each choice that finds one, or is null if no manager was sent. */
function surveyOf(...rows) {
  const people = rows.map((row, i) => ({
    id: `${i}`, sent: row ? 'value' : undefined, managers: Object.fromEntries(Object.entries(row ?? {}).map(([by, id]) => [by, {id}])),
  }));
  return {people, received: [{people: rows.filter(Boolean).length}]};
}
const proposed = (...args) => proposalOf(assess(...args))?.by;
const conflicting = surveyOf({id: 'ann'}, {id: 'bo', employeeNumber: 'bo'}, {id: 'cy', employeeNumber: 'di'});

test('the choice that finds the most is recommended, and the tick waits for it', () => {
  const survey = surveyOf({userName: 'ann', email: 'ann'}, {email: 'bo'});
  assert.equal(proposed(survey, 'userName'), 'email');
  assert.equal(assess(survey, 'userName').isDone, false);
  assert.equal(assess(survey, 'email').isDone, true);
});

test('a tie keeps the choice in use, and otherwise goes to a permanent ID', () => {
  const survey = surveyOf({userName: 'ann', employeeNumber: 'ann'});
  assert.equal(proposed(survey, 'userName'), undefined);
  assert.equal(proposed(survey, 'externalId'), 'employeeNumber');
});

test('a choice that finds nobody is never recommended', () => {
  assert.equal(assess(surveyOf({}), 'email', ENTRA).recommended, undefined);
  assert.equal(proposed(surveyOf({userName: 'ann', email: 'bo'}), 'externalId', ENTRA), undefined);
});

test('a conflict for one person withholds the recommendation, and names that person', () => {
  for (const provider of [OKTA, undefined]) {
    const {recommended, conflict, isDone} = assess(conflicting, 'externalId', provider);
    assert.deepEqual([recommended, conflict.person.id, isDone], [undefined, '2', false]);
  }
});

test('a conflict between two lesser choices does not withhold it', () => {
  assert.equal(proposed(surveyOf({email: 'ann'}, {email: 'ann'}, {id: 'bo', employeeNumber: 'cy'}), 'externalId'), 'email');
});

test('in a conflict, Entra ID gets the SCIM ID even if that finds fewer', () => {
  assert.equal(proposed(surveyOf({id: 'ann', employeeNumber: 'bo'}, {employeeNumber: 'cy'}), 'externalId', ENTRA), 'id');
});

test('a conflicting choice that finds more does not take the tick away', () => {
  assert.equal(assess(conflicting, 'employeeNumber').isDone, true);
});

test('Okta never gets the SCIM ID, although an unassigned manager causes no conflict', () => {
  const survey = surveyOf({id: 'ann', employeeNumber: 'ann'}, {id: 'stranger'});
  assert.equal(proposed(survey, 'externalId', OKTA), 'employeeNumber');
  assert.equal(assess(survey, 'employeeNumber', OKTA).isDone, true);
  assert.equal(proposed(surveyOf({id: 'stranger'}), 'externalId', OKTA), undefined);
});

test('only Entra ID is proposed the SCIM ID', () => {
  const survey = surveyOf({id: 'ann'}, {id: 'bo'});
  assert.deepEqual([ENTRA, OKTA, undefined].map(provider => proposed(survey, 'externalId', provider)), ['id', undefined, undefined]);
  assert.equal(proposed(surveyOf({id: 'ann', employeeNumber: 'ann'}), 'externalId'), 'employeeNumber');
});

test('under an unknown provider, the SCIM ID is left to the customer, and takes no tick away', () => {
  const survey = surveyOf({id: 'ann', employeeNumber: 'ann'}, {id: 'stranger'});
  assert.equal(assess(survey, 'externalId').isUndecided, true);
  assert.deepEqual(['externalId', 'employeeNumber', 'id'].map(by => assess(survey, by).isDone), [false, true, true]);
});

test('the SCIM ID gets no tick under Okta while another choice conflicts with it', () => {
  assert.deepEqual([OKTA, ENTRA, undefined].map(provider => assess(conflicting, 'id', provider).isDone), [false, true, true]);
});

test('under Entra ID, a choice that conflicts with the SCIM ID gets no tick', () => {
  for (const by of ['externalId', 'employeeNumber']) {
    const {isDone, isSuspect} = assess(surveyOf({id: 'ann', [by]: 'bo'}), by, ENTRA);
    assert.deepEqual([isDone, isSuspect], [false, true]);
    assert.equal(assess(surveyOf({id: 'ann', [by]: 'ann'}), by, ENTRA).isDone, true);
  }
});

test('the SCIM ID is unproven unless it is known what the provider sends', () => {
  assert.deepEqual([OKTA, ENTRA, undefined].map(provider => assess(conflicting, 'id', provider).unproven?.by), [undefined, undefined, 'id']);
});

test('the tick needs each attribute for half of the people', () => {
  const isDone = (...counts) => assess({...surveyOf(null, null, null, null), received: counts.map(people => ({people}))}, 'id').isDone;
  assert.deepEqual([isDone(2, 4), isDone(1, 4), isDone(4, 0)], [true, false, false]);
  assert.equal(assess(surveyOf(), 'id').isDone, false);
});

test('the tick needs half of the managers who were sent', () => {
  assert.equal(assess(surveyOf({id: 'ann'}, {}, null), 'id').isDone, true);
  assert.equal(assess(surveyOf({id: 'ann'}, {}, {}), 'id').isDone, false);
});

test('people whose manager was not found are listed before those without one', () => {
  assert.deepEqual(assess(surveyOf(null, {id: 'ann'}, {email: 'bo'}), 'id').withoutManager.map(({id}) => id), ['2', '0']);
});

test('a manager without an external ID is found unless the directory matches by it', () => {
  assert.deepEqual(['userName', 'externalId'].map(match => isFound({id: '1', externalId: null}, match)), [true, false]);
});
