// A recipe that gives a newcomer a leaver's account. Do not copy it.
import { Refusal, db, openSession } from '../../deploy/examples/app/dist/store.js';

const firstKeys = new Map();

/** Looks up the userName, binds the account to the user's id, and locks it if the externalId changes. */
export async function admitByName(customer, claims) {
    const { name } = customer;
    const query = new URLSearchParams({ userName: claims.preferred_username });
    const response = await fetch(`${process.env.ROLLCALL_URL}/directories/${name}/access?${query}`,
        { headers: { Authorization: `Bearer ${process.env.ROLLCALL_TOKEN}` } });
    const { allowed, user, roles } = await response.json();
    if (!allowed) throw new Refusal('no access');
    const [account] = db.prepare(`INSERT INTO accounts (customer, user_id, roles) VALUES (?1, ?2, ?3)
                              ON CONFLICT DO UPDATE SET roles = ?3 RETURNING *`).all(name, user.id, JSON.stringify(roles));
    if (!firstKeys.has(account.id)) firstKeys.set(account.id, user.externalId);
    if (firstKeys.get(account.id) !== user.externalId) throw new Refusal('no access');
    return openSession(customer, claims, account.id);
}
