// An application with `Members` and the fake server. shop.py is the Python twin.
import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { Members, sqlite } from 'rollcall-client';
import { FakeServer } from 'rollcall-client/testing';
import { openDatabase, readRow, signUp, store } from './login-store.js';

/** Unlike the store's own method, it reads only the wanted rows, so that large tests stay quick. */
function members(db, org, ids) {
  if (!ids) return store.members(db, org);
  return ids.map((id) => readRow(db, id)).filter((row) => row?.roles[org]);
}

export class Shop {
  fake = new FakeServer();
  db = openDatabase();
  failures = [];
  requests = [];
  /** `edit(method, path, status, body)` may return another status and body for the library. */
  edit = () => null;

  static async open(options = {}) {
    const shop = new Shop();
    shop.members = new Members({
      ...shop.fake.options,
      database: sqlite(shop.db),
      fetch: (url, init) => shop.#fetch(url, init),
      logins: { ...store, members },
      roles: ['admin', 'member'],
      failed: (error) => shop.failures.push(error),
      ...options,
    });
    await shop.members.migrate();
    return shop;
  }

  async #fetch(url, init) {
    const path = url.slice(this.fake.options.url.length);
    this.requests.push(`${init.method} ${path}`);
    const response = await this.fake.options.fetch(url, init);
    const answer = [response.status, JSON.parse(await response.text())];
    const [status, body] = (await this.edit(init.method, path, ...answer)) || answer;
    return { ...response, status, text: async () => JSON.stringify(body) };
  }

  async ask(method, path, body) {
    const { url, fetch } = this.fake.options;
    const response = await fetch(url + path, { method, body: JSON.stringify(body) });
    return JSON.parse(await response.text());
  }

  /** Connects a customer, whose people have their emails in a verified domain of its name. */
  async connect(name) {
    await this.members.connect(name);
    const customer = this.fake.customer(name);
    customer.verify(`${name}.example`);
    await this.members.catchUp(name);
    return customer;
  }

  invite(customer, name, { verified = true } = {}) {
    const login = signUp(this.db, { email: `${name}@${customer}.example`, verified });
    store.addMember(this.db, customer, login, ['member']);
    return login;
  }

  makeOwner(customer, login) {
    store.setRoles(this.db, customer, login, ['member'], ['owner']);
  }

  names(customer) {
    const emails = store.members(this.db, customer).map(({ email }) => email);
    return emails.map((email) => email.split('@')[0]).sort();
  }

  async isConfirmed(customer) {
    const report = await this.ask('GET', `/directories/${customer}/report`);
    return report.sequence === report.newest && report.remaining === 0;
  }

  async run() {
    this.requests.length = 0;
    await this.members.catchUp();
    assert.deepEqual(this.failures, []);
  }

  /** Sends a webhook that the fake does not, such as a part of a sync. */
  receive(directory, type, sequence, data) {
    const body = JSON.stringify({ type, directory, sequence, data });
    const sent = String(Math.floor(Date.now() / 1000));
    const key = Buffer.from(this.fake.options.secret.replace('whsec_', ''), 'base64');
    const digest = createHmac('sha256', key).update(`id.${sent}.${body}`).digest('base64');
    const signature = { 'webhook-timestamp': sent, 'webhook-signature': `v1,${digest}` };
    return this.members.receive(body, { 'webhook-id': 'id', ...signature });
  }
}
