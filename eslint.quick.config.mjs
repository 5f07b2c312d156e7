// The rules that need no types: what `npm test` has time for. `npm run lint` has all of them.
import tseslint from 'typescript-eslint';
import all from './eslint.config.mjs';

export default [
  ...all,
  { ...tseslint.configs.disableTypeChecked, files: ['**/*.{ts,tsx}'] },
  { files: ['**/*.{ts,tsx}'], linterOptions: { reportUnusedDisableDirectives: 'off' } },
];
