import assert from 'node:assert/strict';
import { chmod, mkdir, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type RunningEngine, startEngine } from '../../programs/docker/engine';
import { ensureGpg } from '../../programs/tools/gpg';
import { run } from '../../programs/processes';
import { importUcp, isUcpInstalled } from '../../mocks/ucp/image';
import { volumeChecksums } from '../../support/ucp/restoreSite';
import { testContext } from '../../unit/systems/shared/context';
import { UcpFixture } from './fixture';
import { expectStored } from '../../support/expectResult';
import { printedBlock } from '../../support/printedCommands';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { followDisasterRecovery, runPrinted } from '../cli/support/docsCommands';

const VERSION = '3.2.6';
const PASSPHRASE = 'correct horse battery';

describe('A manual restore of UCP with the commands of docs/ucp.md @repeatable', function () {
  this.timeout(300_000);
  let engine: RunningEngine;
  let site: UcpFixture;

  before(async () => {
    await ensureGpg();
    engine = await startEngine({ hostname: 'manager1' });
    site = await UcpFixture.make(engine);
    await site.install(VERSION);
  });
  after(async () => {
    await site.remove();
    await engine.stop();
  });

  it('uninstalls the product and restores everything, also with docs/disaster-recovery.md', async () => {
    const restore = printedBlock('docs/ucp.md', 'Restoring without Cluster Backup');
    const uninstall = printedBlock('docs/ucp.md', 'Restoring without Cluster Backup #2');
    const encryption = { kind: 'passphrase', passphrase: PASSPHRASE } as const;
    const origin = { kind: 'manual' } as const;
    const cluster = site.cluster({}, encryption);
    const { path } = await expectStored(site.operations.backup({ cluster, origin }, testContext()));
    const sums = await volumeChecksums(engine);

    // The passphrase comes from a file, as nobody is there to type it; docker is that of the test's engine.
    const folder = join(engine.folder, 'by-hand');
    await mkdir(folder, { mode: 0o700 });
    await writeFile(join(folder, 'passphrase'), PASSPHRASE);
    await writeFile(
      join(folder, 'gpg.conf'),
      `batch\npinentry-mode loopback\npassphrase-file ${join(folder, 'passphrase')}\n`,
    );
    await writeFile(
      join(folder, 'docker'),
      `#!/bin/sh\nexec ${engine.cli} -H ${engine.host} "$@"\n`,
    );
    await chmod(join(folder, 'docker'), 0o755);
    const env = { PATH: `${folder}:${process.env['PATH'] ?? ''}`, GNUPGHOME: folder };
    const follow = (script: string) => run('sh', ['-e', '-c', script], { cwd: folder, env });
    try {
      await follow(uninstall);
      assert.equal(await isUcpInstalled(engine), false);
      await follow(restore.replace('prod.ucp.tar.gpg', path));
      assert.equal(await volumeChecksums(engine), sums);
      await followDisasterRecovery({
        folder: join(engine.folder, 'page'),
        cluster: { system: 'ucp', host: engine.host },
        copies: join(engine.folder, 'copies'),
        // The restore pings the manager, which only the engines' network reaches.
        env: { NETWORK_PID: String(engine.node.pid) },
        lose: () => follow(uninstall),
        assertRestored: async () => assert.equal(await volumeChecksums(engine), sums),
      });
    } finally {
      await run('gpgconf', ['--kill', 'all'], { env }).catch(() => undefined);
    }
    assert.ok(!(await readdir(folder)).includes('backup.tar'));
  });

  it('restores on a new machine', async () => {
    const next = await startEngine({ hostname: 'new1' });
    try {
      await importUcp(next, VERSION);
      const at = new CliWorkspace(join(next.folder, 'cli'), { NETWORK_PID: String(next.node.pid) });
      await at.configure({
        prod: { system: 'ucp', host: engine.host },
        new: { system: 'ucp', host: next.host },
      });
      const restore = printedBlock('docs/ucp.md', 'Restore', { '10.0.0.7': next.address });
      await runPrinted(at, ['cluster-backup backup prod --yes', restore]);
      assert.equal(await isUcpInstalled(next), true);
    } finally {
      await next.stop();
    }
  });
});
