// The rules that need no type information, which are fast enough for `npm test`. `npm run lint` runs all rules.
import tseslint from 'typescript-eslint';
import all from '../eslint.config.mjs';

export default [
  ...all,
  { ...tseslint.configs.disableTypeChecked, files: ['src/**/*.{ts,tsx}'] },
  { files: ['src/**/*.{ts,tsx}'], linterOptions: { reportUnusedDisableDirectives: 'off' } },
];
