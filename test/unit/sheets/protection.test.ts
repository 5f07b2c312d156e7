import assert from 'node:assert/strict';
import { protectionSummary, protectionTable } from '../../../src/sheets/protection';
import { dockerCapabilities } from '../../../src/systems/docker/capabilities';

describe('The summary of what is protected', () => {
  it('names what it counts', () => {
    const kept = ['cluster', 'stack/shop', 'volume/a/db', 'volume/a/files'];
    const summary = protectionSummary([
      ...['folder/a/srv', 'folder/a/srv'].map((id) => ({ id, state: 'unprotected' as const })),
      { id: 'cluster', state: 'unprotected' },
      ...kept.map((id) => ({ id, state: 'protected' as const })),
      { id: 'volume/a/cache', state: 'leftOut' },
      { id: 'excludeVolumes/typo', state: 'leftOut', cause: 'unusedExclusion' },
    ]);
    assert.equal(
      summary,
      'folder/a/srv not protected; 1 stack and 2 volumes protected; 1 volume left out',
    );
  });

  it('calls a Compose project a project', () => {
    const summary = protectionSummary([{ id: 'stack/shop', state: 'protected' }], {
      capabilities: dockerCapabilities,
    });
    assert.equal(summary, '1 project protected');
  });
});

describe('The table of what is protected', () => {
  it('says what it counts, because a restore plan counts more', () => {
    const amount = { files: 2, bytes: 0 };
    const { rows } = protectionTable(
      ['stack/shop', 'namespace/shop'].map((id) => ({ id, state: 'protected', amount })),
    );
    assert.deepEqual(
      rows.map(({ cells }) => cells[2]),
      ['2 containers or services', '2 objects, without automatic ones'],
    );
  });

  it('explains a volume that the backup has from another machine', () => {
    const { rows } = protectionTable([
      { id: 'volume/shop2/db', state: 'unprotected' },
      { id: 'volume/shop2/cache', state: 'unprotected' },
      { id: 'volume/shop1/db', state: 'protected' },
    ]);
    assert.deepEqual(
      rows.slice(0, 2).map(({ cells }) => cells.slice(1)),
      [
        'backed up on shop1, not yet on shop2: waits for the next backup',
        'new: waits for the next scheduled backup',
      ].map((details) => [{ text: 'not protected', tone: 'warning' }, details]),
    );
    const claims = protectionTable([
      { id: 'volume/test/db', state: 'unprotected' },
      { id: 'volume/shop/db', state: 'protected' },
      { id: 'namespace/shop', state: 'protected' },
    ]);
    assert.equal(claims.rows[0]?.cells[2], 'new: waits for the next scheduled backup');
  });
});
