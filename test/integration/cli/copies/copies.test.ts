import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdir, readdir, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { sharedConsul } from '../../../programs/consul/shared';
import type { RunningConsul } from '../../../programs/consul/server';
import { temporaryFolder } from '../../../programs/folders';
import { type RunningMinio, startMinio } from '../../../programs/storage/minio';
import { locationText } from '../../../../src/core/copies/copyAddress';
import { openCopies } from '../../../../src/backupFolder/copies/openCopies';
import { startFaultProxy } from '../../../support/faultProxy';
import { outputSchemas } from '../support/outputSchemas';
import { CliWorkspace } from '../support/cliWorkspace';
import { followDisasterRecovery } from '../support/docsCommands';
import { requestOk } from '../../consul/support';

const listed = z.object({
  backups: z.array(
    z.object({
      path: z.string(),
      manifest: z.object({
        id: z.string(),
        copies: z.array(z.object({ at: z.string() })).optional(),
      }),
    }),
  ),
});
const copied = z.object({
  results: z.array(
    z.object({
      cluster: z.string(),
      copies: z.array(
        z.object({
          copied: z.array(z.string()),
          removed: z.array(z.string()),
          error: z.object({ code: z.string() }).optional(),
        }),
      ),
    }),
  ),
});

const OPENED = ['--passphrase-env', 'CLUSTER_BACKUP_SECRET_KEY'];

