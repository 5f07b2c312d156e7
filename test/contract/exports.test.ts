import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const root = join(__dirname, '../../..');
const EXPORT = /^export (?:async |abstract )?(function\*?|const|class|type|interface) (\w+)/gm;

/**
 * Finds the exports that no other file names. A type may also be exported for a signature in its own file. This goes by
 * names, so it overlooks an unused export that shares its name with something else.
 */
function unusedExports(texts: ReadonlyMap<string, string>): string[] {
  const filesWith = new Map<string, number>();
  for (const text of texts.values())
    for (const word of new Set(text.match(/\w+/g)))
      filesWith.set(word, (filesWith.get(word) ?? 0) + 1);
  const unused: string[] = [];
  for (const [file, text] of texts) {
    if (!file.startsWith('src')) continue;
    for (const [, kind, name = ''] of text.matchAll(EXPORT)) {
      if (filesWith.get(name) !== 1) continue;
      const isType = kind === 'type' || kind === 'interface';
      const isUsedHere = text.split(new RegExp(`\\b${name}\\b`)).length > 2;
      if (!(isType && isUsedHere)) unused.push(`${file}: ${name}`);
    }
  }
  return unused;
}

describe('unused exports', () => {
  it('are found', () => {
    const texts = new Map([
      [
        'src/a.ts',
        'export type A = 1;\nexport type B = 1;\nexport const c: A = 1;\nexport const d = 1;',
      ],
      ['src/e.ts', 'c'],
    ]);
    assert.deepEqual(unusedExports(texts), ['src/a.ts: B', 'src/a.ts: d']);
  });

  it('do not exist in the source', () => {
    const files = ['src', 'test', 'scripts'].flatMap((folder) =>
      readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
        .filter((file) => /\.(tsx?|mjs)$/.test(file))
        .map((file) => join(folder, file)),
    );
    const texts = new Map(files.map((file) => [file, readFileSync(join(root, file), 'utf8')]));
    assert.deepEqual(unusedExports(texts), []);
  });
});
