import assert from 'node:assert/strict';
import { copyFile, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { etcd as definition } from '../../../src/systems/etcd/definition';
import { ETCD_VERSIONS, type RunningEtcd, startEtcd } from '../../programs/etcd/server';
import { run } from '../../programs/processes';
import { waitFor } from '../../programs/wait';
import type { SiteBackup } from '../../support/clusterSite';
import { planRestore } from '../kubernetes/support/restoring';
import { EtcdSite } from './etcdSite';

for (const version of ETCD_VERSIONS) {
  describe(`Three members of etcd ${version} with client certificates @repeatable`, () => {
    // 3.4.16 can't bump the revision, and always serves its metrics.
    const isK3s = version !== '3.4';
    let etcd: RunningEtcd;
    let site: EtcdSite;
    let backup: SiteBackup;
    let saved: string[];
    const statusWhen = (health: string) =>
      waitFor(health, async () => [await site.status()].find((one) => one.health === health), {
        timeoutMs: 120_000,
      });

    before(async () => {
      etcd = await startEtcd({ version, members: 3, tls: true, metrics: !isK3s });
      site = await EtcdSite.make({ ...etcd.fields, dataDir: 'data' });
      await etcd.etcdctl(['put', '/registry/namespaces/kube-system', 'k8s:enc:aescbc:v1:first:x']);
      backup = await site.backUp();
      saved = await etcd.listing();
      await etcd.etcdctl(['put', 'later', 'x']);
    });
    after(() => Promise.all([etcd.stop(), site.remove()]));

    it('show their leader, and their size against the quota', async () => {
      const { servers, leader, storage, warnings } = await statusWhen('healthy');
      assert.deepEqual(
        [servers.length, storage?.quota, warnings],
        [3, isK3s ? undefined : 2 ** 31, []],
      );
      assert.ok(etcd.addresses.includes(leader ?? ''));
    });

    it('refuse a client without a certificate, or without TLS', async () => {
      await site.configure({ clientCert: undefined, clientKey: undefined });
      await assert.rejects(site.status(), { next: /client ?cert/i });
      await site.configure({ address: etcd.addresses[0]?.replace('https', 'http') });
      await assert.rejects(site.status(), { next: /https/ }).finally(() => site.configure({}));
    });

    it('are rehearsed', async () => {
      await site.configure({});
      assert.match(
        await site.run(['verify', backup.manifest.id, '--restore'], 0, etcd.env),
        /^OK .*\b1 key/,
      );
    });

    it('name a lost member, and without a leader give only a stale backup', async () => {
      await etcd.stopMembers(2);
      assert.match((await statusWhen('degraded')).reason ?? '', /Not connected: m2/);
      await site.configure({ address: etcd.addresses[0] });
      const { quorum, warnings } = await statusWhen('degraded').finally(() => site.configure({}));
      assert.deepEqual([quorum?.alive, warnings], [2, []]);
      await etcd.stopMembers(1);
      await statusWhen('noLeader');
      await assert.rejects(site.backUp(), { code: 'etcd.noLeader' });
      assert.equal((await site.backUp({ mode: 'stale' })).manifest.counts?.['Key'], 2);
    });

    it('come back with the steps that the plan and the sheet print', async () => {
      await etcd.stopMembers();
      const { items, possible } = await planRestore(site, backup);
      const steps = items.flatMap(({ commands }) => commands?.join('\n') ?? []);
      const check = items.flatMap(({ checkCommands = [] }) => checkCommands).join('\n');
      const { manifest, path } = backup;
      const sheet = definition.manualRestoreSteps?.({
        plain: 'snapshot.db',
        connection: site.cluster.connected.connection,
        env: {},
        version: manifest.system.version,
        backup: manifest,
      });
      assert.deepEqual(
        [possible, steps.length, sheet?.map(({ commands }) => commands)],
        [false, 2, [...steps, check]],
      );
      assert.match(items.map(({ title }) => title).join(), /CAs of Kubernetes.*aescbc:first/);
      assert.equal(sheet?.[0]?.note?.includes('The revision goes back'), !isK3s);
      const [first = '', step = ''] = steps;
      const on = (member: number, script: string) =>
        run('bash', ['-c', script], { cwd: etcd.homeOf(member), env: { PATH: etcd.env['PATH'] } });
      const number = /number=\d+/.exec(await on(0, first))?.[0] ?? '';
      await assert.rejects(on(0, `${number}\n${step}`), /Set member/);
      for (const member of [0, 1, 2]) {
        const cwd = etcd.homeOf(member);
        await copyFile(path, join(cwd, 'snapshot.db'));
        await on(member, `${number} member=m${member}\n${step}`);
        assert.match((await readdir(join(cwd, 'data'))).join(), /^member,previous-\d+,restore-/);
      }
      await assert.rejects(on(0, `${number} member=m1\n${step}`), /already restored/);
      await etcd.start();
      assert.match(await on(0, `${number}\n${check}`), /etcd accepts writes/);
      assert.deepEqual(await etcd.listing(), saved);
      assert.equal((await statusWhen('healthy')).quorum?.alive, 3);
      assert.equal(((await site.backUp()).manifest.snapshot?.index ?? 0) > 1e9, isK3s);
    });
  });
}
