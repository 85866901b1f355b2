// A receiver that keeps directories in memory, by the three rules of docs/guides/webhooks.md.
// Its only cast gives the verified body its generated type.
import {once} from 'node:events';
import {createServer} from 'node:http';
import {text} from 'node:stream/consumers';
import {Webhook} from 'standardwebhooks';
import type {components} from './api.js';

type Schemas = components['schemas'];
type Copy = {sequence: number, rows: Map<string, {stamp: number, value: object}>};

function apply(copy: Copy, message: Schemas['Event' | 'SyncPage' | 'SyncFinished']): unknown {
  const {type, sequence, data} = message, {rows} = copy;
  if (type.startsWith('sync.') ? sequence < copy.sequence : sequence <= copy.sequence) return;   // rule 1
  copy.sequence = sequence;
  const store = (key: string, value = {}) => rows.set(key, {stamp: sequence, value});   // rule 2
  switch (type) {
    case 'user.created': case 'user.updated': case 'user.deactivated': case 'user.reactivated':
      return store(data.user.id, data.user);
    case 'user.deleted':
      return rows.delete(data.user.id);
    case 'group.created': case 'group.updated':
      return store(data.group.id, data.group);
    case 'group.deleted':
      return rows.delete(data.group.id);
    case 'group.member_added': case 'group.member_removed': {
      const key = `${data.group.id}/${(data.user ?? data.member)?.id}`;
      return type === 'group.member_added' ? store(key) : rows.delete(key);
    }
    case 'directory.deleted':
      return rows.clear();
    case 'sync.page':
      data.users.forEach(({user}) => store(user.id, user));
      data.groups.forEach(({group}) => store(group.id, group));
      return data.members.forEach(({group, member}) => store(`${group}/${member}`));
    case 'sync.finished':   // rule 3
      return rows.forEach(({stamp}, key) => stamp < data.from && rows.delete(key));
  }
}

export class Receiver {
  secret = '';
  private copies = new Map<string, Copy>();
  private server = createServer(async (request, response) => {
    const headers = Object.fromEntries(Object.entries(request.headers).map(([name, value]) => [name, `${value}`]));
    try {
      this.take(new Webhook(this.secret).verify(await text(request), headers) as Schemas['WebhookBody']);
      response.writeHead(204).end();
    } catch (error) {
      response.writeHead(400).end(`${error}`);
    }
  });

  copyOf(directory: string): Copy {
    const copy = this.copies.get(directory) ?? {sequence: 0, rows: new Map()};
    this.copies.set(directory, copy);
    return copy;
  }

  private take(body: Schemas['WebhookBody']): void {
    if (body.type === 'batch') {
      body.data.forEach(event => this.take(event));
    } else if (body.type === 'sync.directories') {
      const {names, after, through, from} = body.data;
      for (const [name, {sequence}] of this.copies)
        if (name > (after ?? '') && name <= (through ?? name) && !names.includes(name) && sequence < from)
          this.copies.set(name, {sequence: from, rows: new Map()});
    } else if ('sequence' in body) {
      apply(this.copyOf(body.directory), body);
    }
  }

  // Returns the URL.
  async listen(): Promise<string> {
    await once(this.server.listen(0, '127.0.0.1'), 'listening');
    const address = this.server.address();
    return `http://127.0.0.1:${typeof address === 'object' && address?.port}/`;
  }

  close(): void {
    this.server.close().closeAllConnections();
  }
}
