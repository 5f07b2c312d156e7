import assert from 'node:assert/strict';
import type { RunningEngine } from '../../programs/docker/engine';
import { type RunningSwarm, startSwarm } from '../../programs/docker/swarm';
import { waitFor } from '../../programs/wait';
import { installUcp, isUcpInstalled, setFault } from '../../mocks/ucp/image';
import { lineOf, RestoreSite, volumeChecksums } from '../../support/ucp/restoreSite';
import { createTestFolders, type TestFolders } from '../operations/support';
import { expectFilePlan } from '../../support/expectResult';
import type { Recovery, RecoveryStep } from '../../../src/core/ports';

const VERSION = '3.2.6';

describe('UCP: recovery from lost quorum', function () {
  this.timeout(900_000);

  let swarm: RunningSwarm;
  let place: TestFolders;
  let site: RestoreSite;

  before(async () => {
    [swarm, place] = await Promise.all([startSwarm(3), createTestFolders()]);
  });
  after(async () => {
    await site.lab.stop();
    await swarm.stop();
    await place.remove();
  });

  const stepOf = (walk: Recovery, id: string): RecoveryStep => {
    const found = walk.steps.find((step) => step.id === id);
    assert.ok(found, `${id} is not among ${walk.steps.map((step) => step.id).join()}`);
    return found;
  };

  it('leads to a healthy UCP after two of three managers are killed', async () => {
    const [one, two, three] = swarm.engines as [RunningEngine, RunningEngine, RunningEngine];
    await installUcp(two, VERSION);
    // The surviving manager is not the entry's main engine.
    const engines = [one, two, three];
    site = new RestoreSite(place, [two]);
    const sums = await volumeChecksums(two);
    const backup = await site.backUp();
    const read = async () =>
      site.lab.call('recovery', { cluster: await site.cluster({}, engines) });
    const take = async (step: string, answers: Record<string, string> = {}) =>
      site.lab.call('recover', { cluster: await site.cluster({}, engines), step, answers });
    const until = async (holds: (walk: Recovery) => boolean): Promise<Recovery> => {
      let last: Recovery | undefined;
      return waitFor(
        'the walk to say so',
        async () => {
          last = await read();
          return holds(last) ? last : undefined;
        },
        { timeoutMs: 240_000, everyMs: 1000 },
      ).catch((error: unknown) =>
        assert.fail(`${String(error)}: ${JSON.stringify(last, null, 1)}`),
      );
    };

    const well = await until(({ state }) => state === 'healthy');
    assert.equal(stepOf(well, 'ucpRestore').state, 'done');
    assert.match(JSON.stringify(stepOf(well, 'ucpHealthy').facts), /does not have UCP installed/);

    // The fault is stored in a volume, which a manager without a leader can't replace.
    await setFault(two, 'unhealthy');
    await Promise.all([one.kill(), three.kill()]);
    const lost = await until(({ state }) => state === 'lost');
    for (const id of ['ucpBackup', 'ucpUninstall', 'ucpRestore', 'ucpHealthy', 'ucpNodes']) {
      assert.equal(stepOf(lost, id).state, 'waiting', id);
    }
    await assert.rejects(take('ucpUninstall'), { code: 'recovery.notNow' });

    await take('forceNewCluster');
    const ill = await until((walk) => stepOf(walk, 'ucpUninstall').state === 'next');
    assert.match(ill.summary, /UCP 3\.2\.6 is not healthy/);
    assert.equal(stepOf(ill, 'ucpBackup').state, 'optional');
    await assert.rejects(take('ucpRestore'), { code: 'recovery.byHand' });
    const bare = await take('ucpUninstall');
    assert.equal(await isUcpInstalled(two), false);
    assert.deepEqual(
      [stepOf(bare, 'ucpUninstall').state, stepOf(bare, 'ucpRestore').state],
      ['done', 'next'],
    );
    await setFault(two, undefined);

    // The main engine of the entry is dead: the manager that lives is found.
    const source = backup;
    const cluster = await site.cluster({}, engines);
    const plan = await expectFilePlan(
      site.lab.call('planRestore', { source, cluster, safetyBackup: false }),
    );
    assert.match(lineOf(plan, 'ucp.manager').title, new RegExp(`^Restored on ${two.hostname}`));
    await site.lab.call('restore', { source, cluster, plan });
    assert.equal(await volumeChecksums(two), sums);
    const restored = await read();
    assert.match(restored.summary, /UCP 3\.2\.6 is healthy/);
    assert.equal(stepOf(restored, 'ucpHealthy').state, 'done');
    assert.equal(stepOf(restored, 'ucpNodes').state, 'optional');

    // The other managers come back with their old data, and rejoin.
    await Promise.all([one.startDaemon(), three.startDaemon()]);
    await until((walk) => (stepOf(walk, 'joinOthers').facts ?? []).length === 2);
    for (const engine of [one, three]) await take('joinOthers', { engine: engine.host });
    const healed = await until(({ state }) => state === 'healthy');
    assert.match(healed.summary, /3 of 3 managers reachable.*UCP 3\.2\.6 is healthy/);
    assert.equal(stepOf(healed, 'ucpNodes').state, 'done');
  });
});
