// Requests to the stack at the port P. They need no browser.

import assert from 'node:assert/strict';
import {execFileSync} from 'node:child_process';

export const at = `http://127.0.0.1:${process.env.P}`;

export function shell(command) {
  return execFileSync('bash', ['-c', command], {encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit']});
}

export async function get(path) {
  const response = await fetch(at + path);
  assert.equal(response.status, 200, path);
  return response.json();
}

// Sends a request that must succeed, and returns its JSON.
export async function send(method, path, body, token) {
  const response = await fetch(path.startsWith('/') ? at + path : path, {
    method, headers: {'Content-Type': 'application/json', ...token && {Authorization: `Bearer ${token}`}}, body: JSON.stringify(body)});
  const text = await response.text();
  assert.ok(response.ok, `${method} ${path}: ${text}`);
  return text && JSON.parse(text);
}
export const add = user => send('POST', '/users', user);

// Gives a user a new external ID, unless it names one. That may be undefined.
export const withKey = user => ({externalId: crypto.randomUUID(), ...user});

// Returns a function that sends SCIM requests to a directory, as its provider would. A customer's users get external IDs.
export async function provider(directory = 'default', admin) {
  const {token} = await send('POST', '/tokens', {name: 'idp', role: 'write', directory}, admin);
  const needsKey = (method, path) => directory !== 'default' && method === 'POST' && path === '/Users';
  return (method, path, body) =>
    send(method, `/directories/${directory}/scim/v2${path}`, needsKey(method, path) ? withKey(body) : body, token);
}

// Looks a person up as the vendor's application does at a sign-in, and returns the answer.
export async function lookUp(directory, query) {
  const {token} = await send('POST', '/tokens', {name: 'app', role: 'read'});
  const url = `${at}/directories/${directory}/access?${new URLSearchParams(query)}`;
  const response = await fetch(url, {headers: {Authorization: `Bearer ${token}`}});
  return response.status === 204 ? null : response.json();
}
export const replace = (path, value) => ({Operations: [{op: 'replace', path, value}]});
