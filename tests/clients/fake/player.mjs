// TypeScript's twin of player.py.
import { json } from 'node:stream/consumers';
import { FakeServer } from '../../../deploy/examples/app/dist/rollcall-client/testing/index.js';

const fake = new FakeServer(JSON.parse(process.argv[2]));
const handles = new Map();

async function request(method, path, body) {
    const response = await fake.options.fetch(fake.options.url + path, { method, body: JSON.stringify(body) });
    return [response.status, JSON.parse(await response.text())];
}

function act({ customer, target, call, values, options }) {
    const receiver = target ? handles.get(target) : fake.customer(customer);
    const method = call.replace(/_(.)/g, (_, letter) => letter.toUpperCase());
    const given = ['add', 'remove'].includes(call) ? values.map(id => handles.get(id)) : values;
    try {
        const made = receiver[method](...given, options);
        if (made) handles.set(made.id, made);
        return made?.id ?? null;
    } catch (error) {
        if (error.constructor !== Error) throw error;
        return 'refused';
    }
}

for (const step of await json(process.stdin)) {
    const result = step.request ? await request(...step.request) : act(step);
    const events = [];
    await fake.deliver(body => events.push(JSON.parse(body)));
    console.log(JSON.stringify({ result, events }));
}
