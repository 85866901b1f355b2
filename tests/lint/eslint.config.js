import { readdirSync, readFileSync } from 'node:fs';
import js from '@eslint/js';
import globals from 'globals';
import typescript from 'typescript-eslint';

const LAYERS = readFileSync(new URL('layers', import.meta.url), 'utf8').trim().split('\n');

/** Keeps a folder of the TypeScript library from importing a later one, or an entry point. */
function layerRule(layer, index) {
    const banned = [...LAYERS.slice(index + 1), 'index', 'testing'];
    if (layer !== 'members') banned.push('client'); // Members is built on the class Rollcall.
    const pattern = {
        regex: `^(\\.\\./)+(${banned.join('|')})[./]`,
        message: `${layer} may import only the layers before it in tests/lint/layers.`,
    };
    return {
        files: [`app/clients/typescript/src/${layer}/**/*.ts`],
        rules: { 'no-restricted-imports': ['error', { patterns: [pattern] }] },
    };
}

/** A room of the console may import only these. The customer's page thus never loads the staff's code. */
const ROOMS = { parts: ['parts'], directory: ['parts', 'directory'], setup: ['parts', 'directory', 'setup'] };
const CONSOLE = readdirSync(new URL('../../app/console', import.meta.url));

function roomRules([room, allowed]) {
    const banned = CONSOLE.filter(name => !allowed.includes(name)).map(RegExp.escape);
    return ['*.js', '*/*.js'].map((files, depth) => {
        const pattern = {
            regex: `^(\\.\\./){${depth + 1}}(${banned.join('|')})(/|$)`,
            message: `app/console/${room} may import only from ${allowed.join(', ')}.`,
        };
        return {
            files: [`app/console/${room}/${files}`],
            rules: { 'no-restricted-imports': ['error', { patterns: [pattern] }] },
        };
    });
}

export default [
    js.configs.recommended,
    { languageOptions: { globals: globals.browser } },
    // Tests run in Node.js, and pass functions to the browser.
    { files: ['tests/**', 'deploy/**', 'app/clients/**'], languageOptions: { globals: globals.node } },
    ...typescript.configs.recommended.map(config => ({ ...config, files: ['**/*.{ts,tsx}'] })),
    ...LAYERS.map(layerRule),
    ...Object.entries(ROOMS).flatMap(roomRules),
];
