import assert from 'node:assert/strict';
import type { NodeEngine } from '../../../../../../src/systems/docker/cluster/engines';
import { RUN_LABEL } from '../../../../../../src/systems/docker/helperContainers/helperContainers';
import {
  findAbandonedPauses,
  pauseRecordLabel,
} from '../../../../../../src/systems/docker/data/pause/pauseRecords';

describe('the records of pauses on an engine', () => {
  it('count as abandoned when they expire or their run was interrupted', async () => {
    const record = (run: string, seconds: number) => {
      const at = new Date(Date.now() + seconds * 1000).toISOString();
      const label = pauseRecordLabel({ since: at, until: at, containers: [] });
      return { Id: run, Labels: { [RUN_LABEL]: run, ...label } };
    };
    const list = [record('old', -5), record('alive', 60), record('dead', 60)];
    const engine = { json: () => Promise.resolve(list) };
    const all = [{ engine, node: 'node1' }] as unknown as NodeEngine[];
    const left = async (dead?: Set<string>) =>
      (await findAbandonedPauses({ all }, new AbortController().signal, dead)).map(({ id }) => id);
    assert.deepEqual(await left(), ['old']);
    assert.deepEqual(await left(new Set(['dead'])), ['old', 'dead']);
  });
});
