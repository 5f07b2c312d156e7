import assert from 'node:assert/strict';
import type { RunningEngine } from '../../../programs/docker/engine';
import { context, save, AdapterFixture } from '../support/adapterFixture';
import { swarm as swarmDefinition } from '../../../../src/systems/docker/swarmDefinition';
import { planBackupOf } from '../../../support/capabilities';
import { sharedSwarm } from '../support/sharedSwarm';
import { wipeEngine } from '../support/swarmFixture';

describe('A dump that can’t be made', function () {
  this.timeout(120_000);
  let engine: RunningEngine;
  let station: AdapterFixture;

  before(async () => {
    station = await AdapterFixture.make();
    engine = await sharedSwarm('node1');
  });
  after(async () => {
    await station.remove();
    await wipeEngine(engine);
  });

  it('is named in the plan and in the backup if its label has a name that is not allowed', async () => {
    const label = 'cluster-backup.dump.a/b=true';
    const options = ['--detach', '--no-resolve-image', '--replicas', '0', '--name', 'db'];
    await engine.docker('service', 'create', ...options, '--label', label, 'none:1');
    const adapter = station.adapter({ host: engine.host });
    const plan = await planBackupOf(swarmDefinition, adapter, { mode: 'live' }, context());
    const [line] = plan?.items ?? [];
    assert.ok(line);
    assert.match(line.title, /dump db\/a\/b .*not .*in the backup/);
    assert.match(line.detail ?? '', /e\.g\. to cluster-backup\.dump\.a-b\.$/);
    const { incomplete, notes } = await save(adapter);
    assert.deepEqual(incomplete, ['dump/db/a/b']);
    assert.ok(notes.includes(`Left out: dump db/a/b. ${line.detail ?? ''}`), notes.join('\n'));
    await engine.docker('service', 'rm', 'db');
  });

  it('makes the backup incomplete if its service does not exist', async () => {
    const dumps = [{ service: 'shop_bd', command: 'pg_dumpall' }];
    const { incomplete, notes } = await save(station.adapter({ host: engine.host, dumps }));
    assert.deepEqual(incomplete, ['dump/shop_bd/dump']);
    assert.match(notes.join('\n'), /Left out: dump shop_bd\/dump\. No service .*"shop_bd"/);
  });
});
