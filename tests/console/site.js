// Opens every page of the site that `make docs` has built. `make check-docs` runs this.

import assert from 'node:assert/strict';
import {once} from 'node:events';
import {readFileSync} from 'node:fs';
import express from 'express';
import {isAccessible, run, visit} from './browser.js';

/** @typedef {import('playwright-core').Page} Page */

const ROOT = new URL('../../', import.meta.url).pathname;
const COLUMNS = 120;
// All pages share one template, so axe reads only these: a picture, code, tables and lists.
const AUDITED = ['index', 'reference/accounts'];

/** @param {Page} page @param {string} selector @param {string} property */
function styles(page, selector, property) {
  const read = (nodes, name) => nodes.map(node => getComputedStyle(node).getPropertyValue(name));
  return page.locator(selector).evaluateAll(read, property);
}

/** @param {Page} page */
async function fits(page) {
  await page.setViewportSize({width: 400, height: 900});
  // The theme hides what overflows the document, so the article's container is measured too.
  const widths = await page.locator('html, .md-content').evaluateAll(all => all.map(one => one.scrollWidth));
  assert.ok(Math.max(...widths) <= 400, `${page.url()} is wider than a phone`);
  const unreachable = await page.locator('pre:not([tabindex="0"]), pre > code').evaluateAll(blocks => blocks
    .filter(block => block.scrollWidth > block.clientWidth)
    .map(block => block.textContent));
  assert.deepEqual(unreachable, [], `${page.url()} has code that a keyboard may not be able to scroll`);

  await page.setViewportSize({width: 1280, height: 900});
  const cut = await page.locator('pre, pre > code').evaluateAll(blocks => blocks
    .filter(block => block.scrollWidth > block.clientWidth || block.getBoundingClientRect().right > innerWidth)
    .map(block => block.textContent));
  assert.deepEqual(cut, [], `${page.url()} cuts code off`);
}

/** @param {Page} page The guide for Express, whose shell commands are indented blocks. */
async function codeIsReadable(page) {
  for (const language of ['js', 'sql', 'sh']) {
    const colours = new Set(await styles(page, `.language-${language} span`, 'color'));
    assert.ok(colours.size >= 3, `${language} is not highlighted`);
  }
  const lines = await page.locator('pre > code').first().evaluate((block, columns) => {
    block.innerHTML = `<span>${'x'.repeat(columns)}</span>`;
    return block.firstChild.getClientRects().length;
  }, COLUMNS);
  assert.equal(lines, 1, `${COLUMNS} columns do not fit`);
}

/** @param {Page} page */
async function looksLikeTheConsole(page) {
  const ofConsole = name => readFileSync(`${ROOT}app/console/${name}`, 'utf8');
  const [accent] = await styles(page, 'article', '--md-typeset-a-color');
  assert.ok(ofConsole('console.css').includes(`--accent: ${accent};`), `the console has no accent ${accent}`);
  const icon = await fetch(await page.locator('link[rel=icon]').evaluate(link => link.href));
  assert.equal(await icon.text(), ofConsole('icon.svg'));
}

/** @param {Page} page */
async function searches(page) {
  await page.getByText('Type to start searching').waitFor({state: 'attached'});
  await page.getByRole('textbox', {name: 'Search'}).pressSequentially('standby');
  await page.locator('.md-search-result a[href*="operate/backup.html"]').first().waitFor();
}

/** @param {string} base @param {string[]} urls The pages in the navigation. */
async function hasSdkReferences(base, urls) {
  const {docs} = await (await fetch(`${base}search/search_index.json`)).json();
  for (const path of ['reference/typescript.html', 'reference/python.html']) {
    assert.ok(urls.includes(base + path), `the navigation lacks ${path}`);
    assert.ok(docs.some(entry => entry.location === `${path}#members`), `the search lacks ${path}`);
  }
}

async function site() {
  const server = express().use(express.static(`${ROOT}build/docs`)).listen(0, '127.0.0.1').unref();
  await once(server, 'listening');
  const base = `http://127.0.0.1:${server.address().port}/`;
  const page = await visit('about:blank');
  const faults = [];
  page.on('pageerror', error => faults.push(error.stack));
  page.on('response', response => response.status() >= 400 && faults.push(`${response.url()} is missing`));
  await page.route(url => !url.href.startsWith(base), route => {
    faults.push(`${page.url()} asks ${route.request().url()}`);
    return route.abort();
  });

  await page.goto(base);
  await looksLikeTheConsole(page);
  const urls = await page.locator('.md-nav__link[href$=".html"]').evaluateAll(links => links.map(link => link.href));
  assert.ok(urls.length > AUDITED.length);
  await hasSdkReferences(base, urls);
  await searches(page);
  // Each page would index the whole manual again, which takes longer than its checks.
  await page.route('**/workers/search.*', route => route.fulfill({contentType: 'text/javascript', body: ''}));

  await page.goto(`${base}guides/express.html`);
  await codeIsReadable(page);
  for (const name of AUDITED) {
    await page.goto(`${base}${name}.html`);
    await isAccessible(page, `site-${name.replace('/', '-')}`);
  }
  for (const url of urls) {
    await page.goto(url);
    await fits(page);
  }
  assert.deepEqual(faults, []);
  console.log(`  OK    the site: ${urls.length} pages in a browser`);
}

await run(site);
