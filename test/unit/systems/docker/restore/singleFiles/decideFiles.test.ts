import assert from 'node:assert/strict';
import { EMPTY_NAME, textToRaw } from '../../../../../../src/core/util/fileName';
import type { RestoreChoices } from '../../../../../../src/core/model/model';
import type { EntryState } from '../../../../../../src/archives/tar/entryStates';
import { decideFiles } from '../../../../../../src/systems/docker/restore/singleFiles/decideFiles';

const common = { size: 0, sum: '', mode: 0o700, uid: 0, gid: 0, time: 1 };
const folder: EntryState = {
  ...common,
  type: 'directory',
  link: EMPTY_NAME,
  device: '',
  attributes: '',
};
const file: EntryState = { ...folder, type: 'file', sum: 'old' };
const byName = <T>(files: Record<string, T>) =>
  new Map(Object.entries(files).map(([name, state]) => [textToRaw(name), state]));
const saved = { files: byName({ café: folder, 'café/a': file }), origins: new Map() };
const now = {
  café: { ...folder, time: 2, inode: '1' },
  'café/a': { ...file, sum: 'new', inode: '2' },
};
const live = { files: byName(now), inFolders: new Map(), filesBelow: () => 0 };

const actionsOf = (id: string, choices: RestoreChoices = {}) =>
  decideFiles(id, saved, live, choices).map(({ action }) => action);

describe('the restore of single files that differ', () => {
  it('keeps those of a mounted folder, unless "replace" is chosen', () => {
    assert.deepEqual(actionsOf('folder/node1/srv'), ['leave', 'conflict']);
    assert.deepEqual(actionsOf('folder/node1/srv', { conflict: 'replace' }), ['update', 'update']);
  });

  it('replaces those of a volume', () => {
    assert.deepEqual(actionsOf('volume/node1/data'), ['update', 'update']);
  });

  it('names a folder that has become a file as `ls` prints it', () => {
    const files = byName({ café: { ...file, inode: '1' } });
    const [, below] = decideFiles('volume/node1/data', saved, { ...live, files }, {});
    assert.equal(below?.reason, '"café" is a file now.');
  });
});
