import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { EtcdCluster } from '../../../src/systems/etcd/api/cluster';
import { ETCD_VERSIONS, startEtcd } from '../../programs/etcd/server';
import { firstSeed } from '../../support/seed';
import { listingOf } from '../../support/snapshots/etcd';

const ROUNDS = 6 * Number(process.env['CLUSTER_BACKUP_TEST_ROUNDS'] ?? 1);
const change = fc.record({
  key: fc.oneof(
    fc.nat(80).map((n) => Buffer.from(`/app/${n}`)),
    fc.uint8Array({ minLength: 1, maxLength: 20 }).map((one) => Buffer.from(one)),
  ),
  // Undefined deletes the key.
  size: fc.constantFrom(undefined, undefined, 0, 10, 100, 3000, 9000, 70_000),
  fill: fc.nat(255),
});

describe('The keys in a snapshot of etcd', () => {
  for (const version of ETCD_VERSIONS) {
    it(`equal those of etcdctl after random writes, deletions, compactions and defragmentation: ${version}`, async () => {
      const etcd = await startEtcd({ version });
      const cluster = new EtcdCluster(
        { name: 'test', system: 'etcd', connection: etcd.fields, secrets: {} },
        {},
      );
      const { signal } = new AbortController();
      try {
        assert.deepEqual(await listingOf(await etcd.snapshot()), []);
        for (let round = 0; round < ROUNDS; round++) {
          const { client, revision } = await cluster.connect(signal);
          for (const { key, size, fill } of await fc.sample(change, {
            numRuns: 80,
            seed: firstSeed() + round,
          })) {
            if (size === undefined) await client.call('KV/DeleteRange', { 1: key }, signal);
            else await client.call('KV/Put', { 1: key, 2: Buffer.alloc(size, fill) }, signal);
          }
          if (round % 3 === 1) await etcd.etcdctl(['del', '--prefix', '/app/']);
          if (round % 3 > 0)
            await etcd.etcdctl(['compaction', '--physical', String(revision + 20)]);
          if (round % 6 === 4) await etcd.etcdctl(['defrag']);
          assert.deepEqual(
            await listingOf(await etcd.snapshot()),
            await etcd.listing(),
            `round ${round}`,
          );
        }
        const expected = await etcd.listing();
        await etcd.stopMembers();
        assert.deepEqual(
          await listingOf(await readFile(join(etcd.homeOf(0), 'data/member/snap/db'))),
          expected,
        );
      } finally {
        cluster.close();
        await etcd.stop();
      }
    });
  }
});
