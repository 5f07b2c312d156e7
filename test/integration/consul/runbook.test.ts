import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readFile, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { RestorePlan } from '../../../src/core/model/plan';
import type { RestoreResult } from '../../../src/core/operations/restore/preparedRestore';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import { ensureGpg } from '../../programs/tools/gpg';
import { run } from '../../programs/processes';
import { outputSchemas } from '../cli/support/outputSchemas';
import { startFaultProxy } from '../../support/faultProxy';
import { printedBlock, printedSection } from '../../support/printedCommands';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { onTerminal } from '../cli/support/onTerminal';
import { MASTER_TOKEN, requestOk } from './support';
import { runPrinted, sectionOf } from '../cli/support/docsCommands';

const PASSPHRASE = 'a passphrase for tests';

describe('Consul: the manual commands in the documentation @repeatable', function () {
  this.timeout(180_000);
  let folder: string;
  let consul: RunningConsul | undefined;
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'consul-runbook-'));
  });
  afterEach(async () => {
    await consul?.stop();
    consul = undefined;
    await rm(folder, { recursive: true, force: true });
  });

  it('restore an encrypted backup, and leave no decrypted file behind', async () => {
    const gpg = await ensureGpg();
    consul = await startConsul({ acl: { masterToken: MASTER_TOKEN } });
    await requestOk(consul, 'PUT', '/v1/kv/a', Buffer.from('kept'));
    const place = new CliWorkspace(folder, { TOKEN: MASTER_TOKEN, PASSPHRASE });
    await place.configure({
      prod: {
        system: 'consul',
        address: consul.address,
        token: { env: 'TOKEN' },
        encryption: { passphrase: { env: 'PASSPHRASE' } },
      },
    });
    const created = await place.run(['backup', 'prod']);
    assert.equal(created.code, 0, created.err);
    await requestOk(consul, 'PUT', '/v1/kv/a', Buffer.from('changed'));
    const backupFolder = join(place.backupFolder, 'prod');
    const before = await readdir(backupFolder);
    const backup = before.find((name) => name.endsWith('.snap.gpg')) ?? '';

    // The passphrase comes from a file, as nobody is there to type it.
    const home = join(folder, 'gnupg');
    await mkdir(home, { mode: 0o700 });
    await writeFile(join(home, 'passphrase'), PASSPHRASE);
    await writeFile(
      join(home, 'gpg.conf'),
      `batch\npinentry-mode loopback\npassphrase-file ${join(home, 'passphrase')}\n`,
    );
    const script = printedSection('docs/consul.md', 'Restoring without Cluster Backup', {
      'cd /\n': 'stat -c "mode %a %n" . *\ncd /\n',
      '/backups/prod': backupFolder,
      'prod-20260301T021000Z-nightly-7k3q9z.snap.gpg': backup,
      'https://consul.example.com:8501': consul.address,
      '…': MASTER_TOKEN,
    });
    const path = [dirname(consul.program), dirname(gpg), process.env['PATH'] ?? ''].join(':');
    const env = { PATH: path, GNUPGHOME: home, TMPDIR: folder };
    try {
      const out = await run('sh', ['-e', '-c', `umask 022\n${script}`], { env });
      const modes = [...out.matchAll(/^mode (\d+) (.*)$/gm)].map(([, mode, name]) => [name, mode]);
      const found = new Map(modes as [string, string][]);
      assert.deepEqual([...found.keys()], ['.', 'before-restore.snap', 'prod.snap']);
      // Consul creates its file with mode 0666 despite the umask, so only the folder protects it.
      assert.deepEqual([found.get('.'), found.get('prod.snap')], ['700', '600']);
    } finally {
      await run('gpgconf', ['--kill', 'all'], { env }).catch(() => undefined);
    }
    assert.equal((await consul.request('GET', '/v1/kv/a?raw')).body.toString(), 'kept');
    assert.deepEqual(await readdir(backupFolder), before);
    assert.ok(!(await readdir(folder)).some((name) => name.startsWith('tmp.')));
  });

  it('never send a snapshot that would crash Consul, and lead to a backup that can be restored', async () => {
    const running = await startConsul({});
    consul = running;
    const valueOfKey = async () => (await running.request('GET', '/v1/kv/a?raw')).body.toString();
    await requestOk(consul, 'PUT', '/v1/kv/a', Buffer.from('kept'));
    const registerInTwoCases = async () => {
      for (const [Node, CheckID] of [
        ['Box-0', 'disk'],
        ['box-0', 'load'],
      ]) {
        const registration = {
          Node,
          Address: '192.0.2.1',
          Check: { Node, CheckID, Name: CheckID },
        };
        await requestOk(running, 'PUT', '/v1/catalog/register', registration);
      }
    };
    await registerInTwoCases();
    const place = new CliWorkspace(folder, { PATH: dirname(consul.program) });
    await place.configure({ prod: { system: 'consul', address: consul.address } });
    const made = await place.run(['backup', 'prod']);
    const [, deregistration] = /deregister\s+(\{.*?\})/s.exec(made.out + made.err) ?? [];
    assert.ok(deregistration, made.out + made.err);
    assert.match((await place.run(['status', 'prod', '--json'])).out, /"atRisk"/);
    assert.doesNotMatch((await place.run(['manage', 'sheet'])).out, /^consul snapshot restore/m);
    const rehearsed = await place.run(['verify', 'prod', '--restore']);
    assert.match(rehearsed.out + rehearsed.err, /would crash Consul/);

    await requestOk(consul, 'DELETE', '/v1/kv/a');
    const refused = await place.run(['restore', 'prod', '--yes']);
    assert.equal(refused.code, 3, refused.err);
    assert.match(refused.out + refused.err, /--only kv\//);
    const backupFolder = join(place.backupFolder, 'prod');
    const name = (await readdir(backupFolder)).find((file) => file.endsWith('.snap')) ?? '';
    const byHand = printedBlock('docs/consul.md', 'Restoring without Cluster Backup #5', {
      'https://consul.example.com:8501': consul.address,
      '…': '',
    });
    const path = [dirname(consul.program), process.env['PATH'] ?? ''].join(':');
    const env = { PATH: path, backup: join(backupFolder, name), folder };
    await run('sh', ['-e', '-c', `cd "$folder"; cp "$backup" prod.snap\n${byHand}`], { env });
    assert.equal(await valueOfKey(), '');
    const keys = await place.run(['restore', 'prod', '--only', 'kv/', '--yes']);
    assert.equal(keys.code, 0, keys.err);
    assert.equal(await valueOfKey(), 'kept');

    await requestOk(consul, 'PUT', '/v1/catalog/deregister', Buffer.from(deregistration));
    await place.run(['backup', 'prod']);
    assert.match((await place.run(['status', 'prod', '--json'])).out, /"restorable"/);
    await requestOk(consul, 'DELETE', '/v1/kv/a');
    const restored = await place.run(['restore', 'prod', '--yes']);
    assert.equal(restored.code, 0, restored.err);
    assert.equal(await valueOfKey(), 'kept');

    await registerInTwoCases();
    await requestOk(consul, 'PUT', '/v1/kv/a', Buffer.from('newer'));
    const { safetyBackup } = outputSchemas.restore
      .loose()
      .parse(await place.json(['restore', 'prod', '--yes', '--accept', 'core.safetyUnloadable']));
    const back = await place.run(['restore', safetyBackup ?? '', '--go-back', '--yes']);
    assert.equal(back.code, 3, back.err);
    const [offered = ''] = /restore \w+ .*--only kv\/.*/.exec(back.out) ?? [];
    const keysBack = await place.run([...offered.split(' '), '--conflict', 'replace']);
    assert.equal(keysBack.code, 0, back.out + keysBack.err);
    assert.equal(await valueOfKey(), 'newer');
  });

  it('replace no cluster before a plan has shown that it would not load its safety backup', async () => {
    const running = await startConsul({});
    consul = running;
    const hasKey = async () => (await running.request('GET', '/v1/kv/new')).status === 200;
    const proxy = await startFaultProxy(consul.address);
    try {
      const place = new CliWorkspace(folder);
      await place.configure({ prod: { system: 'consul', address: proxy.address } });
      await place.json(['backup', 'prod']);
      await requestOk(consul, 'PUT', '/v1/kv/new', Buffer.from('kept'));
      for (const [Node, CheckID] of [
        ['Box-0', 'disk'],
        ['box-0', 'load'],
      ]) {
        const registration = {
          Node,
          Address: '127.0.0.2',
          Check: { Node, CheckID, Name: CheckID },
        };
        await requestOk(consul, 'PUT', '/v1/catalog/register', registration);
      }
      const restore = (...flags: string[]) => place.run(['restore', 'prod', ...flags, '--json']);
      assert.match((await restore('--dry-run')).out, /"core\.safetyUnloadable"/);

      const listed = async () => (await place.run(['list', 'prod', '--json'])).out.match(/"file"/g);
      const backups = await listed();
      const refused = await place.run(['restore', 'prod', '--yes']);
      assert.equal(refused.code, 3, refused.err);
      assert.match(refused.err, /--accept core\.safetyUnloadable/);
      assert.equal(await hasKey(), true);

      // The first snapshot is the safety backup, and the second is that of the new plan.
      let snapshots = 0;
      const when = (_: string, path: string) =>
        path.startsWith('/v1/snapshot') && ++snapshots === 2;
      proxy.inject({ kind: 'cut', after: 100 }, { when });
      const unplanned = await restore('--yes');
      assert.match(unplanned.out + unplanned.err, /core\.planChanged/);
      assert.equal(await hasKey(), true);
      assert.deepEqual(await listed(), backups);

      const accepted = await restore('--yes', '--accept', 'core.safetyUnloadable');
      assert.equal(accepted.code, 0, accepted.err);
      assert.equal(await hasKey(), false);
    } finally {
      await proxy.close();
    }
  });

  it('ask for one snapshot in a whole restore, and for one more in a plan that is read', async () => {
    const running = await startConsul({});
    consul = running;
    const proxy = await startFaultProxy(consul.address);
    const place = new CliWorkspace(folder);
    const snapshots = () =>
      proxy.requests.filter(({ method, path }) => `${method} ${path}` === 'GET /v1/snapshot')
        .length;
    const restoreAfterWrite = async (args: string[]) => {
      await requestOk(running, 'PUT', '/v1/kv/new', Buffer.from('lost'));
      const before = snapshots();
      const { code, out, err } = await place.run(['restore', ...args]);
      assert.equal(code, 0, err);
      return { out, err, snapshots: snapshots() - before };
    };
    try {
      await place.configure({ prod: { system: 'consul', address: proxy.address } });
      const { id } = outputSchemas.create.parse(await place.json(['backup', 'prod'])).backup
        .manifest;
      let safetyBackup = '';
      for (const flags of [['--no-safety-backup'], []]) {
        const unattended = await restoreAfterWrite([id, '--yes', '--json', ...flags]);
        assert.equal(unattended.snapshots, 1);
        const printed = JSON.parse(unattended.out) as RestoreResult & { plan: RestorePlan };
        assert.deepEqual(printed.plan.differingPaths?.removed, ['kv/new']);
        safetyBackup = printed.safetyBackup ?? '';
      }

      await requestOk(running, 'PUT', '/v1/kv/later', Buffer.from('newer than the restore'));
      const back = await restoreAfterWrite([safetyBackup, '--go-back', '--yes']);
      assert.equal(back.snapshots, 1);
      assert.match(back.err, /Changed after the restore: kv\/later/);

      const beforePlans = snapshots();
      const write = () => requestOk(running, 'PUT', '/v1/kv/unplanned', Buffer.from('kept'));
      const { code, text } = await onTerminal(place, `cluster-backup restore ${id}`, [
        [/to confirm: /, 'prod', write],
        [/A\s+new\s+plan\s+follows[^]*kv\/unplanned[^]*to confirm: /, 'prod'],
      ]);
      assert.equal(code, 0, text);
      // Each of the two tries has a plan and a safety backup.
      assert.equal(snapshots() - beforePlans, 4);
    } finally {
      await proxy.close();
    }
  });

  it('recover a leader after two of three servers are permanently lost', async () => {
    consul = await startConsul({ servers: 3 });
    await requestOk(consul, 'PUT', '/v1/kv/a', Buffer.from('kept'));
    const left = await consul.waitForLeader();
    for (const server of [0, 1, 2]) if (server !== left) await consul.stopServer(server);
    const settings = JSON.parse(
      await readFile(join(consul.folder, `server-${left}.json`), 'utf8'),
    ) as { ports: { server: number; http: number } };
    const place = new CliWorkspace(folder);
    await place.configure({
      prod: { system: 'consul', address: `http://127.0.0.1:${settings.ports.http}` },
    });
    const printed = await runPrinted(place, [
      printedBlock('docs/disaster-recovery.md', 'Lost quorum'),
      ...((await sectionOf('consul.md', 'Lost quorum')).match(/cluster-backup backup [^`]+/g) ??
        []),
    ]);
    assert.match(printed, /peers\.json.*Backed up "prod"/s);
    await consul.stopServer(left);
    const script = printedSection('docs/consul.md', 'Lost quorum', {
      '/opt/consul': join(consul.folder, `data-${left}`),
      '10.0.0.1:8300': `127.0.0.1:${settings.ports.server}`,
    });
    await run('sh', ['-e', '-c', script]);
    await consul.startServer(left);
    assert.equal(await consul.waitForLeader(60_000), left);
    const reply = await consul.request('GET', '/v1/kv/a?raw', { server: left });
    assert.equal(reply.body.toString(), 'kept');
  });
});
