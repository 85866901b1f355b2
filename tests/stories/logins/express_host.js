// Runs the guide's members.js, whose text is the argument. django_host.py is the same in Python.
// A line of the input has a number and a command. Its answer has the value and the logged errors.
import { AsyncLocalStorage } from 'node:async_hooks';
import { createInterface } from 'node:readline';
import { format } from 'node:util';
import { plainFetch } from '../thrift.js';

const errors = [];
console.error = (...parts) => errors.push(format(...parts));

// A slow timer stops before each deletion and each answer, until the story advances it.
const slowTimer = new AsyncLocalStorage();
let reportStop = null;
let proceed = null;

async function stopBefore(what) {
    if (!slowTimer.getStore()) return;
    await new Promise(resolve => {
        proceed = resolve;
        reportStop(what);
    });
}

let isCutOff = false;

globalThis.fetch = async (url, init) => {
    if (isCutOff) throw new TypeError('broken by the story');
    if (init.method === 'DELETE') await stopBefore('deletion');
    const response = await plainFetch(url, init);
    await stopBefore('answer');
    return response;
};

async function runTimer(org) {
    await members.catchUp(org).catch(console.error);
    proceed = null;
    reportStop(null);
}

/** Starts or continues the slow timer. Resolves to its next stop, or to null once it has ended. */
function advanceTimer(org) {
    return new Promise(resolve => {
        reportStop = resolve;
        if (proceed) proceed();
        else slowTimer.run(true, runTimer, org);
    });
}

async function finishTimer() {
    while (proceed) await advanceTimer();
}

async function loseDisconnect(org) {
    isCutOff = true;
    try {
        await members.disconnect(org);
    } finally {
        isCutOff = false;
    }
}

const copy = process.env.LIBRARIES;
const library = copy ? `${copy}/typescript/dist` : '../../../deploy/examples/app/dist/rollcall-client';
const locate = path => JSON.stringify(new URL(path, import.meta.url));
const source = process.argv[2]
    .replace("'rollcall-client'", locate(`${library}/index.js`))
    .replace("'./db.js'", locate('db.js'));
const { members } = await import(`data:text/javascript,${encodeURIComponent(source)}`);

const commands = {
    migrate: () => members.migrate(),
    connect: (org, options) => members.connect(org, options),
    try_connect: (org, options) => members.connect(org, options).then(() => null, String),
    advance_timer: advanceTimer,
    finish_timer: finishTimer,
    receive: members.receive,
    catch_up: members.catchUp,
    accept: (org, email, flags) => members.accept(org, email, { expires: new Date('2999'), ...flags }),
    due: org => members.due(org),
    status: org => members.status(org),
    disconnect: org => members.disconnect(org),
    lose_disconnect: loseDisconnect,
    forget: org => members.forget(org),
};

for await (const line of createInterface({ input: process.stdin })) {
    const [number, command, ...parameters] = JSON.parse(line);
    const value = await commands[command](...parameters).catch(console.error);
    console.log(JSON.stringify([number, [value, errors.splice(0)]]));
}
