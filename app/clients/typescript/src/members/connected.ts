// Lists the customers that are connected to an identity provider.
import type { Sql } from '../storage/sql.js';

export async function connectedCustomers<C>(sql: Sql<C>): Promise<string[]> {
  const rows = await sql.rows('SELECT name, data FROM rollcall_customers');
  const connected = rows.filter(({ data }) => JSON.parse(data).connected);
  return connected.map(({ name }) => name).sort();
}
