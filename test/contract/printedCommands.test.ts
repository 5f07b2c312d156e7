import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { globSync } from 'glob';
import { repositoryRoot } from '../programs/folders';
import { commandBlocksOf, looseCommandsOf } from '../support/printedCommands';

const read = (name: string): string => readFileSync(join(repositoryRoot, name), 'utf8');
const groupsOf = (text: string, pattern: RegExp) =>
  [...text.matchAll(pattern)].map(([, ...groups]) => groups.join(': '));

const PAGES = ['README.md', 'docs/guide.md', 'docs/kubernetes-in-cluster.md'];

const NOT_RUN_BY_A_TEST = [
  // These two start the tests, and are their first step.
  'README.md: npm test',
  'README.md: npm run package',
  // It would replace the build that the other tests use. test/integration/sandbox starts its samples.
  'README.md: npm start',
];

const BLOCKS_NOT_RUN = {
  'docs/install.md: Install the extension':
    'It would replace the build that the other tests use. test/package/vsix installs that build.',
  'docs/upsun.md: Test a restore':
    'Only a Git integration on Upsun makes an environment of the pushed branch.',
};

function allTests(): string {
  return globSync('test/{integration,e2e,package,support}/**/*.ts', { cwd: repositoryRoot })
    .map(read)
    .join('\n');
}

describe('The commands of the README and of the pages to copy from', () => {
  it('are each run by a test, if they are outside of a block', () => {
    const run = groupsOf(allTests(), /printedIn\(\s*'(.+?)',\s*'(.+?)'/g);
    const printed = PAGES.flatMap((page) => {
      const blocks = groupsOf(read(page), /^```sh\n(.*?)^```$/gms).join('');
      return looseCommandsOf(page)
        .filter((command) => !blocks.includes(` ${command}\n`))
        .map((command) => `${page}: ${command}`);
    });
    assert.deepEqual(new Set([...run, ...NOT_RUN_BY_A_TEST]), new Set(printed));
  });
});

describe('The blocks of commands in the manual', () => {
  const pages = [
    'README.md',
    'CHANGELOG.md',
    ...globSync('docs/**/*.md', { cwd: repositoryRoot, posix: true }),
  ];

  it('are each run by a test, or listed with a reason', () => {
    const blocks = groupsOf(allTests(), /printedBlock\(\s*'(.+?)',\s*['"](.+?)['"][,)]/g);
    const sections = groupsOf(allTests(), /printedSection\(\s*'(.+?)',\s*['"](.+?)['"][,)]/g);
    const notRun = pages.flatMap((page) =>
      commandBlocksOf(page)
        .filter(({ section }) => !sections.includes(`${page}: ${section}`))
        .map(({ name }) => `${page}: ${name}`)
        .filter((block) => !blocks.includes(block)),
    );
    assert.deepEqual(notRun.sort(), Object.keys(BLOCKS_NOT_RUN).sort());
  });

  it('are all marked as `sh` or `console`, so that none is overlooked', () => {
    for (const page of pages)
      for (const language of groupsOf(read(page), /^ *```(.*)\n[^]*?^ *```$/gm))
        assert.match(language, /^(sh|console|ini|jsonc?|yaml|hcl|python|text)$/, page);
  });
});
