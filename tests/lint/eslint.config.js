import js from '@eslint/js';
import globals from 'globals';
import typescript from 'typescript-eslint';

export default [
    js.configs.recommended,
    { languageOptions: { globals: globals.browser } },
    // Tests run in Node.js, and pass functions to the browser.
    { files: ['tests/**', 'deploy/**', 'app/clients/**'], languageOptions: { globals: globals.node } },
    ...typescript.configs.recommended.map(config => ({ ...config, files: ['**/*.{ts,tsx}'] })),
];
