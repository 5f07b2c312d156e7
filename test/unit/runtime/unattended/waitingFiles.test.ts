import assert from 'node:assert/strict';
import { setImmediate as nextTurn } from 'node:timers/promises';
import {
  type AgentWorkOptions,
  createAgentWork,
} from '../../../../src/runtime/unattended/agentWork';
import { ListingGuard } from '../../../../src/runtime/storage/listingGuard';
import { listOf } from '../../../support/backupList';
import { memoryLog } from './fixtures';

describe('A running agent', () => {
  it('imports a file that was put into the backup folder, and tries each one once', async () => {
    const config = { name: 'prod', system: 'consul', backupFolder: '/backups', policy: {} };
    let waiting: string[] = [];
    let imports = 0;
    const work = createAgentWork({
      configuration: { find: () => config, backupFolders: () => new Map([['/backups', []]]) },
      operations: {
        verdictBackups: () => {
          const unknown = waiting.map((message) => ({ what: 'import', error: { message } }));
          return Promise.resolve({ ...listOf([]), unknown });
        },
        cleanUpBackupFolder: () => {
          imports += 1;
          return Promise.resolve({ adopted: [], removed: [] });
        },
      },
      listings: new ListingGuard(undefined, () => Promise.resolve()),
      log: memoryLog(),
    } as unknown as AgentWorkOptions);
    const counts = [];
    for (waiting of [[], ['a.snap'], ['a.snap'], [], ['a.snap']]) {
      await work.backups({ key: 'prod', name: 'prod', policy: {} });
      await nextTurn();
      counts.push(imports);
    }
    assert.deepEqual(counts, [0, 1, 1, 1, 2]);
  });
});
