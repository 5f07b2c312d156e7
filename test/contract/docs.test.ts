import { CommanderError } from 'commander';
import assert from 'node:assert/strict';
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parse } from 'yaml';
import { createProgram } from '../../src/cli/program';
import { manifestSchema } from '../../src/core/model/manifest';
import { findJobs } from '../runner/choose';
import { allJobs } from '../runner/jobs';
import { referencePages } from '../support/reference/pages';

const root = join(__dirname, '../../..');
const read = (name: string): string => readFileSync(join(root, name), 'utf8');
const filesIn = (folder: string, ending: string): string[] =>
  readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith(ending))
    .map((name) => join(folder, name));

/** Pages that describe the code. */
const codePages = [
  'ARCHITECTURE.md',
  ...filesIn('src', 'README.md'),
  ...filesIn('scripts', 'README.md'),
];
const pages = [
  'README.md',
  ...codePages,
  'CONTRIBUTING.md',
  'test/README.md',
  'CHANGELOG.md',
  'SECURITY.md',
  ...filesIn('docs', '.md'),
];
/** Pages that only the editor shows. */
const editorPages = filesIn('media', '.md');

/** Returns the first group of each match. The pattern needs the flag `g`. */
function matches(text: string, pattern: RegExp): string[] {
  return [...text.matchAll(pattern)].map(([, first]) => first ?? '');
}

