import assert from 'node:assert/strict';
import { QUIET_LOSSES } from '../../../../../src/core/model/lossCauses';
import type { Manifest } from '../../../../../src/core/model/model';
import { lossLines } from '../../../../../src/core/operations/restore/lossLines';
import type { ClusterDependencies } from '../../../../../src/core/ports';
import { mockRecords } from '../../../../support/mockRecords';

describe('The plan for a backup that was made after a loss', () => {
  async function codesAfter(cause: string): Promise<string[]> {
    const deps = { name: 'shop', definition: { capabilities: {} } } as ClusterDependencies;
    const lost = [{ id: 'volume/n/logs', cause, at: '2026-01-01T00:00:00Z', files: 9, bytes: 9 }];
    const lines = await lossLines(deps, { inventory: { stored: {}, lost } } as Manifest, {
      changes: [],
    });
    return lines.map(({ code }) => code);
  }

  it('refuses to write below a disk that was not mounted, unless that is accepted', async () => {
    const lost = [{ id: 'folder/n/data', cause: 'unmounted' }];
    const deps = {
      definition: { capabilities: { folders: {} } },
      backupFolder: {
        list: () => Promise.resolve([{ manifest: { inventory: { lost } } }]),
        records: mockRecords(),
      },
    } as unknown as ClusterDependencies;
    const severities = async (id: string, accept: string[] = []) => {
      const changes = [{ id, kind: 'folder', name: id, action: 'update', chosen: true } as const];
      const lines = await lossLines(deps, undefined, { changes, choices: { accept } });
      return lines.map(({ severity }) => severity);
    };
    assert.deepEqual(await severities('folder/n/data'), ['blocker']);
    assert.deepEqual(await severities('folder/n/data', ['core.unmounted']), ['warning']);
    assert.deepEqual(await severities('folder/n/database'), []);
  });

  it('warns only of a loss that raises an alarm', async () => {
    assert.deepEqual(await codesAfter('emptied'), ['core.emptied']);
    for (const cause of QUIET_LOSSES) assert.deepEqual(await codesAfter(cause), []);
  });
});
