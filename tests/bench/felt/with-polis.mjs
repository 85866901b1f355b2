// Fills the Express guide's tables from Polis's webhooks, with one statement for each event or call.
// A session holds its account's epoch, which a deactivation raises.
import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import express from 'express';
import pg from 'pg';

const { CUSTOMER, WEBHOOK_SECRET } = process.env;
const ADD_ACCOUNT = `
  INSERT INTO accounts (customer, user_id, key, email, open, roles)
  VALUES ($1, $2, $3, $4, $5, '{editor}') ON CONFLICT DO NOTHING`;
const UPDATE_ACCOUNT = `
  WITH updated AS (
    UPDATE accounts SET key = $3, email = $4, open = $5, epoch = epoch + CAST(NOT $5 AS int)
    WHERE customer = $1 AND user_id = $2 RETURNING id
  )
  DELETE FROM team_members USING teams
  WHERE NOT $5 AND account = (SELECT id FROM updated) AND team = teams.id AND group_id IS NOT NULL`;
const ADD_TEAM = 'INSERT INTO teams (customer, group_id, name) VALUES ($1, $2, $3)';
const ADD_MEMBER = `
  INSERT INTO team_members SELECT accounts.id, teams.id FROM accounts, teams
  WHERE teams.customer = $1 AND group_id = $2 AND user_id = $3 ON CONFLICT DO NOTHING`;

const pool = new pg.Pool();

/** @param {{ event: string, tenant: string, data: object }} message */
async function apply({ event, tenant, data }) {
  if (event === 'user.created' || event === 'user.updated') {
    const sql = event === 'user.created' ? ADD_ACCOUNT : UPDATE_ACCOUNT;
    await pool.query(sql, [tenant, data.id, data.raw.externalId, data.email, data.active]);
  } else if (event === 'group.created') {
    await pool.query(ADD_TEAM, [tenant, data.id, data.name]);
  } else if (event === 'group.user_added') {
    await pool.query(ADD_MEMBER, [tenant, data.group.id, data.id]);
  }
}

export const webhook = [
  express.raw({ type: '*/*', limit: '4mb' }),
  async ({ headers, body }, response) => {
    const [, time, signature] = /t=(\d+),s=(\w+)/.exec(headers['boxyhq-signature']);
    const expected = createHmac('sha256', WEBHOOK_SECRET).update(`${time}.${body}`);
    assert.equal(signature, expected.digest('hex'));
    await apply(JSON.parse(body));
    response.sendStatus(200);
  },
];

/** @param {{ sub: string }} claims */
export async function admit(claims) {
  const sql = 'SELECT id, epoch FROM accounts WHERE customer = $1 AND key = $2 AND open';
  const { rows } = await pool.query(sql, [CUSTOMER, claims.sub]);
  return rows[0];
}

/** @param {{ id: number, epoch: number }} session */
export async function accountOf({ id, epoch }) {
  const sql = 'SELECT id, customer, email, roles FROM accounts WHERE id = $1 AND epoch = $2';
  const { rows } = await pool.query(sql, [id, epoch]);
  return rows[0] ?? null;
}
