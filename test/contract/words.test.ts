import assert from 'node:assert/strict';
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import { MANAGE_GROUPS } from '../../src/cli/commandGroups';
import { COMMAND_TYPES, commandArguments, commandText } from '../../src/core/fixAction';

const root = join(__dirname, '../../..');

/** Phrases that confused readers. CONTRIBUTING.md has the words to use instead. */
const RETIRED = [
  'anew',
  'Added the recipient',
  'or an agent starts it',
  'all the same',
  'as things stand',
  'update the secrets of the agent',
  'as it stands',
  'for ever',
  'lets go of',
  'let go of',
  'goes with the next',
  'go with the next',
  'stands in the way',
  'stands in its way',
  'in spite of it',
  'nobody answers',
  'nobody answered',
  'nobody vouches',
  'nothing was heard',
  'says nothing to it',
  'says no (',
  'mend',
  'look whether',
  'is told above',
  'told by',
  'to be had',
  'can’t be had',
  'can not',
  'what became of it',
  'what comes of it',
  'what is there now',
  'holds now',
  'of our own',
  'of its own accord',
  'the very',
  'walk back',
  'way back',
  'takes away',
  'thrown away',
  'the payload',
  'in clear',
  'begin again',
  'possible, but',
  'platform not reachable',
  'possible, except',
  'syncing to disk',
  'filled with its content',
  'looking whether',
  '(may be unreadable)',
  'backup missed',
  'missed backup',
  'missed a backup',
  'this place',
  'these places',
  'selection has grown',
  'internal record',
  'and the identity',
  'not encrypted in it',
  'since an earlier restore',
  'unless you leave them out',
  'only one side contains',
  'case matters',
  'matching case',
];

/** Files whose texts are not rewritten yet, and pages generated from them. */
const NOT_REWRITTEN: readonly string[] = [];

interface Text {
  file: string;
  line: number;
  text: string;
}

const filesIn = (folder: string, ending: string): string[] =>
  readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith(ending))
    .map((name) => join(folder, name));

/** The string and template literals of a file; comments and names are for developers. */
function literalsOf(file: string, content: string): Text[] {
  const source = ts.createSourceFile(file, content, ts.ScriptTarget.Latest);
  const texts: Text[] = [];
  const visit = (node: ts.Node): void => {
    if (
      ts.isStringLiteralLike(node) ||
      ts.isJsxText(node) ||
      ts.isTemplateHead(node) ||
      ts.isTemplateMiddleOrTemplateTail(node)
    ) {
      const { line } = source.getLineAndCharacterOfPosition(node.getStart(source));
      texts.push({ file, line: line + 1, text: node.text });
    }
    ts.forEachChild(node, visit);
  };
  visit(source);
  return texts;
}

function retiredIn(texts: readonly Text[]): string[] {
  const words = RETIRED.map((phrase) => phrase.replace(/[()]/g, '\\$&').replaceAll(' ', '\\s+'));
  const pattern = new RegExp(`(?<!\\w)(?:${words.join('|')})(?!\\w)`, 'gi');
  return texts.flatMap(({ file, line, text }) =>
    [...text.matchAll(pattern)].map((match) => {
      const before = text.slice(0, match.index).split('\n').length - 1;
      return `${file}:${line + before}: ${match[0].replace(/\s+/g, ' ')}`;
    }),
  );
}

const read = (file: string): string => readFileSync(join(root, file), 'utf8');
const sources = [...filesIn('src', '.ts'), ...filesIn('src', '.tsx')].flatMap((file) =>
  literalsOf(file, read(file)),
);

describe('the texts for users', () => {
  it('have no retired phrases', () => {
    const pages = [
      'package.nls.json',
      'README.md',
      'ARCHITECTURE.md',
      ...filesIn('src', 'README.md'),
      ...filesIn('scripts', 'README.md'),
      ...filesIn('docs', '.md'),
      ...filesIn('media', '.md'),
      ...['.sh', '.sql', '.script.js'].flatMap((ending) => filesIn('src', ending)),
    ];
    const texts = [...sources, ...pages.map((file) => ({ file, line: 1, text: read(file) }))];
    assert.ok(texts.length > 1000);
    const checked = texts.filter(
      ({ file }) => !NOT_REWRITTEN.some((folder) => file.startsWith(folder)),
    );
    assert.deepEqual(retiredIn(checked), []);
  });

  it('name no subcommand without "manage"', () => {
    const names = Object.values(MANAGE_GROUPS).flatMap(Object.keys).join('|');
    const calls = new RegExp(
      `(?<![\\w.-]|-n |namespace )(?:cluster-backup|programCall\\(\\)}) (${names})(?![\\w-])`,
      'g',
    );
    const advised = COMMAND_TYPES.map((type) =>
      commandText(commandArguments({ type, ids: [] } as never)),
    );
    const found = (file: string) =>
      (read(file).match(calls) ?? []).map((call) => `${file}: ${call}`);
    const pages = ['README.md', ...filesIn('docs', '.md'), ...filesIn('media', '.md')];
    const code = ['package.nls.json', ...filesIn('src', '.ts'), ...filesIn('src', '.tsx')];
    const named = [
      ...[...code, ...pages].flatMap(found),
      ...(advised.join('\n').match(calls) ?? []),
    ];
    assert.deepEqual(named, []);
  });

  it('call commands by their titles', () => {
    const titles = Object.values(JSON.parse(read('package.nls.json')) as Record<string, string>);
    const named = sources.flatMap(({ file, line, text }) =>
      [...text.matchAll(/["“]([A-Z][\w ]+…)["”]/g)].map(([, title = '']) => ({
        file,
        line,
        title,
      })),
    );
    assert.ok(named.length > 0);
    assert.deepEqual(
      named.filter(({ title }) => !titles.includes(title)),
      [],
    );
  });

  it('are checked in string literals, not in comments or names', () => {
    const content = "// anew\nconst anew = 'Start it anew.';\nf(`${anew} kept for\n ever`);\n";
    assert.deepEqual(retiredIn(literalsOf('a.ts', content)), ['a.ts:2: anew', 'a.ts:3: for ever']);
  });
});
