import assert from 'node:assert/strict';
import { copyFile, readdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { type RunningEtcd, startEtcd } from '../../programs/etcd/server';
import { run } from '../../programs/processes';
import { storedEtcdSnapshot, withPageCount } from '../../support/snapshots/etcd';
import { waitFor } from '../../programs/wait';
import { planRestore } from '../kubernetes/support/restoring';
import { EtcdSite } from './etcdSite';

describe('An etcd with a separate WAL and the v2 API', () => {
  let etcd: RunningEtcd;
  let site: EtcdSite;
  let walDir: string;
  const configure = (fields = {}) => site.configure({ ...etcd.fields, ...fields });
  before(async () => {
    site = await EtcdSite.make({ dataDir: 'data' });
    walDir = join(site.folder, 'the wal');
    etcd = await startEtcd({ args: ['--wal-dir', walDir, '--enable-v2'] });
    await etcd.etcdctl(['put', 'a', 'first']);
  });
  beforeEach(() => configure());
  after(() => etcd.stop().then(() => site.remove()));

  it('is backed up on a schedule, copied and pruned', async () => {
    const copies = join(site.folder, 'copies');
    const count = async (folder: string) =>
      (await readdir(folder, { recursive: true })).filter((name) => name.endsWith('.etcd.db'))
        .length;
    const schedules = [{ interval: '1d', count: 1 }];
    await configure({ copies: [copies], policy: { schedules } });
    await site.run(['agent', '--once']);
    assert.equal(await count(copies), 1);
    await site.backUp();
    await site.backUp();
    await configure({ policy: { schedules, manualCount: 1 } });
    await site.run(['prune', 'prod', '--yes']);
    assert.equal(await count(site.cli.backupFolder), 2);
  });

  it("gets its own members in the steps for another cluster's file, gzipped and without a hash", async () => {
    const file = join(site.folder, 'Full-0-24-1.gz');
    await writeFile(file, gzipSync((await storedEtcdSnapshot()).subarray(0, -32)));
    assert.match(await site.run(['verify', file]), /has no hash/);
    const plan = await site.run(['restore', file, '--to', 'prod', '--dry-run']);
    assert.doesNotMatch(plan, /blocke|not possible/i);
    assert.match(
      await site.run(['restore', file, '--to', 'prod', '--yes'], 3),
      /Nothing was restored/,
    );
    assert.match(plan, /has no hash.*Users, roles.*will be off.*gunzip/);
    const peer = (await etcd.etcdctl(['member', 'list'])).split(', ')[3];
    assert.ok(plan.includes(`m0=${peer}`), plan);
  });

  it('has no steps for a file with a damaged freelist, whose rehearsal fails', async () => {
    const bytes = (await storedEtcdSnapshot()).subarray(0, -32);
    // The root page is named as the freelist.
    for (const at of [0, 4096]) bytes.copy(bytes, at + 48, at + 32, at + 40);
    const file = join(dirname((await site.backUp()).path), 'bad.db');
    await writeFile(file, withPageCount(bytes, bytes.length / 4096));
    assert.match(await site.run(['verify', file]), /etcd can't restore/);
    assert.doesNotMatch(
      await site.run(['restore', file, '--to', 'prod', '--dry-run'], 3),
      /--data-dir/,
    );
    // A new file is imported only after it has stayed unchanged for a few seconds.
    const output = await waitFor(
      'the import',
      async () => {
        const { out, err } = await site.cli.run(['verify', 'bad.db', '--restore'], etcd.env);
        return err.includes('vault.notImported') ? undefined : out + err;
      },
      { timeoutMs: 60_000 },
    );
    assert.match(output, /panic:\s+invalid\s+freelist.*core\.notRestorable/s);
  });

  it('has a gap in its backup once it has v2 keys', async () => {
    assert.equal((await site.backUp()).manifest.gaps, undefined);
    await fetch(`${etcd.addresses[0]}/v2/keys/network/config?value=x`, { method: 'PUT' });
    assert.equal((await site.backUp()).manifest.gaps?.[0]?.cause, 'v2Keys');
  });

  it('is restored by the printed steps only if they replace its WAL', async () => {
    const backup = await site.backUp();
    const saved = await etcd.listing();
    const cwd = etcd.homeOf(0);
    await etcd.etcdctl(['put', 'a', 'mistake']);
    await etcd.stopMembers();
    await copyFile(backup.path, join(cwd, 'snapshot.db'));
    const runSteps = async () => {
      const lines = (await planRestore(site, backup)).items.flatMap(
        ({ commands = [] }) => commands,
      );
      await run('sh', [], { cwd, env: { PATH: etcd.env['PATH'] }, input: lines.join('\n') });
    };
    await assert.rejects(runSteps(), /No WAL in data\/member/);
    await configure({ walDir: `${walDir}-wrong` });
    await assert.rejects(runSteps(), /Expected the folder/);
    assert.deepEqual(await readdir(join(cwd, 'data')), ['member']);
    await configure({ walDir });
    await runSteps();
    await etcd.start();
    assert.deepEqual(await etcd.listing(), saved);
  });
});
