import assert from 'node:assert/strict';
import { EntryChecker } from '../../../../src/archives/tar/entryChecker';
import { TarReader } from '../../../../src/archives/tar/tarReader';
import { tarWith } from '../../../support/snapshots/swarm';

describe('An entry of a tar that leads through a link', () => {
  it('is refused with the readable name of the link', async () => {
    const tar = await tarWith([
      { name: './café', type: 'symlink', linkname: 'elsewhere' },
      { name: './café/menu', content: '' },
    ]);
    const checker = new EntryChecker('The volume');
    const reader = new TarReader({ entry: (entry) => checker.check(entry) }, { what: 'The tar' });
    assert.throws(() => reader.push(tar), {
      code: 'snapshot.escapes',
      message: /leads through the link "café"/,
    });
  });
});
