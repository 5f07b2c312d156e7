import assert from 'node:assert/strict';
import { mkdir, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { startConsul } from '../../programs/consul/server';
import { temporaryFolder } from '../../programs/folders';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { runDoctor, runSuggestedFix, assertReported } from './support/doctorChecks';
import { startAgent, type RunningAgent } from './support/runningAgent';
import { run } from '../../programs/processes';
import type { ClusterDocument } from '../../../src/cli/doctor/clusterReport';
import { openBackupFolder } from '../../../src/backupFolder/backupFolder';

async function reasonsOf(at: CliWorkspace, env: Record<string, string> = {}): Promise<string[]> {
  const { out } = await at.run(['status', '--offline', '--json'], env);
  const { clusters } = JSON.parse(out) as { clusters: ClusterDocument[] };
  return clusters.flatMap(({ verdict }) => verdict.reasons.map(({ code }) => code));
}

describe('status --deep, metrics and /healthz', function () {
  this.timeout(180_000);

  it('report the same problems, and the printed commands fix them', async () => {
    const [consul, folder] = await Promise.all([startConsul(), temporaryFolder('readiness')]);
    const at = new CliWorkspace(folder.path, { PW: 'a long enough passphrase' });
    const copies = join(folder.path, 'copies');
    let agent: RunningAgent | undefined;
    try {
      const policy = { schedules: [{ interval: '1d', count: 9 }] };
      const encryption = { passphrase: { env: 'PW' } };
      await at.configure({
        prod: {
          system: 'consul',
          address: consul.address,
          encryption,
          policy,
          copies: [copies],
        },
      });
      assert.equal((await runDoctor(at))('schedules').runner, 'none');
      await at.run(['agent', '--once']);
      const mistyped = await runDoctor(at, { PW: 'a mistyped passphrase' });
      assert.equal(mistyped('schedules').runner, 'once');
      assert.equal(mistyped('restore').state, 'bad');
      assert.deepEqual(await reasonsOf(at), []);
      assert.deepEqual(await reasonsOf(at, { PW: 'a mistyped passphrase' }), ['notOpened']);
      assert.deepEqual(await reasonsOf(at, { PW: '' }), []);
      const once = await at.run(['agent', '--once'], { PW: 'a mistyped passphrase' });
      assert.match(once.err, /Verdict: At risk.*Neither the passphrase/);
      assert.match((await at.run(['agent', '--once'])).err, /is restorable again/);

      agent = startAgent(at);
      await agent.waitForOutput(/next backup/);
      const well = await assertReported(at, agent, { restore: 'ok', space: 'ok', copies: 'ok' });
      assert.equal(well('schedules').runner, 'agent');
      assert.ok(Number(await agent.metric('vault_free_bytes')) > 0);

      const [file = ''] = await at.backupFolderFiles();
      await rm(join(copies, 'prod'), { recursive: true });
      await runSuggestedFix(at, (await assertReported(at, agent, { copies: 'warning' }))('copies'));
      await truncate(join(at.backupFolder, 'prod', file), 10);
      await writeFile(join(at.backupFolder, 'prod', 'prod.snap.partial'), 'x');
      const broken = await assertReported(at, agent, {
        backups: 'bad',
        leftovers: 'warning',
        restore: 'ok',
      });
      assert.match(broken('restore').message, /copies/);
      await runSuggestedFix(at, broken('leftovers'));
      await assertReported(at, agent, { backups: 'warning', leftovers: 'ok', copies: 'ok' });
      assert.match((await runDoctor(at))('backups').message, /^1 backup is damaged/);

      await rm(at.backupFolder, { recursive: true });
      await assertReported(at, agent, { vault: 'bad', copies: 'ok', restore: 'ok' });
      assert.equal(await agent.end(), 0);
    } finally {
      await agent?.end('SIGKILL');
      await consul.stop();
      await folder.remove();
    }
  });

  it('report a wrong passphrase, a full disk, a failed rehearsal, old backups and damage', async () => {
    const [consul, folder] = await Promise.all([startConsul(), temporaryFolder('readiness')]);
    const passphrase = join(folder.path, 'passphrase');
    const at = new CliWorkspace(folder.path, { PW_FILE: passphrase });
    await writeFile(passphrase, 'a long enough passphrase');
    await mkdir(at.backupFolder, { recursive: true });
    await run('mount', ['-t', 'tmpfs', '-o', 'size=1m', 'tmpfs', at.backupFolder]);
    let agent: RunningAgent | undefined;
    try {
      const policy = { schedules: [{ interval: '1d', count: 9 }] };
      const encryption = { passphrase: { env: 'PW' } };
      await at.configure({
        prod: { system: 'consul', address: consul.address, encryption, policy },
      });
      await at.run(['agent', '--once']);
      await consul.stop();
      const backupFolder = openBackupFolder({
        folder: at.backupFolder,
        clock: { now: () => new Date() },
      });
      const { manifest, path } = (await backupFolder.list())[0] ?? assert.fail();
      const created = new Date(Date.now() - 9 * 86_400_000).toISOString();
      const drill = { at: created, by: 'test', result: 'damaged' } as const;
      await backupFolder.update(manifest.id, (one) => ({ ...one, created, drill }));
      await writeFile(passphrase, 'a mistyped passphrase');
      const filler = join(at.backupFolder, '.filler');
      await assert.rejects(writeFile(filler, Buffer.alloc(2 ** 21)), /ENOSPC/);
      agent = startAgent(at);
      await agent.waitForOutput(/prod/);
      const subjects = ['encryption', 'restore', 'space', 'rehearsal', 'backups', 'connection'];
      const found = await assertReported(
        at,
        agent,
        Object.fromEntries(subjects.map((what) => [what, 'bad'])),
      );
      assert.match(found('backups').message, /9 days ago.*A backup was due/);
      for (const what of subjects) assert.ok(found(what).next, what);

      await rm(filler);
      await writeFile(passphrase, 'a long enough passphrase');
      assert.equal((await runDoctor(at))('restore').backup, manifest.id);
      await writeFile(path, (await readFile(path)).fill(0, manifest.bytes - 50));
      assert.match((await runDoctor(at))('backups').message, /SHA-256/);
      await assertReported(at, agent, { restore: 'bad', space: 'ok' });
    } finally {
      await agent?.end('SIGKILL');
      await consul.stop();
      await run('umount', [at.backupFolder]);
      await folder.remove();
    }
  });
});
