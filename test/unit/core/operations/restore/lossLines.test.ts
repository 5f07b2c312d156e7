import assert from 'node:assert/strict';
import { QUIET_LOSSES } from '../../../../../src/core/model/lossCauses';
import type { Manifest } from '../../../../../src/core/model/model';
import { lossLines } from '../../../../../src/core/operations/restore/lossLines';
import type { ClusterDependencies } from '../../../../../src/core/ports';

describe('The plan for a backup that was made after a loss', () => {
  async function codesAfter(cause: string): Promise<string[]> {
    const deps = { name: 'shop', definition: { capabilities: {} } } as ClusterDependencies;
    const lost = [{ id: 'volume/n/logs', cause, at: '2026-01-01T00:00:00Z', files: 9, bytes: 9 }];
    const lines = await lossLines(deps, { inventory: { stored: {}, lost } } as Manifest, {
      changes: [],
    });
    return lines.map(({ code }) => code);
  }

  it('warns only of a loss that raises an alarm', async () => {
    assert.deepEqual(await codesAfter('emptied'), ['core.emptied']);
    for (const cause of QUIET_LOSSES) assert.deepEqual(await codesAfter(cause), []);
  });
});
