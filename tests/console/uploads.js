// What the stories about files share: a customer, and choosing and applying a file on its set-up page.

import {readFileSync} from 'node:fs';
import {button, get, has, openLink, send} from './browser.js';

export const ACME = '/directories/acme', STEP = 'Send a file', APPLY = 'Apply these changes';
export const PREVIEWS = '**/source/preview?*', CONFIRMATIONS = '**/source/file?*';
export const SAMPLE = readFileSync(new URL('../../app/console/sample.csv', import.meta.url), 'utf8');

export const without = (text, ...ids) => text.split('\n').filter(line => !ids.includes(Number(line.split(',')[0]))).join('\n');
export const withLeaver = text => text.replace('Sales,Active,2019-05-20,', 'Sales,Terminated,2019-05-20,2024-06-28');
export const list = (page, kind) => page.locator(`[data-list=${kind}]`);
export const column = (page, name) => page.getByRole('combobox', {name: `Use of the column ${name}`, exact: true});
export const setting = (page, name) => page.getByRole('combobox', {name, exact: true});
export const meaning = (page, status) => setting(page, `Meaning of ${status}`);
export const activeUsers = async () => (await get(ACME)).active_users;
export const writeTokens = async () => (await get('/tokens')).filter(({role}) => role === 'write').map(({name}) => name);
export const isPreviewed = page => page.locator('#plan:not(.busy)').waitFor();
export const totals = (page, text) => has(page.locator('#plan:not(.busy) .figures'), text);
export const hasFocus = locator => locator.and(locator.page().locator(':focus')).waitFor();

export const newLink = async () => (await send('POST', '/tokens', {name: 'link', role: 'setup', directory: 'acme', may_map: true})).url;

export async function newCustomer(more) {
  await send('POST', '/directories', {name: 'acme', display_name: 'Acme Mills', match: 'externalId', checks_sign_ins: false, provider: 'file', ...more});
  const page = await openLink(await newLink());
  await page.locator('#stages [aria-current]').waitFor();
  return page;
}

/** Chooses a file that has this content, or the file at a path. */
export async function pick(page, content, name = 'people.csv') {
  const chooser = page.waitForEvent('filechooser');
  await page.getByRole('button', {name: /^Choose (a|another) file$/}).click();
  await (await chooser).setFiles(content.path ?? {name, mimeType: 'text/csv', buffer: Buffer.from(content)});
}

export async function preview(page, content, name) {
  const answered = page.waitForResponse(PREVIEWS);
  await pick(page, content, name);
  await answered;
  await isPreviewed(page);
}

export async function apply(page, result = 'The file is applied') {
  await button(page, APPLY).click();
  await has(page.locator('#file-result'), result);
}

export async function customerWithSample(more) {
  const page = await newCustomer(more);
  await preview(page, SAMPLE);
  await apply(page, '8 people joined');
  return page;
}
