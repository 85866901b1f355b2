// Moving about the set-up page.

import {button, has} from './browser.js';

const entries = page => page.getByRole('navigation', {name: 'Steps'});
export const entry = (page, title) => entries(page).getByRole('button').filter({hasText: title});
export const stages = page => entries(page).locator('li span').allTextContents();
export const ticks = page => entries(page).locator('.done span').allTextContents();
export const highlighted = page => page.locator('.primary:visible').allTextContents();
export const isAt = (page, title) => has(entries(page).locator('[aria-current]'), title);
export const isDone = (page, title) => entry(page, title).getByRole('img', {name: 'Done'}).waitFor();

// Runs in the page. Most stories ask whether a step has a notice, and not whether that is its most important one.
function unfoldNotices() {
  const unfold = () => document.querySelectorAll('#panel .more-notices:not([open])').forEach(fold => fold.setAttribute('open', ''));
  globalThis.unfolder ??= new MutationObserver(unfold);
  globalThis.unfolder.observe(document.body, {childList: true, subtree: true});
  unfold();
}

// A click could miss, because entries appear as people arrive. But a key does not wait for a dialog to close, and would
// go to the button that has opened the dialog.
export async function openStep(page, title, {unfolds = true} = {}) {
  await page.locator('dialog[open]').waitFor({state: 'detached'});
  await entry(page, title).press('Enter');
  if (unfolds)
    await page.evaluate(unfoldNotices);
}

// Chooses a provider, and goes on to its steps.
export async function choose(page, name) {
  await openStep(page, 'Choose your provider');
  await page.getByRole('radio', {name, exact: true}).check();
  await button(page, 'Continue').click();
}

export async function askToGoLive(page) {
  await openStep(page, 'Go live');
  await button(page, 'Review and go live').click();
}
