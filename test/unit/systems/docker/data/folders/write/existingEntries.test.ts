import assert from 'node:assert/strict';
import { textToRaw } from '../../../../../../../src/core/util/fileName';
import { ExistingEntries } from '../../../../../../../src/systems/docker/data/folders/write/existingEntries';

/** Names of folders end with a slash, and those that end with `.log` are kept. */
function existing(names: string[], nested: string[] = []): ExistingEntries {
  const entries = new ExistingEntries(nested.map(textToRaw));
  for (const name of names)
    entries.add(textToRaw(name).replace(/\/$/, ''), name.endsWith('/'), name.endsWith('.log'));
  return entries;
}

function newerAfter(entries: ExistingEntries, written: string[]): string[] {
  for (const name of written)
    entries.replace(textToRaw(name).replace(/\/$/, ''), name.endsWith('/'));
  return entries.newer((name) => name === '' || written.includes(`${name}/`));
}

describe('The existing entries of a folder that is restored', () => {
  it('are deleted if the content lacks them, a whole folder at once', () => {
    const entries = existing(['a/', 'a/old', 'a/new', 'b/', 'b/c/', 'b/c/d']);
    assert.deepEqual(newerAfter(entries, ['a/', 'a/old']), ['a/new', 'b']);
  });

  it('stay if they are kept or nested, and so do the folders above them', () => {
    const entries = existing(['a/', 'a/1', 'a/x.log', 'b/', 'b/2', 'b/m/', 'b/m/3'], ['b/m']);
    assert.deepEqual(newerAfter(entries, []), ['a/1', 'b/2']);
  });

  it('are deleted in a nested mount that is part of the content', () => {
    assert.deepEqual(newerAfter(existing(['m/', 'm/new'], ['m']), ['m/']), ['m/new']);
  });

  it('keep the folder of a mounted socket, which no tar shows', () => {
    assert.deepEqual(newerAfter(existing(['run/', 'run/pid'], ['run/app.sock']), []), ['run/pid']);
  });

  it('are not deleted through a link that has replaced their folder', () => {
    assert.deepEqual(newerAfter(existing(['a/', 'a/1']), ['a']), []);
  });

  it('protect a folder with kept or nested entries from being replaced by a file', () => {
    const entries = existing(['a/', 'a/x.log', 'b/', 'b/m/', 'c/', 'c/1'], ['b/m']);
    assert.deepEqual(
      ['', 'a', 'b', 'c'].filter((name) => entries.protects(textToRaw(name))),
      ['', 'a', 'b'],
    );
  });

  it('count as no data if they are folders or kept', () => {
    assert.equal(existing(['a/', 'a/x.log']).hasFiles, false);
    assert.equal(existing(['a/', 'a/1']).hasFiles, true);
  });
});
