import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { textToRaw } from '../../../src/core/util/fileName';
import { etcd as definition } from '../../../src/systems/etcd/definition';
import type { EtcdCluster } from '../../../src/systems/etcd/api/cluster';
import { readRange, writeKey, ZERO_KEY } from '../../../src/systems/etcd/api/keys';
import { compareKeys, summaryOf } from '../../../src/systems/etcd/restore/compareKeys';
import { type RunningEtcd, startEtcd } from '../../programs/etcd/server';
import { ENCRYPTED, type SiteBackup } from '../../support/clusterSite';
import type { TrialSubject } from '../../support/results/trialSite';
import { changeAfterPlanTrial, lostResponseTrial } from '../../support/results/trials';
import { zipped } from '../../support/snapshots/etcd';
import { onTerminal } from '../cli/support/onTerminal';
import { actionsOf, carryOut, only, planRestore, restore } from '../kubernetes/support/restoring';
import { EtcdSite } from './etcdSite';

describe('An etcd with a password', () => {
  let etcd: RunningEtcd;
  let site: EtcdSite;
  let backup: SiteBackup;
  const put = (...words: string[]) => etcd.etcdctl(['put', ...words]);
  const valueOf = async (key: string) =>
    (await etcd.etcdctl(['get', key, '--print-value-only'])).trim();

  before(async () => {
    etcd = await startEtcd({ args: ['--bcrypt-cost=4', '--quota-backend-bytes=600000'] });
    for (const key of ['/app/a', '/app/b', '/app/password']) await put(key, 'first');
    const lease = (await etcd.etcdctl(['lease', 'grant', '9000'])).split(' ')[1] ?? '';
    await put('lock', 'mine', '--lease', lease);
    await etcd.etcdctl(['user', 'add', 'root:hush']);
    await etcd.etcdctl(['auth', 'enable']);
    etcd.env['ETCDCTL_USER'] = 'root:hush';
    site = await EtcdSite.make(
      { ...etcd.fields, ...ENCRYPTED, user: 'root', password: { env: 'ROOT' } },
      { ROOT: 'hush' },
    );
    backup = await site.backUp();
    await etcd.etcdctl(['lease', 'revoke', lease]);
  });
  after(() => Promise.all([etcd.stop(), site.remove()]));

  it('is browsed and compared without its secrets, and rehearsed without the password', async () => {
    const { id } = backup.manifest;
    assert.match(await site.run(['cat', id, 'key//app/a']), /^first/);
    assert.doesNotMatch(await site.run(['find', id, 'first']), /password/);
    assert.equal((await site.cli.run(['diff', id])).out, '- key/lock\n');
    assert.match(
      await site.run(['verify', id, '--restore'], 0, { PATH: etcd.env['PATH'] ?? '' }),
      /^OK .*\b4 keys/,
    );
  });

  it('has files that open by their content', async () => {
    const bytes = await etcd.snapshot();
    const zip = join(site.folder, 'a.zip');
    const db = join(site.folder, 'db');
    await writeFile(zip, zipped(bytes));
    await writeFile(db, bytes.subarray(0, -32));
    assert.match(
      await site.run(['show', zip, '--contents']),
      /etcd snapshot.*Free space.*\/app\/a/,
    );
    assert.match(await site.run(['verify', db]), /has no hash/);
  });

  it('gets single keys back, but none that changed after the plan', async () => {
    await put('/app/a', 'second');
    await etcd.etcdctl(['del', '/app/b']);
    const plan = await planRestore(site, backup, only('key//app/'));
    assert.deepEqual(actionsOf(plan), { 'key//app/a': 'update', 'key//app/b': 'create' });
    await put('/app/a', 'third');
    await assert.rejects(carryOut(site, backup, plan), { code: 'core.planChanged' });
    await restore(site, backup, only('key//app/'));
    assert.deepEqual([await valueOf('/app/a'), await valueOf('/app/b')], ['first', 'first']);
  });

  it('checks the revision in the transaction, and finds a key too many or too few', () =>
    site.withDependencies(async ({ adapter }) => {
      const context = site.context();
      const { signal } = context;
      const { client } = await (adapter.connections as EtcdCluster).connect(signal);
      for (const value of [Buffer.from('x'), undefined])
        for (const revision of [0, 2])
          assert.equal(
            await writeKey(
              client,
              { key: Buffer.from('/app/a'), value, lease: 0n },
              revision,
              signal,
            ),
            false,
          );
      const keys = (await readRange(client, { key: ZERO_KEY, end: ZERO_KEY }, signal)).map(
        (one) => ({ ...summaryOf(one), size: 1e9 }),
      );
      await compareKeys(client, keys, 0, context);
      for (const wrong of [
        keys.slice(1),
        keys.slice(0, -1),
        [...keys, { key: textToRaw('z'), size: 1, digest: '' }],
      ])
        await assert.rejects(compareKeys(client, wrong, 0, context), {
          code: 'core.checkAfterRestore',
        });
    }));

  it('gets a key whose lease has ended only on request', async () => {
    assert.deepEqual(actionsOf(await planRestore(site, backup, only('key/lock'))), {
      'key/lock': 'cannot',
    });
    await restore(site, backup, { ...only('key/lock'), accept: ['leaseEnded'] });
    assert.equal(await valueOf('lock'), 'mine');
  });

  it('undoes changes, and keeps a later one', async () => {
    const from = await site.backUp();
    for (const key of ['/app/a', '/app/b', '/app/new']) await put(key, 'mistake');
    const to = await site.backUp();
    await put('/app/b', 'later');
    const { out, err } = await site.cli.run(['undo', from.manifest.id, to.manifest.id, '--yes']);
    assert.deepEqual(
      await Promise.all(['/app/a', '/app/b', '/app/new'].map(valueOf)),
      ['first', 'later', ''],
      out + err,
    );
  });

  const trialKeys: TrialSubject = {
    definition,
    address: () => etcd.fields.address.join(),
    fields: (address) => ({ address, user: 'root', password: { env: 'ROOT' } }),
    secrets: () => ({ ROOT: 'hush' }),
    pathOf: (name) => `key/${name}`,
    write: put,
    read: valueOf,
  };
  changeAfterPlanTrial(trialKeys);
  lostResponseTrial(trialKeys);

  it('asks only once more in a terminal, although a key keeps changing', async () => {
    await put('/app/a', 'busy');
    const change = () => put('/app/a', 'busier');
    const line = `cluster-backup restore ${backup.manifest.id} --only key//app/a`;
    const { code, text } = await onTerminal(site.cli, line, [
      [/to confirm: /, 'prod', change],
      [/A\s+new\s+plan\s+follows[^]*to confirm: /, 'prod', change],
    ]);
    assert.equal(code, 0, text);
    assert.match(text, /changed after the plan/);
    assert.equal(await valueOf('/app/a'), 'first');
  });

  it("uses etcdctl's login only for etcdctl's addresses", async () => {
    await site.configure({ user: undefined, password: undefined });
    await site.run(['backup', 'prod'], 0, etcd.env);
    const elsewhere = { ...etcd.env, ETCDCTL_ENDPOINTS: 'unix:///nowhere' };
    assert.match(await site.run(['backup', 'prod'], 3, elsewhere), /etcd\.denied/);
    await site.cli.configure({});
    await site.run(['init', 'found', '--no-encrypt', '--system', 'etcd'], 0, etcd.env);
  });

  it('shows its alarm when it is full, and is still backed up', async () => {
    await site.configure({});
    await assert.rejects(etcd.etcdctl(['put', 'large'], 'x'.repeat(700_000)));
    assert.match((await site.status()).reason ?? '', /NOSPACE/);
    assert.match((await site.backUp()).manifest.notes?.join() ?? '', /NOSPACE/);
    const { items } = await planRestore(site, backup, only('key//app/b'));
    const alarm = items.find(({ code }) => code === 'etcd.alarm');
    assert.equal(alarm?.severity, 'blocker');
    for (const [, words = ''] of (alarm.detail ?? '').matchAll(/"etcdctl (.*?)"/g))
      await etcd.etcdctl(words.split(' '));
    await put('/app/b', 'again');
  });
});

describe('An etcd that a restore fills', () => {
  const cleanUps: (() => Promise<unknown>)[] = [];
  after(() => Promise.all(cleanUps.map((cleanUp) => cleanUp())));

  it('ends the restore with 4, because it refuses the next write', async () => {
    const quota = 100 * 4096;
    const source = await startEtcd();
    cleanUps.push(() => source.stop());
    const small = await startEtcd({ args: [`--quota-backend-bytes=${quota}`] });
    cleanUps.push(() => small.stop());
    const site = await EtcdSite.make({ ...small.fields, ...ENCRYPTED });
    cleanUps.push(() => site.remove());
    // A snapshot makes it write its file.
    await small.snapshot();
    const free = quota - ((await site.status()).storage?.bytes ?? 0);
    await source.etcdctl(['put', 'large'], 'x'.repeat(free - 1000));
    const file = join(site.folder, 'large.db');
    await writeFile(file, await source.snapshot());
    const text = await site.run(
      ['restore', file, '--to', 'prod', '--only', 'key/large', '--yes'],
      4,
    );
    assert.match(text, /has reached its quota/);
    await assert.rejects(small.etcdctl(['put', 'next', 'write']), /space exceeded/);
  });
});
