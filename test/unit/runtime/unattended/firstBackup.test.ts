import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { readRunners } from '../../../../src/backupFolder/runners';
import {
  type AgentWorkOptions,
  createAgentWork,
} from '../../../../src/runtime/unattended/agentWork';
import { removeFolder, temporaryFolder } from '../../../programs/folders';
import { waitFor } from '../../../programs/wait';
import { memoryLog } from './fixtures';

describe('the agent, making the first backup', () => {
  it('records that it runs the schedules before the backup ends', async function () {
    this.timeout(20_000);
    const { path } = await temporaryFolder('first-backup');
    const folder = join(path, 'prod');
    const config = {
      name: 'prod',
      system: 'kubernetes',
      file: join(path, 'config.jsonc'),
      connection: {},
      encryption: 'none',
      backupFolder: path,
      policy: { schedules: [] },
    };
    const scheduledBackup = async () => {
      await mkdir(folder);
      const isRecorded = async () => (await readRunners(folder, new Date()))[0]?.isRunning;
      await waitFor('the record', isRecorded, { timeoutMs: 10_000 });
    };
    let end: Date | undefined = undefined;
    const work = createAgentWork({
      configuration: { find: () => config },
      operations: { scheduledBackup },
      runner: 'agent',
      clock: { now: () => end ?? new Date() },
      log: memoryLog(),
    } as unknown as AgentWorkOptions);
    const [cluster, due] = [{ key: 'prod' }, { since: new Date() }] as unknown as Parameters<
      typeof work.backUp
    >;
    try {
      await assert.doesNotReject(work.backUp(cluster, due, new AbortController().signal));
      end = new Date(Date.now() + 30_000);
      await work.stopped?.();
      assert.equal((await readRunners(folder, end))[0]?.at, end.getTime(), 'its end is recorded');
    } finally {
      await removeFolder(path);
    }
  });
});
