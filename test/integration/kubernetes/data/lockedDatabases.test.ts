import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { parse } from 'jsonc-parser';
import { sharedKubernetes } from '../../../programs/kubernetes/cluster';
import { useQuickResticKeys } from '../../../programs/storage/restic';
import { waitFor } from '../../../programs/wait';
import { addDisk, claimOf, importRestic, userOf } from '../support/disks';
import { ENCRYPTED, KubernetesSite, onlyNamespaces } from '../support/kubernetesSite';
import { importDatabase } from '../support/postgres';

const MYSQL = 'MYSQL_PWD=secret mysql';
const mongo = (text: string) =>
  `HOME=/tmp mongosh --quiet 'mongodb://127.0.0.1/shop?serverSelectionTimeoutMS=20000' --eval '${text}'`;

/** A pod can't be paused, so these are locked or stopped. databases.test.ts has a server that is copied with its log. */
const SERVERS = [
  {
    name: 'mysql',
    image: 'mysql:8',
    folder: '/var/lib/mysql',
    setUp: `${MYSQL} -h 127.0.0.1 -e 'CREATE DATABASE shop; CREATE TABLE shop.moves (n SERIAL)'`,
    writer: `while echo 'INSERT INTO moves VALUES ();'; do sleep 0.05; done | ${MYSQL} shop`,
    count: `${MYSQL} -NB shop -e 'SELECT count(*) FROM moves'`,
  },
  {
    name: 'mongo',
    image: 'mongo:8',
    folder: '/data/db',
    setUp: mongo('db.moves.insertOne({})'),
    writer: mongo('for (;;) { db.moves.insertOne({}); sleep(100); }'),
    count: mongo('db.moves.countDocuments()'),
  },
  {
    name: 'etcd',
    image: 'etcd:3',
    folder: '/data',
    setUp: 'etcdctl put moves/0 0',
    writer: 'n=0; while sleep 0.2; do n=$((n + 1)); etcdctl put moves/$n $n; done',
    count: 'etcdctl get moves/ --prefix --keys-only | grep -c .',
  },
] as const;
const STATES = { mysql: 'paused', mongo: 'paused', etcd: undefined };

/** Keeps a backup from learning that it has the lock, and so from ending it. */
const HOLD_LOCK = `printf '%s\\n' '#!/bin/sh' 'case $* in *call=session*) ;; *) exec /bin/sh "$@" ;; esac' \\
  'rm "$0"; /bin/sh "$@" | cat >/tmp/session' >/usr/local/bin/sh && chmod 755 /usr/local/bin/sh`;

async function killUnderLock(site: KubernetesSite, inPod: (script: string) => Promise<string>) {
  await inPod(HOLD_LOCK);
  const env = { PATH: process.env['PATH'] ?? '' };
  const { child, result } = site.cli.start(['backup', 'prod'], { env });
  try {
    await inPod(`timeout 60 sh -c 'until grep -qs ^locked /tmp/session; do sleep 0.2; done'`);
  } finally {
    child.kill('SIGKILL');
  }
  const { code, err } = await result;
  assert.equal(code, null, err);
}

describe('A busy database in a Kubernetes pod @repeatable', function () {
  this.timeout(900_000);
  useQuickResticKeys();

  for (const { name, image, folder, setUp, writer, count } of SERVERS) {
    const isLocked = STATES[name] === 'paused';
    it(`comes back from the files of ${image}${isLocked ? ', and keeps no lock of a killed backup' : ''}`, async () => {
      const cluster = await sharedKubernetes();
      const namespace = `locked-${name}`;
      const inPod = (script: string) =>
        waitFor(
          script,
          () => cluster.kubectl(['exec', '-n', namespace, 'deploy/db', '--', 'sh', '-c', script]),
          { timeoutMs: 300_000, everyMs: 1000 },
        );
      await Promise.all([importRestic(cluster), importDatabase(cluster, image)]);
      await addDisk(cluster, namespace);
      const workload = userOf(namespace, 'db');
      const { spec } = workload.spec.template;
      const volumeMounts = [{ name: spec.volumes[0]?.name, mountPath: folder }];
      const env = [{ name: 'MYSQL_ROOT_PASSWORD', value: 'secret' }];
      Object.assign(spec, { containers: [{ name: 'db', image, env, volumeMounts }] });
      await cluster.create(
        { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } },
        claimOf(namespace, 'db', namespace),
        workload,
      );
      const settings = {
        incremental: true,
        databases: { [`${namespace}/db`]: { filesOnly: true } },
        pause: true,
      };
      const site = await KubernetesSite.make(cluster, {
        ...ENCRYPTED,
        ...onlyNamespaces(namespace),
        ...settings,
      });
      try {
        await inPod(setUp);
        await inPod(`(${writer}) >/dev/null 2>&1 &`);
        const committed = Number(await inPod(`${count} | grep -v '^[01]$'`));
        if (name === 'etcd') {
          const { out } = await site.cli.run(['backup', 'prod', '--json'], {
            PATH: process.env['PATH'] ?? '',
          });
          assert.match(out, /"cause": "rewritten"/);
          await site.cli.json(['manage', 'databases', 'prod', '--pause']);
          const { clusters } = parse(await readFile(site.cli.config, 'utf8')) as {
            clusters: { prod: object };
          };
          await site.configure(clusters.prod);
        }
        const { id, inventory } = (await site.backUp()).manifest;
        assert.deepEqual(
          [inventory?.lacking, inventory?.databases?.[0]?.state],
          [undefined, STATES[name]],
        );
        // Its stop has ended the writer.
        if (name === 'etcd') await inPod('etcdctl put moves/later 1');
        if (isLocked) await killUnderLock(site, inPod);
        const afterwards = Number(await inPod(count));
        if (isLocked) await inPod(`[ "$(${count})" -gt ${afterwards + 1} ]`);
        const args = ['restore', id, '--conflict', 'replace', '--yes', '--no-safety-backup'];
        const { code, err } = await site.cli.run(args, { PATH: process.env['PATH'] ?? '' });
        assert.equal(code, 0, err);
        const restored = Number(await inPod(count));
        assert.ok(
          committed <= restored && restored < afterwards,
          `${committed}, ${restored}, ${afterwards}`,
        );
      } finally {
        await cluster.kubectl(['delete', 'ns', namespace, '--wait=false']);
        await site.remove();
      }
    });
  }
});
