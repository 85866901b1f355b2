// TypeScript's part of network_test.py. Each line of the input is a call, and gets a line of output.
import { createInterface } from 'node:readline';
import { inspect } from 'node:util';

const folder = process.argv[2];
const { Api } = await import(`${folder}/http/api.js`);
const { Rollcall } = await import(`${folder}/index.js`);

const calls = {
  request: (url, token, timeout, method, body) =>
    new Api({ url, token, timeoutMs: 1000 * timeout }).request(method, '/x?q=1', body ?? undefined),

  async verify(...webhook) {
    const { verify } = await import(`${folder}/http/webhook.js`);
    return verify(...webhook);
  },

  link_by_own_transport(url, token, fails) {
    async function fetch(target, { headers }) {
      if (fails) throw Object.assign(new Error('no route'), { request: { headers } });
      return new Response(JSON.stringify({ url: target }));
    }
    return new Rollcall({ url, token, fetch }).link('acme');
  },
};

for await (const line of createInterface({ input: process.stdin })) {
  const [name, ...parameters] = JSON.parse(line);
  try {
    console.log(JSON.stringify(await calls[name](...parameters)));
  } catch (error) {
    const logged = inspect(error, { depth: null });
    console.log(JSON.stringify({ error: error.name, message: error.message, logged }));
  }
}
