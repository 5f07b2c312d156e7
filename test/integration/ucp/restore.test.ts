import assert from 'node:assert/strict';
import { removeUcp } from '../../mocks/ucp/image';
import type { RunningEngine } from '../../programs/docker/engine';
import {
  blockersOf,
  leftoverContainers,
  lineOf,
  type RestoreSite,
  type StoredBackup,
  volumeChecksums,
} from '../../support/ucp/restoreSite';
import { inVolume } from '../swarm/support/adapterFixture';
import { startBackedUpUcp, UNINSTALL } from './backedUpUcp';

describe('A restore of UCP', function () {
  this.timeout(300_000);

  let engine: RunningEngine;
  let site: RestoreSite;
  let backup: StoredBackup;
  let sums: string;
  let stop: () => Promise<void>;

  before(async () => void ({ engine, site, backup, sums, stop } = await startBackedUpUcp()));
  after(() => stop());
  afterEach(async () => assert.equal(await leftoverContainers(engine), ''));

  it('makes a safety backup, uninstalls on request, and restores everything', async () => {
    const blocked = await site.plan(backup, { safetyBackup: true });
    assert.deepEqual(blockersOf(blocked), ['ucp.installed']);
    assert.equal(blocked.possible, false);
    // Written after the backup: it must be gone afterwards.
    await inVolume(engine, 'ucp-kv', 'echo later >later');
    const told = { phases: [], log: [] };
    const wish = { choices: UNINSTALL, safetyBackup: true, told };
    const { plan, result } = await site.restore(backup, wish);
    assert.equal(lineOf(plan, 'ucp.uninstall').destructive, true);
    assert.equal(lineOf(plan, 'ucp.sameSwarm').severity, 'info');
    assert.ok(result.safetyBackup);
    assert.deepEqual(result.checks, [{ name: 'Healthy managers', expected: 1, found: 1 }]);
    assert.equal(await volumeChecksums(engine), sums);
    const phases = told.phases.join('\n');
    const order = ['safety backup', 'Uninstalling UCP 3.2.6', 'Waiting for healthy managers'];
    const places = order.map((phase) => phases.indexOf(phase));
    assert.ok(!places.includes(-1), phases);
    assert.deepEqual(
      [...places].sort((a, b) => a - b),
      places,
    );
  });

  it('restores a backup that we encrypted onto a manager without UCP', async () => {
    const fields = { encryption: { passphrase: { secret: 'x' } } };
    const sealed = await site.backUp(fields);
    await removeUcp(engine);
    const { plan } = await site.restore(sealed, { fields, safetyBackup: true });
    assert.match(plan.noSafetyBackup ?? '', /nothing to back up/);
    assert.equal(plan.safetyBackup, false);
    assert.equal(await volumeChecksums(engine), sums);
  });
});
