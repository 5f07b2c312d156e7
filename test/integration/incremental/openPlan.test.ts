import assert from 'node:assert/strict';
import { readFile, rename, stat, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { RestorePlan } from '../../../src/core/model/plan';
import type { Progress } from '../../../src/core/ports';
import { withoutClusterReads } from '../../../src/flows/restore/confirmAndRestore';
import type { SourceRef } from '../../../src/runtime/storage/sourceRef';
import { createOperations, type Operations } from '../../../src/runtime/operations';
import { run } from '../../programs/processes';
import { useQuickResticKeys } from '../../programs/storage/restic';
import { expectFilePlan } from '../../support/expectResult';
import { leftoverIds } from '../swarm/support/adapterFixture';
import { IncrementalSite } from './support/incrementalSite';

describe('A restore plan that waits for its confirmation', () => {
  useQuickResticKeys();
  const choices = { conflict: 'replace' as const };
  let site: IncrementalSite;
  let operations: Operations;
  let source: SourceRef;
  /** Those of the last operation. */
  let phases: Set<string>;

  const progress: Progress = ({ phase }) => void phases.add(phase);
  const target = () => ({ source, cluster: site.fixture.cluster(site.cluster) });
  const reads = () => [...phases].filter((phase) => /^(Verifying$|Comparing)/.test(phase)).sort();
  const rows = (volume: string) => site.inVolume(volume, 'cat rows');
  const backupPath = async () => (await site.fixture.open(source)).backup?.path ?? assert.fail();

  function context() {
    phases = new Set();
    return site.fixture.context({ progress });
  }

  function makePlan(known?: ReturnType<typeof withoutClusterReads>) {
    const params = { ...target(), choices, known, safetyBackup: false };
    return expectFilePlan(operations.planRestore(params, context()));
  }

  function confirm(plan: RestorePlan) {
    const params = { ...target(), plan: structuredClone(plan), keepsToPlan: true };
    return operations.restore(params, context());
  }

  async function backUpAndPlan(fields = { incremental: false }) {
    site.configure(fields);
    for (const volume of ['changed', 'equal']) await site.inVolume(volume, 'echo saved > rows');
    source = await site.fixture.backUp(site.cluster);
    await site.inVolume('changed', 'echo written later > rows');
    return makePlan();
  }

  async function assertRefused(plan: RestorePlan, error: object) {
    await assert.rejects(confirm(plan), error);
    assert.equal(await rows('changed'), 'written later\n');
    assert.equal(await leftoverIds(site.engine), '');
  }

  before(async () => {
    site = await IncrementalSite.make();
    const { state, folder } = site.fixture;
    const activities = join(folder, 'activities');
    operations = createOperations({ state, activities, by: 'test', env: {} });
  });
  after(() => site.remove());

  it('saves the next plan all reads, and the restore all but that of an equal volume', async () => {
    const first = await backUpAndPlan();
    const comparisons = [
      'Comparing the volume changed on node1',
      'Comparing the volume equal on node1',
    ];
    assert.deepEqual(reads(), [...comparisons, 'Verifying']);
    const second = await makePlan(first);
    assert.deepEqual(reads(), []);
    await confirm(second);
    assert.deepEqual(reads(), ['Comparing the volume equal on node1']);
    assert.equal(await rows('changed'), 'saved\n');
  });

  it('is made again if an equal volume has changed, without a second verification', async () => {
    const plan = await backUpAndPlan();
    await site.inVolume('equal', 'echo written meanwhile > rows');
    await assertRefused(plan, { isPlanOutdated: true, message: /node1\/equal/ });
    const next = await makePlan(withoutClusterReads(plan));
    assert.ok(!phases.has('Verifying'));
    await confirm(next);
    assert.equal(await rows('equal'), 'saved\n');
  });

  it('is refused if the file has other bytes with the same size and time', async () => {
    const plan = await backUpAndPlan();
    const path = await backupPath();
    const { atime, mtime } = await stat(path);
    const bytes = await readFile(path);
    await writeFile(path, bytes.fill(0, bytes.length - 16));
    await utimes(path, atime, mtime);
    await assertRefused(plan, { code: 'core.planChanged', message: /Nothing was changed/ });
    assert.equal((await makePlan(plan)).possible, false);
  });

  it('is carried out if the file was written again with the same bytes', async () => {
    const plan = await backUpAndPlan();
    const path = await backupPath();
    await writeFile(path, await readFile(path));
    await confirm(plan);
    assert.equal(await rows('changed'), 'saved\n');
  });

  it('is refused if a container has begun to use the volume', async () => {
    const plan = await backUpAndPlan();
    await site.engine.docker('run', '-d', '--name=late', '-vchanged:/d', 'shell:1', 'sleep', '999');
    await assertRefused(plan, { isPlanOutdated: true });
    await site.engine.docker('rm', '-f', 'late');
  });

  it('has no helper and no lock, and is refused if the repository has lost data', async () => {
    const plan = await backUpAndPlan({ incremental: true });
    assert.equal(await leftoverIds(site.engine), '');
    assert.equal(await run('find', [site.backups, '-type', 'f', '-path', '*/locks/*']), '');
    await site.backUp({ mode: 'live' });
    const snapshots = await run('find', [site.backups, '-type', 'd', '-name', 'snapshots']);
    const data = join(snapshots.trim(), '..', 'data');
    await rename(data, `${data}.lost`);
    await assertRefused(plan, { code: /^(restic|verify)\./ });
  });
});
