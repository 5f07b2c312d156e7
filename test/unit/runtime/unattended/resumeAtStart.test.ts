import assert from 'node:assert/strict';
import {
  type AgentWorkOptions,
  createAgentWork,
} from '../../../../src/runtime/unattended/agentWork';
import { coreErrors } from '../../../../src/core/errors';
import { memoryLog } from './fixtures';

describe('the agent, when it starts', () => {
  it('completes interrupted runs of each cluster, even if one of them fails', async () => {
    const resumed: string[] = [];
    const log = memoryLog();
    const find = (name: string) => ({
      name,
      system: 'swarm',
      backupFolder: '/vault',
      encryption: 'none',
      policy: {},
      connection: { host: 'unix:///nowhere' },
    });
    const work = createAgentWork({
      configuration: {
        clusters: () =>
          Promise.resolve(['one', 'two', 'new'].map((name) => ({ key: name, name, policy: {} }))),
        find: (key: string) => (key === 'new' ? undefined : find(key)),
        backupFolders: () => new Map(),
      },
      operations: {
        resume: ({ cluster }: { cluster: { connected: { name: string } } }) => {
          const { name } = cluster.connected;
          resumed.push(name);
          return name === 'one'
            ? Promise.reject(coreErrors.unexpected({ message: 'No answer.' }))
            : Promise.resolve(['Resumed web.']);
        },
      },
      lookup: () => Promise.resolve(undefined),
      clock: { now: () => new Date() },
      log,
      listings: { probe: () => Promise.resolve() },
    } as unknown as AgentWorkOptions);
    await work.cleanUp(new AbortController().signal);
    assert.deepEqual(resumed, ['one', 'two']);
    assert.match(log.lines.join('\n'), /"one": .*interrupted .*not be completed.*No answer/);
  });
});
