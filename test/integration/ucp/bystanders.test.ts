import assert from 'node:assert/strict';
import type { BackupFile } from '../../../src/core/model/model';
import { recordEngine, recordSwarm } from '../../support/bystanders/docker';
import { operationsOnBackups, NEW_BACKUP } from '../../support/bystanders/operations';
import { Scene } from '../../support/bystanders/scene';
import { changesOnly, combineRecorders } from '../../support/bystanders/watch';
import { createService, inVolume } from '../swarm/support/adapterFixture';
import { startBackedUpUcp, UNINSTALL } from './backedUpUcp';

describe('The mock of UCP beside a user’s service and volumes', function () {
  this.timeout(300_000);
  let ucp: Awaited<ReturnType<typeof startBackedUpUcp>>;
  let scene: Scene;
  let first: BackupFile;
  let write: (value: string) => Promise<void>;

  before(async () => {
    ucp = await startBackedUpUcp();
    const { engine } = ucp;
    await engine.importBusybox('shell:1');
    await createService(engine, 'web', ['--mount', 'type=volume,source=data,target=/data']);
    write = async (value) => {
      for (const volume of ['data', 'ucp-kv', 'my-ucp-kv'])
        await inVolume(engine, volume, `echo ${value} > ${value}`);
    };
    await write('first');
    scene = await Scene.make({
      entry: { system: 'ucp', host: engine.host, encryption: 'none' },
      record: combineRecorders(
        () => recordSwarm(engine),
        () => recordEngine(engine),
      ),
      stop: ucp.stop,
    });
    await scene.run(['backup', 'prod-2']);
    await scene.addTextFiles();
  });
  after(() => scene.remove());

  it('backs up and verifies, and changes nothing else', async () => {
    const { printed } = await scene.watch<{ backup: BackupFile }>(NEW_BACKUP, ['backup', 'prod']);
    first = printed.backup;
    await write('second');
    await scene.watch({}, ['verify', first.manifest.id]);
    await scene.watch({}, ['repair', 'prod', '--clean-up', '--yes']);
  });

  it('replaces only UCP', async () => {
    // The plan says that UCP is uninstalled, and installed again from the backup.
    const changes = Object.keys(await scene.record()).filter((path) =>
      /^(process|service|config|secret|\w+\/node1)\/(com\.docker\.)?ucp[-.]/.test(path),
    );
    const changed = await changesOnly({ changes }, scene.record, () =>
      ucp.site.restore(ucp.backup, { choices: UNINSTALL, safetyBackup: true }),
    );
    assert.ok(changed.includes('volume/node1/ucp-kv/second'));
  });

  operationsOnBackups(
    () => scene,
    () => first,
  );
});
