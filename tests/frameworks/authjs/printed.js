// The code that docs/reference/libraries.md prints for applications to copy.

import assert from 'node:assert/strict';
import {readFileSync} from 'node:fs';

const page = readFileSync(new URL('../../../docs/reference/libraries.md', import.meta.url), 'utf8');

/** Imports the block of code whose first line names this file. @param {string} file */
function load(file) {
  const block = page.split('```').find(part => part.startsWith(`js\n// ${file}\n`));
  assert.ok(block, `The page does not print ${file}.`);
  return import(`data:text/javascript,${encodeURIComponent(block.slice('js'.length))}`);
}

export const {openNeon} = await load('neon.js');
export const {sequelize} = await load('sequelize.js');
export const {typeorm} = await load('typeorm.js');
