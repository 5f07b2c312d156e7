import assert from 'node:assert/strict';
import { type RunningSwarm, startSwarm } from '../../programs/docker/swarm';
import type { RunningEngine } from '../../programs/docker/engine';
import { importUcp, installUcp } from '../../mocks/ucp/image';
import { blockersOf, lineOf, RestoreSite } from '../../support/ucp/restoreSite';
import { testContext } from '../../unit/systems/shared/context';
import { createTestFolders, type TestFolders } from '../operations/support';
import { UcpFixture, expectError } from './fixture';
import { expectStored } from '../../support/expectResult';

const VERSION = '3.2.6';
const origin = { kind: 'manual' } as const;

describe('UCP on the engine of a worker @repeatable', function () {
  this.timeout(300_000);
  let swarm: RunningSwarm;
  let manager: RunningEngine;
  let worker: RunningEngine;
  let site: UcpFixture;
  let place: TestFolders;

  before(async () => {
    [swarm, place] = await Promise.all([startSwarm(2, { workers: 1 }), createTestFolders()]);
    [manager, worker] = swarm.engines as [RunningEngine, RunningEngine];
    await installUcp(manager, VERSION);
    await importUcp(worker, VERSION);
    site = await UcpFixture.make(worker);
  });
  after(async () => {
    await site.remove();
    await swarm.stop();
    await place.remove();
  });

  it('is not backed up on the worker, but on a manager that is also configured', async () => {
    const alone = site.operations.backup({ cluster: site.cluster(), origin }, testContext());
    const error = await expectError(alone, 'ucp.notInstalled');
    assert.match(error.message, new RegExp(worker.hostname));
    assert.match(error.next, /a manager/);
    const cluster = site.cluster({ engines: [{ host: manager.host }] });
    const { manifest } = await expectStored(
      site.operations.backup({ cluster, origin }, testContext()),
    );
    assert.equal(manifest.source?.['node'], manager.hostname);
    await site.assertClean(1);
  });

  it('is not restored on the worker, but on a manager that is also configured', async () => {
    const on = new RestoreSite(place, [manager]);
    const at = new RestoreSite(place, [worker]);
    try {
      const backup = await on.backUp();
      const blocked = await at.plan(backup);
      assert.ok(blockersOf(blocked).includes('ucp.worker'), blockersOf(blocked).join());
      assert.match(
        lineOf(blocked, 'ucp.worker').title,
        new RegExp(`^${worker.hostname} is a work`),
      );
      assert.equal(blocked.possible, false);
      const plan = await at.plan(backup, {
        fields: { engines: [{ host: manager.host }] },
        choices: { answers: { uninstall: VERSION } },
      });
      assert.deepEqual(blockersOf(plan), []);
      assert.match(
        lineOf(plan, 'ucp.manager').title,
        new RegExp(`^Restored on ${manager.hostname}`),
      );
    } finally {
      await Promise.all([on.lab.stop(), at.lab.stop()]);
    }
  });
});
