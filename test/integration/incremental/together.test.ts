import assert from 'node:assert/strict';
import { mock } from 'node:test';
import type { SourceRef } from '../../../src/runtime/storage/sourceRef';
import { ContentOnNode } from '../../../src/systems/docker/data/incremental/restore/contentOnNode';
import type { RunningEngine } from '../../programs/docker/engine';
import { runInNode } from '../../programs/docker/labNode';
import { startSwarm, type RunningSwarm } from '../../programs/docker/swarm';
import { importResticImage, useQuickResticKeys } from '../../programs/storage/restic';
import { waitFor } from '../../programs/wait';
import { leftoverIds } from '../swarm/support/adapterFixture';
import type { RestoreTestOptions } from '../swarm/support/swarmFixture';
import { IncrementalSite, NEVER } from './support/incrementalSite';

/** The manager needs 4 GB of memory. It has the large `audio` and `books`, and the small `config`. The worker has `data`. */
const VOLUMES = ['audio', 'books', 'config', 'data'];

/** Holds the calls of a step back until `count` of them wait and `onMet` has run. */
function meetAt(step: 'readAhead' | 'unpack', count: number, onMet?: () => unknown) {
  const original = Reflect.get(ContentOnNode.prototype, step) as (given: unknown) => Promise<void>;
  const calls = { running: 0, most: 0 };
  let meeting: Promise<unknown> | undefined;
  const hasMet = () => Promise.resolve(calls.most >= count || undefined);
  mock.method(ContentOnNode.prototype, step, async function (this: ContentOnNode, given: unknown) {
    calls.running++;
    calls.most = Math.max(calls.most, calls.running);
    meeting ??= waitFor(`${count} calls of ${step}`, hasMet, { timeoutMs: 90_000 }).then(onMet);
    await meeting;
    await original.call(this, given).finally(() => calls.running--);
  });
  return calls;
}

describe('Restoring volumes of an incremental backup at the same time', function () {
  this.timeout(300_000);
  useQuickResticKeys();
  let swarm: RunningSwarm;
  let manager: RunningEngine;
  let worker: RunningEngine;
  let site: IncrementalSite;
  let backup: SourceRef;

  const inEach = (script: string, names = VOLUMES) =>
    Promise.all(
      names.map((name) => site.inVolume(name, script, name === 'data' ? worker : manager)),
    );
  const restore = (given: RestoreTestOptions = {}) =>
    site.fixture.restore(backup, site.cluster, {
      choices: { only: VOLUMES.map((name) => ({ kind: 'volume', name })), conflict: 'replace' },
      safetyBackup: false,
      ...given,
    });
  const markedVolumes = () =>
    site.withDependencies(async ({ adapter }) => {
      const records = (await adapter.site?.records.list(NEVER)) ?? [];
      return records.flatMap(({ marks }) => marks.map(({ id }) => id.split('/').at(-1))).sort();
    });

  before(async () => {
    swarm = await startSwarm(2, { workers: 1 });
    [manager, worker] = swarm.engines as [RunningEngine, RunningEngine];
    await Promise.all(swarm.engines.map((engine) => importResticImage(engine)));
    site = await IncrementalSite.make(manager);
    site.cluster.engines = [{ host: worker.host }];
    await inEach('printf saved > rows');
    await inEach('truncate -s 64M large', ['audio', 'books']);
    backup = (await site.backUp({ mode: 'live' })).ref;
  });
  beforeEach(() => inEach('printf changed > rows'));
  afterEach(() => mock.restoreAll());
  after(async () => {
    await swarm.stop();
    await site.fixture.remove();
  });

  it('reads on both nodes, writes two large volumes of a node, and shows one at a time', async () => {
    const reads = meetAt('readAhead', 2);
    const writes = meetAt('unpack', 3);
    const shown: string[] = [];
    await restore({
      progress({ phase }) {
        if (phase.startsWith('Restoring volume/') && phase !== shown.at(-1)) shown.push(phase);
      },
    });
    assert.deepEqual([reads.most, writes.most], [2, 3]);
    assert.deepEqual(await inEach('cat rows'), ['saved', 'saved', 'saved', 'saved']);
    assert.notDeepEqual(shown, []);
    assert.deepEqual(shown, [...new Set(shown)]);
    assert.deepEqual(await markedVolumes(), []);
  });

  it('creates missing volumes, which are all marked meanwhile in case of a kill', async () => {
    await manager.docker('volume', 'rm', 'audio', 'books');
    await worker.docker('volume', 'rm', 'data');
    meetAt('unpack', 3, async () => assert.deepEqual(await markedVolumes(), VOLUMES));
    await restore();
    assert.deepEqual(await inEach('cat rows'), ['saved', 'saved', 'saved', 'saved']);
  });

  it('writes one at a time if the data passes through this machine', async () => {
    for (const { node } of swarm.engines)
      await runInNode(node, 'mount', '-t', 'tmpfs', 'none', site.backups);
    const writes = meetAt('unpack', 1);
    await restore();
    for (const { node } of swarm.engines) await runInNode(node, 'umount', site.backups);
    assert.equal(writes.most, 1);
  });

  it('marks only the begun volumes after a cancel, and leaves no helper', async () => {
    const cancel = new AbortController();
    const writes = meetAt('unpack', 3, () => cancel.abort());
    await assert.rejects(restore({ signal: cancel.signal }), { code: 'core.cancelled' });
    assert.equal(writes.running, 0);
    assert.deepEqual(await markedVolumes(), ['audio', 'books', 'data']);
    for (const engine of swarm.engines) assert.equal(await leftoverIds(engine), '');
  });

  it('finishes the other volumes if a node is lost', async () => {
    meetAt('unpack', 3, () => worker.kill());
    await assert.rejects(restore(), /3 of 4 done; failed: volume\/[\w-]+\/data /);
    assert.deepEqual(await inEach('cat rows', ['audio', 'books', 'config']), [
      'saved',
      'saved',
      'saved',
    ]);
    assert.deepEqual(await markedVolumes(), ['data']);
  });
});
