// Runs the guide's members.js, whose text is the argument. django_host.py is the same in Python.
// A line of the input has a number and a command. Its answer has the value and the logged errors.
import { createInterface } from 'node:readline';
import { format } from 'node:util';
import { plainFetch } from '../thrift.js';

const errors = [];
console.error = (...parts) => errors.push(format(...parts));
globalThis.fetch = plainFetch;

const locate = path => JSON.stringify(new URL(path, import.meta.url));
const source = process.argv[2]
    .replace("'rollcall-client'", locate('../../../deploy/examples/app/dist/rollcall-client/index.js'))
    .replace("'./db.js'", locate('db.js'));
const { members } = await import(`data:text/javascript,${encodeURIComponent(source)}`);

const commands = {
    migrate: () => members.migrate(),
    connect: (org, options) => members.connect(org, options),
    receive: members.receive,
    catch_up: members.catchUp,
    status: org => members.status(org),
    disconnect: org => members.disconnect(org),
    forget: org => members.forget(org),
};

for await (const line of createInterface({ input: process.stdin })) {
    const [number, command, ...parameters] = JSON.parse(line);
    const value = await commands[command](...parameters).catch(console.error);
    console.log(JSON.stringify([number, [value, errors.splice(0)]]));
}
