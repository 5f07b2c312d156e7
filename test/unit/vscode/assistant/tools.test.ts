import assert from 'node:assert/strict';
import { tools } from '../../../../src/ids';
import { createClusterEntry } from '../../../../src/runtime/cluster/clusterEntry';
import { dependsOnPlatform, judgedCluster } from '../../../../src/runtime/cluster/verdictSources';
import { systems } from '../../../../src/systems/registry';
import type { ToolContext } from '../../../../src/vscode/assistant/tool';
import { runTool } from '../../../../src/vscode/assistant/tools';
import { cluster, NOW } from '../../cli/mocks';

describe('The assistant’s tools', () => {
  it('read a time in the zone of the cluster, or else in UTC', async () => {
    const types = { systems, judgedCluster, dependsOnPlatform };
    const configs = [cluster(), cluster({ name: 'east', policy: { timeZone: 'Asia/Tokyo' } })];
    const context = {
      entries: configs.flatMap((config) => createClusterEntry(config, types, []) ?? []),
      call: () => Promise.resolve({ backups: [], vanished: [], unknown: [] }),
      now: NOW,
    } as unknown as ToolContext;
    const ask = async (name: string) =>
      JSON.stringify(
        await runTool(tools.backups, { cluster: name, from: 'yesterday 14:00' }, context),
      );
    assert.match(await ask('east'), /"Asia\/Tokyo".*"from":"2026-11-20T14:00:00\+09:00"/);
    assert.match(await ask('prod'), /"UTC".*"from":"2026-11-20T14:00:00\+00:00"/);
  });
});
