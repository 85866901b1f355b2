// What the stories share: Chromium, the stack that they speak to, and what is expected of every page.

import assert from 'node:assert/strict';
import {readFileSync} from 'node:fs';
import {createRequire} from 'node:module';
import {chromium} from 'playwright-core';
import {at, shell} from './stack.js';

export * from './stack.js';

const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
const pictures = new URL('../../build/console/', import.meta.url).pathname;
const program = shell('command -v chromium-headless-shell || command -v chromium').trim();
let browser;
/** The screen of each new page. */
export const screen = {viewport: {width: 1280, height: 900}, deviceScaleFactor: 1};

// A browser of its own for this page, at the address that people type. Whatever goes wrong in it, and whatever it
// asks of another server, fails the story. A deaf one gets nothing from the feed.
async function newPage(base, isDeaf) {
  const context = await browser.newContext({...screen, permissions: ['clipboard-read']});
  const page = await context.newPage();
  if (isDeaf)
    await page.route('**/changes?*', route => route.abort());
  const fail = what => { throw new Error(`${page.url()}: ${what}`); };
  page.setDefaultTimeout(90000);
  page.on('pageerror', error => fail(error.stack));
  page.on('request', request => request.url().replace(/^blob:/, '').startsWith(base) || fail(`asks ${request.url()}`));
  page.on('console', message => message.type() === 'error' && !/^Failed to load resource/.test(message.text())
    && fail(message.text()));
  return page;
}

// Opens a set-up link. Its page must send no Referer, have its secret in no URL, and need nothing under /console/.
export async function openLink(url) {
  const page = await newPage(url.split('/setup')[0]);
  page.on('request', request => {
    assert.ok(!request.headers().referer);
    assert.doesNotMatch(request.url().split('#')[0], /rcd_|\/console\//);
  });
  await page.goto(url);
  return page;
}

export async function open({isDeaf = false, base = at, hash = ''} = {}) {
  const page = await newPage(base, isDeaf);
  await page.goto(`${base}/${hash && `#/${hash}`}`);
  assert.ok(page.url().startsWith(`${base}/console/`));
  return page;
}

// A text is there, or is there no more: soon.
const visible = (place, text) => place.getByText(text).filter({visible: true}).first();
export const has = (place, text) => visible(place, text).waitFor();
export const lacks = (place, text) => visible(place, text).waitFor({state: 'hidden'});

export const dialog = page => page.getByRole('dialog').last();
export const button = (place, name) => place.getByRole('button', {name, exact: true});
export const link = (place, name) => place.getByRole('link', {name, exact: true}).first();
export const field = (place, name) => place.getByRole('textbox', {name, exact: true});
export const rows = page => page.locator('.list tbody');
export const titled = (page, name) => page.getByRole('heading', {level: 1, name}).waitFor();
export const menu = page => page.getByRole('navigation').getByRole('link').allTextContents();
export const search = (page, text) => page.locator('#view').getByRole('searchbox').fill(text);

export async function go(page, name) {
  await link(page.getByRole('navigation'), name).click();
  await titled(page, name);
}

export const isIn = (page, directory) => has(page.locator('#directory-name'), directory);

// Opens a directory from the list, and then one of its tabs.
export async function goInto(page, directory, tab) {
  await go(page, 'Directories');
  await link(rows(page), directory).click();
  await go(page, tab);
}

// Presses a button of the page, fills the fields of its dialog, and presses the dialog's own button.
export async function act(page, opener, fields, closer) {
  await button(page.locator('#view'), opener).click();
  for (const [name, text] of Object.entries(fields))
    await field(dialog(page), name).fill(text);
  await button(dialog(page), closer).click();
}

/** Opens the fold on a directory's overview, unless it is open. @param {import('playwright-core').Page} page */
export async function showMoreActions(page) {
  const summary = page.getByText('More actions', {exact: true});
  if (!await summary.evaluate(element => element.parentElement.open))
    await summary.click();
}

export async function copy(page, what) {
  await button(page, `Copy ${what}`).last().click();
  return page.evaluate(() => navigator.clipboard.readText());
}

export const picture = (page, name) => page.screenshot({path: `${pictures}${name}.png`, fullPage: !name.includes('dialog')});

const VIEWS = [{colorScheme: 'light', width: 1280}, {colorScheme: 'dark', width: 400}];
let checks = 0;

// Nothing is cut off in light on a screen, nor in dark on a phone. Leaves a picture of each.
// axe costs as much as the rest of a story, and the pages share their styles. So it judges the two views in turns.
export async function isAccessible(page, name) {
  const size = page.viewportSize(), judged = VIEWS[checks++ % VIEWS.length];
  await page.emulateMedia({reducedMotion: 'reduce'});
  if (!await page.evaluate('Boolean(window.axe)'))
    await page.evaluate(axe);
  for (const view of VIEWS) {
    const {colorScheme, width} = view;
    await page.emulateMedia({colorScheme});
    await page.setViewportSize({width, height: 900});
    if (process.env.CONSOLE_PICTURES !== 'no')
      await picture(page, `${name}-${colorScheme}-${width}`);
    assert.ok(await page.evaluate('document.documentElement.scrollWidth <= innerWidth'), `${name} is wider than ${width}`);
    if (view !== judged)
      continue;
    // Describing the elements that pass would cost more than checking them.
    const violations = await page.evaluate('axe.run({resultTypes: ["violations"]}).then(result => result.violations)');
    assert.deepEqual(violations.flatMap(({id, nodes}) => nodes.map(node => `${id}: ${node.html}: ${node.failureSummary}`)), []);
  }
  await page.emulateMedia({colorScheme: null, reducedMotion: null});
  await page.setViewportSize(size);
}

/** Opens a page without the console's checks. @param {string} url */
export async function visit(url) {
  const page = await browser.newPage();
  await page.goto(url);
  return page;
}

export async function run(story) {
  browser = await chromium.launch({executablePath: program, args: ['--disable-gpu']});
  try {
    await story();
  } catch (error) {
    for (const [i, page] of browser.contexts().flatMap(context => context.pages()).entries())
      await picture(page, `failed-${story.name}-${i}`).catch(() => {});
    throw error;
  } finally {
    await browser.close();
  }
}
