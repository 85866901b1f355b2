// Uses the API through the types that openapi-typescript generates. It must compile without casts.
import createClient from 'openapi-fetch';
import type {components, paths} from './api.js';
import {Receiver} from './receiver.js';

type User = components['schemas']['User'];

function expect(got: unknown, wanted: unknown): void {
  if (JSON.stringify(got) !== JSON.stringify(wanted))
    throw new Error(`got ${JSON.stringify(got)}, wanted ${JSON.stringify(wanted)}`);
}

// Looks Dee up, and lets a receiver begin late. The directory has one user so far.
async function integrate(baseUrl: string, headers: Record<string, string>): Promise<void> {
  const api = createClient<paths>({baseUrl}), path = {directory: 'acme'}, receiver = new Receiver();
  const provide = (kind: string, body: object) => fetch(`${baseUrl}/directories/acme/scim/v2/${kind}`,
    {method: 'POST', headers: {...headers, 'Content-Type': 'application/scim+json'}, body: JSON.stringify(body)});
  await provide('Users', {userName: 'dee', externalId: '00u1'});
  await provide('Groups', {displayName: 'Sales', members: [{value: '2'}]});

  const found = await api.GET('/directories/{directory}/scim/v2/Users', {headers, params: {path, query: {filter: 'userName eq "Dee"'}}});
  expect(found.data?.Resources[0].groups?.map(group => group.value), ['g1']);
  const feed = await api.GET('/directories/{directory}/changes', {params: {path, query: {view: 'scim'}}});
  expect(feed.data?.changes.map(change => 'type' in change && change.type), ['User', 'User', 'Group', 'Member']);

  const hook = await api.POST('/webhooks', {body: {url: await receiver.listen(), sync: true, batch: 10}});
  if (!hook.data?.secret) throw new Error(hook.error?.detail);
  receiver.secret = hook.data.secret;
  const params = {path: {id: hook.data.id}};

  async function received(): Promise<string[]> {
    for (;;) {
      const {data} = await api.GET('/webhooks/{id}', {params});
      if (data?.waiting === 0 && data.syncing === 0) return [...receiver.copyOf('acme').rows.keys()].sort();
      await new Promise(done => setTimeout(done, 50));
    }
  }

  expect(await received(), ['1', '2', 'g1', 'g1/2']);
  await provide('Groups', {displayName: 'All', members: [{value: 'g1'}]});
  await api.DELETE('/directories/{directory}/users/{id}', {params: {path: {...path, id: 2}}});
  expect(await received(), ['1', 'g1', 'g2', 'g2/g1']);
  receiver.copyOf('acme').rows.set('99', {stamp: 1, value: {}});
  await api.POST('/webhooks/{id}/sync', {params});
  expect(await received(), ['1', 'g1', 'g2', 'g2/g1']);
  receiver.close();
}

export async function tour(baseUrl: string): Promise<void> {
  const api = createClient<paths>({baseUrl});
  const copy = new Map<number, User>();

  async function create(name: string, email: string): Promise<User> {
    const header = {'Idempotency-Key': crypto.randomUUID()};
    const {data, error} = await api.POST('/users', {params: {header}, body: {name, email}});
    if (error) throw new Error(error.detail);
    return data;
  }

  // Applies the next page of the feed to the copy, and returns the cursor behind it.
  async function follow(since?: string): Promise<string> {
    const {data, error} = await api.GET('/changes', {params: {query: {since, wait: 60}}});
    if (error) throw new Error(error.detail);
    for (const change of data.changes) {
      if (change.deleted) copy.delete(change.id);
      else copy.set(change.user.id, change.user);
    }
    return data.next;
  }

  const ann = await create('Ann', 'ann@example.org');
  const bob = await create('Bob', 'bob@example.org');
  const taken = await api.POST('/users', {body: {name: 'Eve', email: ann.email}});
  expect(taken.error?.type, '/problems/email-taken');

  const patched = await api.PATCH('/users/{id}', {
    params: {path: {id: ann.id}},
    body: {name: 'Ann Lee', email: null},
  });
  expect(patched.data, {id: ann.id, name: 'Ann Lee'});

  const page = await api.GET('/users', {params: {query: {limit: 1, after: ann.id}}});
  expect(page.data?.map(user => user.id), [bob.id]);

  const cursor = await follow();
  expect(copy.size, 2);
  const waiting = follow(cursor);
  await api.DELETE('/users/{id}', {params: {path: {id: bob.id}}});
  await waiting;
  expect([...copy.values()], (await api.GET('/users')).data);

  await api.POST('/directories', {body: {name: 'acme'}});
  const okta = await api.POST('/tokens', {body: {name: 'okta', role: 'write', directory: 'acme'}});
  const cid = await api.POST('/directories/{directory}/users', {
    params: {path: {directory: 'acme'}},
    headers: {Authorization: `Bearer ${okta.data?.token}`},
    body: {name: 'Cid'},
  });
  expect(cid.data, {id: 1, name: 'Cid'});
  await integrate(baseUrl, {Authorization: `Bearer ${okta.data?.token}`});
  console.log(copy.get(ann.id)?.name);
}
