import assert from 'node:assert/strict';
import { fileNamesOf } from '../../../../src/core/history/fileNames';
import type { ContentsEntry } from '../../../../src/core/ports';

const key = (path: string, size = 1): ContentsEntry => ({ path, kind: 'key', size });
const folder = (path: string): ContentsEntry => ({ path, kind: 'folder' });
const names = (path: string, entries: ContentsEntry[]) =>
  Object.fromEntries([...fileNamesOf(path, entries)].map(([name, entry]) => [name, entry.path]));

describe('The file names of objects', () => {
  it('differ for a key and a folder, without taking the name of another key', () => {
    assert.deepEqual(names('kv/', [key('kv/a'), folder('kv/a/')]), { a: 'kv/a/', 'a.key': 'kv/a' });
    assert.deepEqual(names('kv/', [key('kv/a'), key('kv/a.key'), folder('kv/a/')]), {
      a: 'kv/a/',
      'a.key': 'kv/a.key',
      'a.key~2': 'kv/a',
    });
  });

  it('exist for empty parts, but not for the empty marker of a folder', () => {
    assert.deepEqual(names('a/', [key('a/'), folder('a//')]), { '%2F': 'a//', '%2F.key': 'a/' });
    assert.deepEqual(names('a/', [key('a/', 0), key('a/b', 0)]), { b: 'a/b' });
  });

  it('are valid on Windows, and differ in more than case', () => {
    const parts = ['.', '..', 'a:b\\c?', 'end ', 'NUL', 'com1.txt', 'console', '.env', 'B', 'b'];
    assert.deepEqual(
      [
        ...fileNamesOf(
          'kv/',
          parts.map((part) => key(`kv/${part}`)),
        ).keys(),
      ],
      [
        '%2E',
        '.%2E',
        'a%3Ab%5Cc%3F',
        'end%20',
        '%4EUL',
        '%63om1.txt',
        'console',
        '.env',
        'B',
        'b~2',
      ],
    );
  });

  it('never create a .vscode folder, or show a link as a plain file', () => {
    assert.deepEqual(names('', [folder('.vscode/'), { path: 'latest', kind: 'symlink' }]), {
      '%2Evscode': '.vscode/',
      'latest.symlink': 'latest',
    });
  });
});