/** Removes code, which contains no links or headings. */
function withoutCode(text: string): string {
  return text
    .replace(/^```[\s\S]*?^```$/gm, '')
    .replace(/^ {4}\S.*$/gm, '')
    .replace(/`[^`\n]+`/g, '');
}

interface WrittenCommand {
  words: string[];
  /** True if the command is on its own line. Within a sentence, arguments may be omitted. */
  isComplete: boolean;
}

/** Finds all commands in a page, except those with placeholders: `[options]`, `<cluster>`, `…`. */
function commandsIn(text: string): WrittenCommand[] {
  const calls = text.matchAll(
    /([`"]?)(?<![\w/.-]|kubectl (?:-n|\w+ namespace) )cluster-backup ((?:"[^"\n]*"|[^|>&;)`\n"])+)/g,
  );
  return [...calls].flatMap(([, quote, text = '']) => {
    // The sentence goes on after a command in quotes.
    const call = quote === '"' ? text.replace(/".*/, '') : text;
    const words =
      call
        .replace(/ #.*/, '')
        .trim()
        .match(/(?:"[^"]*"|\S)+/g) ?? [];
    const isPattern = /[[<…]/.test(call);
    return isPattern
      ? []
      : [{ words: words.map((word) => word.replaceAll('"', '')), isComplete: quote === '' }];
  });
}

const ADVISED_OPTION = /\b(?:add|with|use|give|pass|without|out|or|and) (--[a-z][a-z-]+)/gi;
/** Of etcd's tools and of Docker. */
const FOREIGN_OPTIONS = ['--bump-revision', '--learner', '--wal-dir', '--rm', '--pretty'];

class CommandAccepted extends Error {}

/** Returns the command line's usage error for a command, without running it. */
async function usageErrorOf(words: string[], isWhole: boolean): Promise<string | undefined> {
  const program = await createProgram({
    cli: () => {
      throw new CommandAccepted();
    },
    writeOut: () => undefined,
    writeErr: () => undefined,
  });
  try {
    await program.parseAsync(words, { from: 'user' });
  } catch (error) {
    if (error instanceof CommandAccepted) return undefined;
    if (!(error instanceof CommanderError)) throw error;
    const isShort = /^commander\.(missing|help$)/.test(error.code);
    return error.exitCode === 0 || (isShort && !isWhole) ? undefined : error.message;
  }
  return undefined;
}

describe('the documentation', () => {
  it('has reference pages that match the code', async () => {
    for (const [path, text] of await referencePages()) {
      const found = existsSync(join(root, path)) ? read(path) : '';
      assert.ok(
        found === text,
        `${path} is not what the code says. Run "npm run docs" and commit it.`,
      );
    }
  });

  it('lists exactly the fields of the manifest', () => {
    const section = read('docs/reference/manifest.md')
      .split(/^## /m)
      .find((s) => s.startsWith('The manifest'));
    const documented = matches(section ?? '', /^\| `(\w+)` /gm);
    assert.deepEqual(documented.sort(), Object.keys(manifestSchema.shape).sort());
  });

  it('names only npm scripts and tests that exist', () => {
    const { scripts } = JSON.parse(read('package.json')) as { scripts: Record<string, string> };
    const jobs = allJobs();
    for (const page of pages) {
      const text = read(page);
      for (const name of matches(text, /(?:^ {4}|`)npm (?:run )?([a-z][\w:]*)/gm)) {
        const isOfNpm = ['install', 'uninstall', 'pack'].includes(name);
        assert.ok(name in scripts || isOfNpm, `${page}: npm run ${name}`);
      }
      for (const names of matches(text, /`npm test -- ([\w/ ]+)`/g))
        findJobs(jobs, names.split(' '));
    }
  });

  it('names the commands that the workflow runs on Linux, Windows and macOS', () => {
    const workflow = read('.github/workflows/ci.yml');
    const { jobs } = parse(workflow) as { jobs: Record<string, { steps: { run?: string }[] }> };
    const commands = Object.values(jobs).flatMap(({ steps }) => steps.flatMap((s) => s.run ?? []));
    assert.deepEqual(
      commands.filter((command) => !command.startsWith('git ')),
      ['npm test -- all --part "$PART"', 'npm test'],
    );
    for (const os of ['ubuntu', 'windows', 'macos']) assert.ok(workflow.includes(`${os}-latest`));
    assert.match(read('CONTRIBUTING.md'), /`\.ci\/run`/);
    assert.match(read('README.md'), /^ {4}npm test /m);
  });

  it('shows only commands that the command line accepts', async () => {
    const wrong: string[] = [];
    let tried = 0;
    for (const page of pages) {
      for (const { words, isComplete } of commandsIn(read(page))) {
        tried++;
        const problem = await usageErrorOf(words, isComplete);
        if (problem !== undefined) wrong.push(`${page}: ${words.join(' ')}: ${problem}`);
      }
    }
    assert.deepEqual(wrong, []);
    assert.ok(tried > 100);
  });

  it('advises only options that a command has', () => {
    const known = new Set([
      ...matches(read('docs/reference/commands.md'), /(--[a-z-]+)/g),
      ...FOREIGN_OPTIONS,
    ]);
    const sources = filesIn('src', '.ts');
    const advised = sources.flatMap((file) => matches(read(file), ADVISED_OPTION));
    assert.ok(advised.length > 50);
    assert.deepEqual(
      advised.filter((option) => !known.has(option)),
      [],
    );
  });

  it('uses the exact titles of commands and views', () => {
    const texts = JSON.parse(read('package.nls.json')) as Record<string, string>;
    const titlesOf = (prefix: string) =>
      Object.entries(texts).flatMap(([key, title]) => (key.startsWith(prefix) ? [title] : []));
    const commands = titlesOf('command.');
    const known = new Set([
      ...commands,
      ...commands.map((title) => `Cluster Backup: ${title}`),
      ...titlesOf('view.'),
    ]);
    let named = 0;
    for (const page of [...pages, ...editorPages]) {
      for (const title of matches(withoutCode(read(page)), /(?<![\w/])_([^_\n]+)_(?!\w)/g)) {
        named++;
        assert.ok(known.has(title), `${page}: ${title}`);
      }
    }
    assert.ok(named > 10);
  });

  it('names no bucket, because anyone could own it', () => {
    for (const page of [...pages, ...editorPages])
      assert.deepEqual(matches(read(page), /(?:s3:\/\/|s3:::)([a-z\d][\w.-]*)/g), [], page);
  });

  it('has no broken links to pages or pictures', () => {
    const lost = [...pages, ...editorPages].flatMap((page) =>
      matches(withoutCode(read(page)), /\]\(([^)\s]+)\)/g)
        .filter((target) => !/^https:/.test(target) && !linkResolves(page, target))
        .map((target) => `${page}: ${target}`),
    );
    assert.deepEqual(lost, []);
  });

  it('has each page and heading that the program names', () => {
    const sources = ['.ts', '.tsx', '.sh', '.js'].flatMap((ending) => filesIn('src', ending));
    const address = /(?:"([^"\n]+)" in )?(?<![\w/])(docs\/[\w/-]+\.md)(#[\w-]+)?/g;
    const named = ['package.nls.json', ...sources].flatMap((file) => [
      ...read(file).matchAll(address),
    ]);
    assert.ok(named.some(([, heading]) => heading !== undefined));
    const lost = named.filter(
      ([, heading, page = '', anchor = '']) =>
        !linkResolves('README.md', page + anchor) ||
        (heading !== undefined && !headingsOf(page).includes(heading)),
    );
    assert.deepEqual(
      lost.map(([text]) => text),
      [],
    );
  });

  it('describes the code with paths that exist, from the root or from the page', () => {
    const paths = codePages.flatMap((page) =>
      matches(read(page), /`(\w[\w.-]*(?:\/[\w./-]*|\.(?:tsx?|[cm]js|sh|sql|md)))`/g).map(
        (path) => ({ page, path }),
      ),
    );
    assert.ok(paths.length > 100);
    const lost = paths.filter(
      ({ page, path }) => !['.', dirname(page)].some((from) => existsSync(join(root, from, path))),
    );
    assert.deepEqual(lost, []);
  });

  it('describes the code with names that occur in it', () => {
    const words = new Set(filesIn('src', '.ts').flatMap((file) => read(file).match(/\w+/g) ?? []));
    const names = codePages.flatMap((page) =>
      matches(read(page), /`((?:\w+\.)?\w*[a-z][A-Z]\w*)`/g).map((name) => ({ page, name })),
    );
    assert.ok(names.length > 50);
    assert.deepEqual(
      names.filter(({ name }) => !name.split('.').every((word) => words.has(word))),
      [],
    );
  });

  it('has only pages that can be reached from the README', () => {
    const reached = new Set(['README.md']);
    for (const page of reached) {
      for (const target of matches(withoutCode(read(page)), /\]\(([^)#\s]+\.md)/g)) {
        if (!target.startsWith('https:')) reached.add(join(dirname(page), target));
      }
    }
    assert.deepEqual(
      pages.filter((page) => !reached.has(page)),
      [],
    );
  });
});

function linkResolves(page: string, target: string): boolean {
  const [path = '', anchor] = target.split('#');
  const file = path === '' ? page : join(path.startsWith('/') ? '.' : dirname(page), path);
  if (!existsSync(join(root, file))) return false;
  return anchor === undefined || anchorsOf(file).includes(anchor);
}

function headingsOf(page: string): string[] {
  return matches(read(page), /^#{1,6} (.+)$/gm);
}

/** Returns the anchors that GitHub generates from the headings. */
function anchorsOf(page: string): string[] {
  return headingsOf(page).map((heading) =>
    heading
      .toLowerCase()
      .replace(/[^\p{L}\p{N}\s_-]/gu, '')
      .trim()
      .replace(/ /g, '-'),
  );
}
