// A customer's members and teams in the application's own tables.
import type { Group } from './rollcall-client/index.js';
import { db, type Account } from './store.js';

export type Team = { name: string; members: string[] };

/** These teams own no data. Otherwise keep a closed team, and reopen it if its `key` returns. */
export function saveTeam({ customer, id, name, open }: Group): void {
  if (open) {
    db.prepare('REPLACE INTO teams VALUES (?, ?, ?)').run(customer, id, name);
  } else {
    db.prepare('DELETE FROM teams WHERE customer = ? AND id = ?').run(customer, id);
  }
}

export function setTeams(customer: string, account: string, teams: string[]): void {
  db.prepare('DELETE FROM team_members WHERE account = ?').run(account);
  for (const team of teams) {
    db.prepare('INSERT INTO team_members VALUES (?, ?, ?)').run(customer, team, account);
  }
}

export function teamsOf(customer: string): Team[] {
  const teams = db
    .prepare('SELECT id, name FROM teams WHERE customer = ? ORDER BY name')
    .all(customer);
  return teams.map(({ id, name }) => ({
    name: String(name),
    members: namesIn(customer, String(id)),
  }));
}

function namesIn(customer: string, team: string): string[] {
  const sql = `SELECT coalesce(name, email) AS name FROM team_members JOIN accounts ON id = account
               WHERE team_members.customer = ? AND team = ? ORDER BY 1`;
  return db
    .prepare(sql)
    .all(customer, team)
    .map((row) => String(row.name));
}

export function hasActiveMember(customer: string, email: string): boolean {
  const sql = 'SELECT 1 FROM accounts WHERE customer = ? AND email = ? AND active';
  return db.prepare(sql).get(customer, email) !== undefined;
}

export function findMember(customer: string, id: string): Account | undefined {
  const sql = 'SELECT * FROM accounts WHERE customer = ? AND id = ?';
  return db.prepare(sql).get(customer, id) as Account | undefined;
}

export function deleteAccount(id: number): void {
  db.prepare('DELETE FROM team_members WHERE account = ?').run(id);
  db.prepare('DELETE FROM sessions WHERE account = ?').run(id);
  db.prepare('DELETE FROM accounts WHERE id = ?').run(id);
}