describe('Copies on the command line', function () {
  this.timeout(300_000);
  let consul: RunningConsul;
  let s3: RunningMinio;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let bucket: string;
  const PASSPHRASE = { CLUSTER_BACKUP_SECRET_KEY: 'correct horse battery' };

  before(async () => {
    folder = await temporaryFolder('cli-copies');
    [consul, s3] = await Promise.all([sharedConsul(), startMinio()]);
    bucket = `s3://${s3.bucket}/ours?endpoint=${s3.endpoint}`;
    Object.assign(process.env, s3.env);
  });
  after(async () => {
    for (const name of Object.keys(s3.env)) Reflect.deleteProperty(process.env, name);
    await s3.stop();
    await folder.remove();
  });

  const place = async (
    name: string,
    fields: Record<string, unknown> = {},
  ): Promise<CliWorkspace> => {
    const at = new CliWorkspace(join(folder.path, name), { ...s3.env, ...PASSPHRASE });
    const prod = { system: 'consul', address: consul.address, ...fields };
    await at.configure({ prod: { encryption: { passphrase: { secret: 'key' } }, ...prod } });
    return at;
  };
  const create = async (at: CliWorkspace): Promise<string> =>
    outputSchemas.create.parse(await at.json(['backup', 'prod'])).backup.manifest.id;

  it('are made after a backup, are shown, and are used if the file is missing or damaged', async () => {
    const at = await place('one', { copies: [bucket, './elsewhere'] });
    const id = await create(at);
    const { backups } = listed.parse(await at.json(['list']));
    const places = backups[0]?.manifest.copies?.map((copy) => copy.at) ?? [];
    assert.deepEqual([...places].sort(), [join(at.folder, 'elsewhere'), bucket]);
    assert.match(
      (await at.run(['show', id])).out,
      /Copy +s3:\/\/backups\/ours.*verified while copying, by checksum/,
    );
    const file = backups.map(({ path }) => path).join();
    const whole = await readFile(file);
    const [copy = ''] = (await readdir(join(at.folder, 'elsewhere', 'prod'))).filter((one) =>
      one.endsWith('.gpg'),
    );
    assert.ok(whole.equals(await readFile(join(at.folder, 'elsewhere', 'prod', copy))));

    const first = `its copy at ${locationText(places[0] ?? '')}`;
    for (const [harm, code, text] of [
      [() => truncate(file, 100), 3, `${first} is intact`],
      [() => rm(file), 0, `Using ${first}`],
    ] as const) {
      await harm();
      const verified = await at.run(['verify', id]);
      assert.equal(verified.code, code, verified.err);
      assert.ok(verified.err.includes(text), verified.err);
      const out = join(at.folder, 'out.snap.gpg');
      assert.equal((await at.run(['export', id, out])).code, 0);
      assert.ok(whole.equals(await readFile(out)));
      await rm(out);
    }
    const restored = await at.run(['restore', id, '--to', 'prod', '--yes']);
    assert.equal(restored.code, 0, restored.err);
    assert.match(restored.err, /safety backup .*"prod" was copied to s3:/);
    const all = listed.parse(await at.json(['list'])).backups;
    assert.equal(all.find(({ manifest }) => manifest.id !== id)?.manifest.copies?.length, 2);
    assert.match((await at.run(['show', id])).out, /^Copy .*, verified 2/m);
  });

  it('are all that is needed on a new machine', async () => {
    const at = await place('two', { copies: [bucket] });
    const id = await create(at);
    const bare = new CliWorkspace(join(folder.path, 'new'), { ...s3.env, ...PASSPHRASE });
    await mkdir(bare.folder, { recursive: true });
    const { backups } = listed.parse(await bare.json(['list', '--copies', bucket]));
    const { path = '' } = backups.find(({ manifest }) => manifest.id === id) ?? {};
    assert.match(path, /^s3:\/\/backups\/ours\/prod\/prod-.*\?endpoint=/);
    const verified = await bare.run(['verify', path, ...OPENED]);
    assert.equal(verified.code, 0, verified.err);
    const seen = await bare.run(['show', path, '--contents', ...OPENED]);
    assert.equal(seen.code, 0, seen.err);

    // The configuration was recovered, but the backup folder was not.
    const again = await place('three', { copies: [bucket] });
    const plan = await again.run(['restore', id, '--to', 'prod', '--dry-run']);
    assert.equal(plan.code, 0, plan.err);
    assert.match(plan.err, /Using the copies at/);

    // Only the backup folder's disk is lost.
    await rm(at.backupFolder, { recursive: true });
    for (const args of [['list'], ['show', id], ['verify', id], ['export', id, '-']]) {
      const { code, out, err } = await at.run(args);
      assert.equal(code, 0, `${args.join(' ')}: ${err}`);
      assert.match(err, /Using the copies at s3:\/\/backups\/ours/);
      assert.notEqual(out, '');
    }
    const back = await at.run(['restore', id, '--to', 'prod', '--yes', '--no-safety-backup']);
    assert.equal(back.code, 0, back.err);
  });

  it('restore Consul with the commands of docs/disaster-recovery.md', async () => {
    await requestOk(consul, 'PUT', '/v1/kv/page', Buffer.from('kept'));
    await followDisasterRecovery({
      folder: join(folder.path, 'page'),
      cluster: { system: 'consul', address: consul.address },
      copies: `s3://${s3.bucket}/page?endpoint=${s3.endpoint}`,
      env: s3.env,
      lose: () => requestOk(consul, 'PUT', '/v1/kv/page', Buffer.from('lost')),
      assertRestored: async () => {
        assert.equal((await consul.request('GET', '/v1/kv/page?raw')).body.toString(), 'kept');
      },
    });
  });

  it('are made unencrypted for a bucket in --to, if the configuration says so', async () => {
    const at = await place('plain', { encryption: 'none' });
    await create(at);
    const to = `s3://${s3.bucket}/plain?endpoint=${s3.endpoint}`;
    const { code, out, err } = await at.run(['manage', 'copy', 'prod', '--to', to]);
    assert.equal(code, 0, err);
    assert.match(out, /1 backup copied/);
  });

  it('make a backup end with 4 if they fail, and are made later by "copy"', async () => {
    const at = await place('four', { copies: [bucket] });
    const wrong = { AWS_ACCESS_KEY_ID: 'another' };
    const made = await at.run(['backup', 'prod', '--quiet'], wrong);
    assert.equal(made.code, 4);
    assert.match(
      made.err,
      /was not copied to s3:\/\/backups\/ours\. .*To try again, run "cluster-backup manage copy prod"/,
    );
    const failed = await at.run(['manage', 'copy', '--json'], wrong);
    assert.equal(failed.code, 1);
    const { results } = copied.parse(JSON.parse(failed.out));
    assert.equal(results[0]?.copies[0]?.error?.code, 'copies.denied');
    const done = copied.parse(await at.json(['manage', 'copy', 'prod']));
    assert.deepEqual(done.results[0]?.copies[0]?.copied, [made.out.trim()]);
    const idle = copied.parse(await at.json(['manage', 'copy']));
    assert.deepEqual(idle.results[0]?.copies[0], { copied: [], removed: [] });
  });

  it('are verified by "agent --once", which notifies a damaged one and makes it again', async () => {
    const to = `s3://${s3.bucket}/verified?endpoint=${s3.endpoint}`;
    const events = join(folder.path, 'events');
    const notices = [
      {
        command: ['sh', '-c', `echo "$CLUSTER_BACKUP_EVENT $CLUSTER_BACKUP_MESSAGE" >> ${events}`],
      },
    ];
    const policy = { verify: { every: '30d' }, notices };
    const at = await place('verified', { copies: [to], policy });
    const { path, manifest } = outputSchemas.create.parse(await at.json(['backup', 'prod'])).backup;
    const object = `minio/${s3.bucket}/verified/prod/${manifest.file}`;
    const whole = await readFile(path);
    const flipped = join(at.folder, 'flipped');
    await writeFile(flipped, whole.toReversed());
    await s3.mc('cp', flipped, object);
    // A copy that was never verified is due at once.
    const text = await readFile(`${path}.manifest.json`, 'utf8');
    await writeFile(`${path}.manifest.json`, text.replace(/,\s*"verified": "checksum"/, ''));

    const once = await at.run(['agent', '--once']);
    assert.equal(once.code, 0, once.err);
    const onlyNotice = /^copyLost .*damaged.* It was made again\. Verdict: Restorable.*\n$/;
    assert.match(await readFile(events, 'utf8'), onlyNotice);
    const verified = await at.run(['verify', '--copies', 'prod'], {
      CLUSTER_BACKUP_SECRET_KEY: '',
    });
    assert.equal(verified.code, 0, verified.err);
    assert.equal(verified.out, `OK  ${manifest.file} at ${locationText(to)}\n`);
  });

  it('have their own retention, independent of the backup folder', async () => {
    const there = './kept';
    const keep = { manualCount: 2 };
    const at = await place('five', { copies: [{ to: there, keep }], policy: { manualCount: 1 } });
    const ids = [await create(at), await create(at), await create(at)];
    assert.equal((await at.run(['prune', 'prod', '--yes'])).code, 0);
    const inBackupFolder = listed.parse(await at.json(['list']));
    assert.deepEqual(
      inBackupFolder.backups.map(({ manifest }) => manifest.id),
      [ids[2]],
    );
    const kept = listed.parse(await at.json(['list', '--copies', there]));
    assert.deepEqual(
      kept.backups.map(({ manifest }) => manifest.id),
      [ids[2], ids[1]],
    );
    const files = await readdir(join(at.folder, 'kept', 'prod'));
    assert.deepEqual([files.length, files.includes('.configuration')], [5, true]);
  });

  it('are complete or absent wherever the process is killed, and the next run finishes them', async () => {
    const at = await place('killed');
    const values = Array.from({ length: 22 }, (_, index) => `/v1/kv/large/${index}`);
    for (const value of values) await consul.request('PUT', value, { body: randomBytes(500_000) });
    const id = await create(at);
    await consul.request('DELETE', '/v1/kv/large/?recurse');
    const way = await startFaultProxy(s3.endpoint);
    const address = (endpoint: string) => `s3://${s3.bucket}/killed?endpoint=${endpoint}`;
    const seen = new Set<string>();
    try {
      for (let before = -1; before < seen.size;) {
        before = seen.size;
        const isKilled = () => seen.size > before;
        const { child, result } = at.start([
          'manage',
          'copy',
          'prod',
          '--to',
          address(way.address),
        ]);
        // The server gets each kind of request once, and the process is killed before it sees the response.
        const when = (method: string, path: string): boolean => {
          const { pathname, searchParams } = new URL(path, way.address);
          const kind = [method, pathname.endsWith('.json'), ...searchParams.keys()].join(' ');
          if (isKilled() || seen.has(kind)) return isKilled();
          seen.add(kind);
          return child.kill('SIGKILL');
        };
        way.inject({ kind: 'silent' }, { when });
        const { code, err } = await result;
        if (!isKilled()) assert.equal(code, 0, err);
        const store = await openCopies(address(s3.endpoint));
        const there = await store.list('', new AbortController().signal);
        const [file] = there.filter(({ name }) => name.endsWith('.gpg'));
        assert.ok(file === undefined ? there.length === 0 : file.bytes > 11e6);
        store.close();
      }
    } finally {
      await way.close();
    }
    assert.ok(seen.size >= 7, [...seen].join('; '));
    const { backups } = listed.parse(await at.json(['list', '--copies', address(s3.endpoint)]));
    assert.deepEqual(
      backups.map(({ manifest }) => manifest.id),
      [id],
    );
    const verified = await at.run(['verify', backups[0]?.path ?? '', ...OPENED]);
    assert.equal(verified.code, 0, verified.err);
  });

  it('from two backup folders can share a location, and each folder prunes only its own', async () => {
    const there = join(folder.path, 'shared');
    const fields = { copies: [there], policy: { manualCount: 1 } };
    const one = await place('mine', fields);
    const two = await place('theirs', fields);
    await create(one);
    await create(two);
    const newest = [await create(one), await create(two)];
    const { backups } = listed.parse(await one.json(['list', '--copies', there]));
    assert.deepEqual(backups.map(({ manifest }) => manifest.id).sort(), newest.sort());
    const itself = await place('itself', { copies: ['./vault'] });
    assert.equal((await itself.run(['backup', 'prod'])).code, 4);
    assert.match((await itself.run(['manage', 'copy'])).out, /is the backup folder itself/);
  });

  it('refuse a location with keys in its address, an unknown option or an unknown protocol', async () => {
    for (const [to, told] of [
      ['s3://KEY:SECRET@bucket', /Do not write keys into the address/],
      ['s3://bucket?ednpoint=x', /Unknown option "ednpoint"/],
      ['sftp://host/x', /rclone supports most/],
      ['rclone:nas', /rclone:REMOTE:PATH/],
    ] as const) {
      const at = await place('six', { copies: [to] });
      const { code, err } = await at.run(['backup', 'prod']);
      assert.equal(code, 2, err);
      assert.match(err, told);
      assert.doesNotMatch(err, /SECRET@/);
    }
  });
});
