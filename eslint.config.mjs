import js from '@eslint/js';
import tseslint from 'typescript-eslint';
import { noCycle } from './scripts/eslintNoCycle.mjs';

const impatient = [
  {
    regex: '^node:fs/promises$',
    importNames: ['open', 'rename', 'rm', 'unlink'],
    message:
      'Another program may have the file open for a moment: src/host/fs/retryingFs.ts waits.',
  },
  { regex: '^write-file-atomic$', message: 'src/host/fs/retryingFs.ts has it, and waits.' },
];
const restrict = (patterns) => ({
  'no-restricted-imports': 'off',
  '@typescript-eslint/no-restricted-imports': ['error', { patterns: [...impatient, ...patterns] }],
});

const editor = {
  regex: '^vscode$',
  message: 'Only src/vscode and src/extension.ts know the editor.',
};
const network = {
  regex: '^(node:)?(net|http|https|http2|tls|dgram)$|^dockerode$',
  message: 'The core reaches no network; an adapter does.',
};
const outward = {
  regex: String.raw`\.\./(systems|archives|databases|host|servers|flows|openpgp|restic|backupFolder|runtime|vscode|cli)/`,
  message: 'The core imports nobody: say what is needed as a port.',
};
const heavy = {
  regex: '^(openpgp|dockerode|execa|prom-client)$',
  allowTypeImports: true,
  message: 'Heavy: import() it where it is used.',
};
const nothing = {
  regex: String.raw`^(?!\./|damerau-levenshtein$)`,
  message: 'What all others use rests on nobody.',
};
const callers = {
  regex: '(^|/)(vscode|cli|webview)(/|$)',
  message: 'Nothing below the callers imports them.',
};

export default tseslint.config(
  { ignores: ['.cache', 'dist', 'out', 'node_modules', 'test-output'] },
  js.configs.recommended,
  {
    files: ['src/**/*.{ts,tsx}'],
    extends: [tseslint.configs.strictTypeChecked],
    languageOptions: {
      parserOptions: { project: true, tsconfigRootDir: import.meta.dirname },
    },
    rules: {
      '@typescript-eslint/restrict-template-expressions': [
        'error',
        { allowNumber: true, allowBoolean: true },
      ],
      '@typescript-eslint/no-confusing-void-expression': ['error', { ignoreArrowShorthand: true }],
      'no-console': 'error',
    },
  },
  // Rules that need types would take minutes for the tests.
  {
    files: ['test/**/*.ts'],
    extends: [tseslint.configs.strict],
    rules: {
      '@typescript-eslint/no-unused-expressions': 'off',
      'no-restricted-syntax': [
        'error',
        {
          selector:
            'ExpressionStatement > CallExpression:matches([callee.property.name=/^(rejects|doesNotReject)$/], [callee.name=/^(rejects|waitFor)$/])',
          message: 'Without await, the test ends before this is checked.',
        },
      ],
    },
  },
  {
    files: ['src/**/*.{ts,tsx}', 'test/**/*.ts'],
    rules: {
      '@typescript-eslint/consistent-type-imports': [
        'error',
        { disallowTypeAnnotations: false, fixStyle: 'inline-type-imports' },
      ],
      'no-duplicate-imports': 'error',
      '@typescript-eslint/no-unused-vars': [
        'error',
        { argsIgnorePattern: '^_', varsIgnorePattern: '^_' },
      ],
      eqeqeq: 'error',
    },
  },
  {
    files: ['src/**/*.{ts,tsx}'],
    plugins: { local: { rules: { 'no-cycle': noCycle } } },
    rules: { 'local/no-cycle': 'error' },
  },
  { files: ['src/core/**/*.ts'], rules: restrict([editor, network, outward, heavy]) },
  {
    files: [
      'src/{systems,archives,databases,host,servers,flows,openpgp,restic,backupFolder,runtime,sheets}/**/*.ts',
    ],
    rules: restrict([editor, callers, heavy]),
  },
  { files: ['src/runtime/messages/**/*.ts'], rules: restrict([editor, network, outward, heavy]) },
  { files: ['src/text/**/*.ts'], rules: restrict([nothing]) },
  // Exceptions: the file that wraps file calls with retries, and the lazily loaded files that re-export heavy packages.
  {
    files: [
      'src/host/fs/retryingFs.ts',
      'src/host/programs/startProgram.ts',
      'src/systems/docker/engine/dockerode.ts',
    ],
    rules: { '@typescript-eslint/no-restricted-imports': 'off' },
  },
  {
    files: ['src/cli/**/*.ts'],
    rules: {
      ...restrict([
        editor,
        heavy,
        { regex: '(^|/)vscode(/|$)', message: 'The command line knows no editor.' },
      ]),
      'no-console': 'off',
    },
  },
  {
    files: ['src/cli/agent/promClient.ts'],
    rules: { '@typescript-eslint/no-restricted-imports': 'off' },
  },
  {
    files: ['src/vscode/**/*.ts', 'src/extension.ts'],
    rules: restrict([
      heavy,
      network,
      {
        regex: '(^|/)cli(/|$)',
        message: 'The editor does not import the other callers.',
      },
    ]),
  },
  {
    files: ['src/vscode/**/*.ts', 'src/extension.ts'],
    ignores: ['src/vscode/ui/{ui,typedPick,progress,tooltip,messages/showMessage}.ts'],
    rules: {
      'no-restricted-syntax': [
        'error',
        {
          selector:
            'MemberExpression[property.name=/^(show(Error|Warning|Information)Message|(show|create)QuickPick|(show|create)InputBox|withProgress|setStatusBarMessage)$/]',
          message:
            'Text could become a link or an icon: use services.ui or src/vscode/ui/progress.ts.',
        },
        {
          selector:
            'NewExpression[callee.property.name="MarkdownString"], MemberExpression[property.name="appendMarkdown"]',
          message: 'Text could become Markdown: use src/vscode/ui/tooltip.ts.',
        },
      ],
    },
  },
  {
    files: ['src/{systems,databases,core/operations,core/policy}/**/*.ts'],
    // Its problems have the same fields, but are no lines of a plan.
    ignores: ['src/core/policy/policyStatus.ts'],
    rules: {
      'no-restricted-syntax': [
        'error',
        {
          selector:
            'Property[key.name="severity"] ~ Property[key.name="code"][value.type="Literal"]',
          message: 'Use info, warning or blocker, so that the compiler checks the code.',
        },
      ],
    },
  },
  { files: ['src/**/*.script.js'], languageOptions: { sourceType: 'script' } },
  { files: ['**/*.cjs'], languageOptions: { globals: { __dirname: 'readonly' } } },
  {
    files: ['**/*.{mjs,cjs}'],
    languageOptions: {
      globals: {
        Buffer: 'readonly',
        process: 'readonly',
        console: 'readonly',
        URL: 'readonly',
        setTimeout: 'readonly',
      },
    },
  },
);
