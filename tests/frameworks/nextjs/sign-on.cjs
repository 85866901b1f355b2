// Passes Google's claims through the example's options, in the order of NextAuth's callback route.
// life_test.py runs this in the built example, after it has compiled lib/auth.ts.
const assert = require('node:assert/strict');
const {randomUUID} = require('node:crypto');
const {resolve} = require('node:path');
const {after, test} = require('node:test');

process.env.GOOGLE_CLIENT_ID = process.env.GOOGLE_CLIENT_SECRET = 'unused';
const {authOptions} = require(resolve('.next/test/auth.js'));
const {db, pool} = require(resolve('.next/test/db.js'));
const {logins} = require(resolve('.next/test/members.js'));
const {default: handleCallback} = require(resolve('node_modules/next-auth/core/lib/callback-handler.js'));

after(() => pool.end());

const newEmail = () => `${randomUUID()}@maple.example`;
const isVerified = async (id) => (await logins.login(db, 'maple', id)).verified;

/** Returns the login's id and the session's token, or null after a refusal. */
async function signOn(email, {sessionToken, ...others} = {}) {
  const {adapter, callbacks, events, providers} = authOptions;
  const google = providers.find(({id}) => id === 'google');
  const claims = {sub: email, email, email_verified: true, hd: 'maple.example', picture: 'a.png', ...others};
  const profile = google.profile(claims);
  const account = {provider: 'google', type: 'oauth', providerAccountId: claims.sub, id_token: 'token'};
  if (!await callbacks.signIn({user: profile, account, profile: claims})) return null;
  const options = {adapter, events, provider: {...google, ...google.options},
    session: {strategy: 'database', maxAge: 60, generateSessionToken: randomUUID}};
  const {user, session} = await handleCallback({sessionToken, profile, account, options});
  await events.signIn({user, account, profile});
  return {id: user.id, sessionToken: session.sessionToken};
}

test('single sign-on verifies the login that it creates', async () => {
  assert.ok(await isVerified((await signOn(newEmail())).id));
});

test('a provisioned login opens, also after its linked account has ended', async () => {
  const email = newEmail();
  const id = await logins.addLogin(db, 'maple', email, 'Ann');
  assert.equal((await signOn(email)).id, id);
  await logins.endCredentials(db, 'maple', id);
  assert.equal(await db.account.count({where: {userId: id}}), 0);
  assert.equal((await signOn(email)).id, id);
});

test('an email that Google does not prove is refused', async () => {
  assert.equal(await signOn(newEmail(), {email_verified: false}), null);
  assert.equal(await signOn(newEmail(), {hd: undefined}), null);
});

test("verifying a login ends a stranger's session and linked account", async () => {
  const stranger = await signOn(newEmail());
  const email = newEmail();
  await db.user.update({where: {id: stranger.id}, data: {email, emailVerified: null}});
  await signOn(newEmail(), {sessionToken: stranger.sessionToken});
  assert.ok(!await isVerified(stranger.id));

  assert.equal((await signOn(email)).id, stranger.id);
  assert.ok(await isVerified(stranger.id));
  assert.equal(await db.session.count({where: {sessionToken: stranger.sessionToken}}), 0);
  assert.equal(await db.account.count({where: {userId: stranger.id}}), 1);
});
