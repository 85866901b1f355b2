// The application on Express: `node app.mjs INTEGRATION PORT`.
// A POST to /VERB has a list, and calls that function for each element in turn.
import { createServer } from 'node:http';
import { setTimeout } from 'node:timers/promises';
import express from 'express';

const [file, port] = process.argv.slice(2);
const { webhook, ...integration } = await import(file);
const verbs = { ...integration, awaitRefusal };

/**
 * Checks a session every millisecond until it is refused, and returns the number of checks.
 * @param {unknown} session
 */
async function awaitRefusal(session) {
  let checks = 1;
  while (await integration.accountOf(session)) {
    await setTimeout(1);
    checks++;
  }
  return checks;
}

const app = express();
app.post('/webhook', webhook);
app.post('/:verb', express.json({ limit: '4mb' }), async ({ params, body }, response) => {
  const results = [];
  for (const argument of body) results.push(await verbs[params.verb](argument));
  response.json(results);
});
createServer({ keepAliveTimeout: 0 }, app).listen(Number(port), '127.0.0.1');
