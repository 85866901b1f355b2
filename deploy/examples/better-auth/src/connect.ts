// Connects an organization with its members, and prints the set-up link. It needs a `support` token.
import { pool, rollcall } from './rollcall.js';
import { customers } from './settings.js';

const [name, organizationId] = process.argv.slice(2);
const customer = customers.find((one) => one.name === name);
if (!customer || !organizationId) {
  throw new Error('Usage: connect.js CUSTOMER ORGANIZATION_ID, with a name from customers.json.');
}
const { issuer, provider } = customer;

const updated = await pool.query(
  'UPDATE organization SET customer = $1 WHERE id = $2 AND coalesce(customer, $1) = $1 RETURNING name',
  [name, organizationId],
);
if (!updated.rowCount)
  throw new Error(`The organization ${organizationId} is unknown, or another customer's.`);

// An unverified email may be a colleague's, whose user and roles the account would get.
const { rows } = await pool.query(
  `SELECT "user".id, name, CASE WHEN "emailVerified" THEN email END AS email, "accountId" AS subject
   FROM member JOIN "user" ON "user".id = member."userId"
   LEFT JOIN account ON account."userId" = "user".id AND "providerId" = $1
   WHERE "organizationId" = $2`,
  [name, organizationId],
);
for (const { id, ...details } of rows) {
  await rollcall.add(name, id, { ...details, issuer });
}

const settings = { display_name: updated.rows[0].name };
console.log('Left out:', await rollcall.connect(name, { issuer, provider, settings }));
console.log(await rollcall.link(name));
await pool.end();
