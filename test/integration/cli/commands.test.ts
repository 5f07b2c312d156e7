import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { copyFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import { temporaryFolder } from '../../programs/folders';
import { run } from '../../programs/processes';
import { seed } from '../../sandbox/seed';
import { startFaultProxy } from '../../support/faultProxy';
import { snapOf } from '../../support/snapshots/archives';
import { kv, stateBin } from '../../support/snapshots/records';
import { outputSchemas, vendorObject } from './support/outputSchemas';
import { CliWorkspace } from './support/cliWorkspace';

const MASTER = 'the-master-token-of-this-test';

describe('The command line against a real Consul', function () {
  this.timeout(300_000);
  let consul: RunningConsul;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;
  let places = 0;

  before(async () => {
    consul = await startConsul({ acl: { masterToken: MASTER } });
    folder = await temporaryFolder('cli');
    await seed(async (path, body) => {
      const { status } = await consul.request('PUT', path, { body });
      assert.equal(status, 200, path);
    });
  });
  after(async () => {
    await consul.stop();
    await folder.remove();
  });

  beforeEach(async () => {
    at = new CliWorkspace(join(folder.path, String(++places)), { TOKEN: MASTER });
    at.usesProcesses = true;
    await at.configure({
      prod: { system: 'consul', address: consul.address, token: { env: 'TOKEN' } },
    });
  });

  const create = async (...args: string[]) =>
    outputSchemas.create.parse(await at.json(['backup', 'prod', ...args])).backup;

  it('lists the backup folder once for the index of a new backup, and once for its copies', async () => {
    // Reports each listing of a folder that contains the new backup's manifest.
    const script = join(at.folder, 'count.js');
    await writeFile(
      script,
      `const fs = require('node:fs');
      const { opendir } = fs.promises;
      fs.promises.opendir = (path, ...rest) => {
        const names = fs.existsSync(path) ? fs.readdirSync(path) : [];
        const manifests = names.filter((name) => name.endsWith('.manifest.json'));
        if (manifests.length === Number(process.env.BACKUPS)) fs.writeSync(2, 'LISTED\\n');
        return opendir(path, ...rest);
      };`,
    );
    const listings = async (backups: number, ...args: string[]) => {
      const env = { NODE_OPTIONS: `--require=${script}`, BACKUPS: String(backups) };
      const { code, err } = await at.run(args, env);
      assert.equal(code, 0, err);
      return err.match(/LISTED/g)?.length ?? 0;
    };
    // Only the first backup also looks for those of an earlier version, to record their IDs and their time.
    assert.equal(await listings(1, 'backup', 'prod'), 3);
    assert.equal(await listings(2, 'backup', 'prod'), 1);
    assert.equal(await listings(2, 'list', 'prod'), 1);
    const copies = ['./copies'];
    await at.configure({
      prod: { system: 'consul', address: consul.address, token: { env: 'TOKEN' }, copies },
    });
    assert.equal(await listings(3, 'backup', 'prod'), 2);
  });

  it('backs up, lists, shows, labels, exports and deletes, and writes the activity log', async () => {
    const made = await create('--label', 'first', '--mode', 'stale');
    const { manifest } = made;
    assert.equal(manifest.label, 'first');
    assert.equal(manifest.mode, 'stale');
    assert.equal(manifest.verification?.result, 'ok');
    assert.ok((manifest.counts?.KVS ?? 0) > 30);
    const quiet = await at.run(['backup', 'prod', '-q']);
    const second = quiet.out.trim();
    assert.match(second, /^[0-9A-Z]{26}$/);

    const { backups } = outputSchemas.list.parse(await at.json(['list']));
    assert.deepEqual(
      backups.map((b) => b.manifest.id),
      [second, manifest.id],
    );
    const shown = outputSchemas.show.parse(await at.json(['show', manifest.id.slice(-6)]));
    assert.deepEqual(shown.backup, made);
    assert.match((await at.run(['show', manifest.file])).out, /^Label {2,}first$/m);

    outputSchemas.label.parse(await at.json(['manage', 'label', manifest.id, 'renamed']));
    const copy = join(at.folder, 'copy.snap');
    const exported = outputSchemas.export.parse(await at.json(['export', manifest.id, copy]));
    assert.equal(exported.exported, copy);
    assert.equal(exported.backup.manifest.label, 'renamed');
    assert.deepEqual(await readFile(copy), await readFile(made.path));
    assert.equal((await at.run(['export', manifest.id, copy])).code, 3);

    outputSchemas.delete.parse(await at.json(['manage', 'delete', manifest.id, '--yes']));
    assert.deepEqual((await at.run(['list', '-q'])).out, `${second}\n`);
    assert.ok(!existsSync(made.path));

    const { activities } = outputSchemas.activities.parse(await at.json(['manage', 'activities']));
    assert.deepEqual(
      activities.map((a) => [a.kind, a.state]),
      [
        ['delete', 'done'],
        ['export', 'done'],
        ['backup', 'done'],
        ['backup', 'done'],
      ],
    );
  });

  it('reports the state of all clusters within a time limit, even if some do not respond', async () => {
    const connection = { system: 'consul', token: { env: 'TOKEN' } };
    const proxy = await startFaultProxy(consul.address);
    proxy.inject({ kind: 'silent' });
    await at.configure({
      prod: { ...connection, address: consul.address },
      gone: { ...connection, address: 'http://127.0.0.1:1' },
      locked: { system: 'consul', address: consul.address, token: { secret: 'none' } },
      silent: {
        ...connection,
        address: proxy.address,
        timeouts: { headers: 600, idle: 600 },
      },
    });
    await at.run(['backup', 'prod']);
    const status = async (...args: string[]) =>
      outputSchemas.status.parse(JSON.parse((await at.run(['status', ...args, '--json'])).out));
    const { clusters } = await status('--timeout', '15');
    const [prod, gone, locked, silent] = clusters;
    assert.equal(prod?.status?.health, 'healthy');
    assert.equal(prod.backups, 1);
    assert.equal(prod.lastBackup?.manifest.cluster, 'prod');
    assert.ok(gone?.error);
    assert.equal(locked?.error?.code, 'config.secretMissing');
    assert.equal(silent?.error?.code, 'cli.noAnswer');
    assert.match(silent.error.message, /within 15 s/);
    assert.match(silent.error.next, /--timeout/);
    await proxy.close();
    const table = await at.run(['status']);
    assert.match(table.out, /^prod +Restorable .* healthy \(1\/1 voters\)/m);
    const quick = await status('--offline');
    assert.ok(quick.clusters.every((c) => c.status === undefined && c.error === undefined));
  });

  it('inspects backups and files with the same results as Consul', async () => {
    const { path, manifest } = await create();
    const json = await at.run(['show', manifest.id, '--contents', '--format', 'json']);
    const object = vendorObject.parse(JSON.parse(json.out));
    assert.equal(object.StatsKV, null);
    assert.equal(object.Meta.Index, manifest.snapshot?.index);
    // Compares with Consul's own output, as far as this version prints it.
    const own = await run(consul.program, ['snapshot', 'inspect', path]);
    assert.match(own, new RegExp(`^ ?ID +${object.Meta.ID}$`, 'm'));
    assert.match(own, new RegExp(`^ ?Size +${object.Meta.Size}$`, 'm'));

    const keys = await at.run([
      'show',
      path,
      '--contents',
      '--format',
      'json',
      '--kvdetails',
      '--kvdepth',
      '1',
      '--kvfilter',
      'config',
    ]);
    const { StatsKV } = vendorObject.parse(JSON.parse(keys.out));
    assert.deepEqual(
      StatsKV?.map((row) => [row.Name, row.Count]),
      [['config', 30]],
    );
    const document = outputSchemas.inspect.parse(
      await at.json(['show', path, '--contents', '--kvdetails']),
    );
    assert.equal(document.source.backupId, manifest.id);
    assert.equal(document.keys?.totalCount, manifest.counts?.KVS);
    const pretty = await at.run(['show', manifest.id, '--contents', '--kvdetails']);
    assert.match(pretty.out, /^ Type +Count +Size\n/m);
    assert.match(pretty.out, /^ Key Name +Count +Size\n/m);
  });

  it('prints the JSON of inspect in the exact layout of Consul', async () => {
    // Debian's Consul 1.8 has no `-format=json`. The layout is that of Consul 1.10: see golden.test.ts.
    const state = stateBin([kv('app/web/port', '80'), kv('app/web/host', 'db')]);
    const path = join(at.folder, 'two-keys.snap');
    await writeFile(path, await snapOf(state, { ID: '2-42-1', Index: 42, Term: 2 }));
    const expected = {
      Meta: { ID: '2-42-1', Size: state.length, Index: 42, Term: 2, Version: 1 },
      Stats: [{ Name: 'KVS', Sum: state.length, Count: 2 }],
      StatsKV: [{ Name: 'app/web', Sum: state.length, Count: 2 }],
      TotalSize: state.length,
      TotalSizeKV: state.length,
    };
    const inspect = async (...args: string[]) =>
      (await at.run(['show', ...args, '--contents', '--format', 'json'])).out;
    const printed = (object: object) => `${JSON.stringify(object, null, 3)}\n`;
    assert.equal(await inspect(path, '--kvdetails'), printed(expected));
    assert.equal(await inspect(path), printed({ ...expected, StatsKV: null, TotalSizeKV: 0 }));

    const backup = await create();
    const byId = await inspect(backup.manifest.id, '--kvdetails');
    assert.match(byId, /^\{\n {3}"Meta": \{\n {6}"ID": "/);
    assert.equal(await inspect(backup.path, '--kvdetails', '--kvdepth', '2', '--json'), byId);
  });

  it('verifies a backup, and exits with 3 and the reason if it is damaged', async () => {
    const { path, manifest } = await create();
    const good = outputSchemas.verify.parse(await at.json(['verify', manifest.id]));
    assert.equal(good.storedSha256, manifest.sha256.stored);
    const bytes = await readFile(path);
    const cut = join(at.folder, 'cut.snap');
    await writeFile(cut, bytes.subarray(0, bytes.length - 100));
    const file = await at.run(['verify', cut]);
    assert.equal(file.code, 3);
    assert.match(file.out, /^DAMAGED {2}/);
    assert.match(file.err, /\[snapshot\.truncated\]\nNext: /);

    bytes[bytes.length >> 1] = (bytes[bytes.length >> 1] ?? 0) ^ 1;
    await writeFile(path, bytes);
    const damaged = await at.run(['verify', manifest.id, '--json']);
    assert.equal(damaged.code, 3);
    const document = outputSchemas.verify.parse(JSON.parse(damaged.out));
    assert.equal(document.verification.result, 'damaged');
    assert.equal(document.storedSha256, undefined);
    const line = outputSchemas.errorLine.parse(JSON.parse(damaged.err));
    assert.equal(line.code, document.verification.code);
    // The result is stored in the manifest.
    const { backups } = outputSchemas.list.parse(await at.json(['list']));
    assert.equal(backups[0]?.manifest.verification?.result, 'damaged');

    const inspected = await at.run(['show', manifest.id, '--contents', '--format', 'json']);
    assert.deepEqual([inspected.code, inspected.out], [3, '']);
    const plan = await at.run(['restore', manifest.id, '--to', 'prod', '--dry-run']);
    assert.equal(plan.code, 3);
    assert.match(plan.out, /^BLOCKED: /m);
    const restore = await at.run(['restore', manifest.id, '--to', 'prod', '--yes']);
    assert.equal(restore.code, 3);
  });

  it('restores with a plan, a safety backup and a check afterwards', async () => {
    const { manifest } = await create();
    const { body } = await consul.request('GET', '/v1/kv/maintenance?raw');
    await consul.request('PUT', '/v1/kv/maintenance', { body: 'something else' });
    await consul.request('PUT', '/v1/kv/added', { body: 'x' });
    const args = ['restore', manifest.id, '--to', 'prod'];
    const dry = outputSchemas.restore.parse(await at.json([...args, '--dry-run']));
    assert.equal(dry.restored, false);
    assert.equal(dry.plan.possible, true);
    const kvs = dry.plan.comparison.find((c) => c.name === 'KVS');
    assert.equal((kvs?.now ?? 0) - (kvs?.after ?? 0), 1);
    assert.deepEqual(dry.plan.differences, { key: { added: 0, removed: 1, changed: 1 } });
    const told = await at.run([...args, '--dry-run']);
    const paths = { added: [], removed: ['kv/added'], changed: ['kv/maintenance'] };
    assert.deepEqual(dry.plan.differingPaths, paths);
    assert.match(told.out, /^ {2}Deletes +1 key: kv\/added\n {2}Changes +1 key: kv\/maintenance$/m);
    assert.equal((await at.run(args)).code, 2);
    assert.equal((await consul.request('GET', '/v1/kv/added')).status, 200);

    const done = outputSchemas.restore.parse(await at.json([...args, '--yes']));
    assert.equal(done.restored, true);
    assert.ok(done.checks?.every((c) => c.found === undefined || c.found === c.expected));
    assert.equal((await consul.request('GET', '/v1/kv/added')).status, 404);
    const after = await consul.request('GET', '/v1/kv/maintenance?raw');
    assert.deepEqual(after.body, body);

    const safety = outputSchemas.show.parse(await at.json(['show', done.safetyBackup ?? '']));
    assert.equal(safety.backup.manifest.origin.kind, 'safety');
    const bare = await at.run([...args, '--yes', '--no-safety-backup']);
    assert.equal(bare.code, 0, bare.err);
    assert.match(bare.out, /WARNING: No safety backup/);
    assert.equal(outputSchemas.list.parse(await at.json(['list'])).backups.length, 2);
  });

  it('ends a restore with the command that goes back, which works as printed', async () => {
    const valueOf = async (key: string) =>
      (await consul.request('GET', `/v1/kv/${key}?raw`)).body.toString();
    const put = (key: string, body: string) => consul.request('PUT', `/v1/kv/${key}`, { body });
    await put('back/one', 'old');
    await put('back/two', 'old');
    const { manifest } = await create();
    await put('back/one', 'new');
    await consul.request('DELETE', '/v1/kv/back/two');
    const selections = [['--only', 'kv/back/one'], ['--only', 'kv/back/two'], []];
    for (const only of selections) {
      const conflict = only.length === 0 ? [] : ['--conflict', 'replace'];
      const { out } = await at.run(['restore', manifest.id, '--yes', ...only, ...conflict]);
      const [, command = ''] =
        /To go back, run "cluster-backup (restore \w+ --go-back)"\.\n$/.exec(out) ??
        assert.fail(out);
      const back = await at.run([...command.split(' '), '--yes']);
      assert.equal(back.code, 0, back.out + back.err);
      assert.deepEqual([await valueOf('back/one'), await valueOf('back/two')], ['new', '']);
    }
  });

  it('checks the restore with another token if the current token is not in the backup', async () => {
    const { manifest } = await create();
    const reply = await consul.request('PUT', '/v1/acl/token', {
      body: JSON.stringify({ Policies: [{ Name: 'global-management' }] }),
    });
    const { SecretID } = JSON.parse(reply.body.toString()) as { SecretID: string };
    const args = ['restore', manifest.id, '--to', 'prod', '--no-safety-backup'];
    const plan = outputSchemas.restore.parse(
      await at.json([...args, '--dry-run'], { TOKEN: SecretID }),
    );
    assert.equal(plan.plan.asksForSecret?.field, 'token');
    const { code, out, err } = await at.run([...args, '--yes', '--check-token-env', 'OLD'], {
      TOKEN: SecretID,
      OLD: MASTER,
    });
    assert.equal(code, 0, err);
    assert.match(out, /responds and matches the snapshot/);
    assert.ok(!(out + err).includes(SecretID) && !(out + err).includes(MASTER));
  });

  it('imports a file that was copied into the backup folder by hand', async () => {
    const { path } = await create();
    await mkdir(join(at.backupFolder, 'prod'), { recursive: true });
    const dropped = join(at.backupFolder, 'prod', 'from-elsewhere.snap');
    await copyFile(path, dropped);
    // Waits, because a file that may still be being copied is ignored.
    await delay(2_500);
    // The file can be named before it was ever listed.
    const { backup } = outputSchemas.show.parse(await at.json(['show', 'from-elsewhere.snap']));
    assert.equal(backup.manifest.origin.kind, 'adopted');
    // It has the same state, so it is a second file of that backup.
    const { backups } = outputSchemas.list.parse(await at.json(['list', 'prod']));
    assert.deepEqual(
      backups.map(({ files }) => files.map((file) => file.path)),
      [[path, dropped]],
    );
  });

  it('says what is wrong with a token without showing it', async () => {
    const wrong = '11111111-2222-3333-4444-555555555555';
    for (const flags of [[], ['--verbose'], ['--json', '--verbose']]) {
      const { code, out, err } = await at.run(['backup', 'prod', ...flags], { TOKEN: wrong });
      assert.ok(code === 1 || code === 3, String(code));
      assert.equal(out, '');
      assert.match(err, /consul\.\w+/);
      assert.ok(!err.includes(wrong));
    }
    assert.deepEqual(await at.backupFolderFiles(), []);
  });
});
