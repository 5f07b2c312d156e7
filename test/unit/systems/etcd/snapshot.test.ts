import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { findEtcd } from '../../../../src/systems/etcd/find';
import { loadDecoder } from '../../../../src/systems/etcd/snapshot/objects';
import { encodeMessage } from '../../../../src/systems/etcd/database/protobuf';
import { temporaryFolder } from '../../../programs/folders';
import { listingOf, storedEtcdSnapshot, zipped } from '../../../support/snapshots/etcd';

const REFUSED = { code: /^snapshot\./, message: /\.$/ };
const runs = { numRuns: 150 * Number(process.env['CLUSTER_BACKUP_TEST_ROUNDS'] ?? 1) ** 2 };

describe('A snapshot of etcd', () => {
  let bytes: Buffer;
  before(async () => (bytes = await storedEtcdSnapshot()));
  const flipped = (from: Buffer, at: number, bits: number) =>
    Buffer.from(from).fill(from.readUInt8(at) ^ bits, at, at + 1);

  it('has the same keys in any chunks and in a zip archive, and none from free pages', async () => {
    const keys = await listingOf(bytes);
    assert.equal(keys.length, 61);
    assert.ok(bytes.includes('/gone'));
    assert.deepEqual(await listingOf(gzipSync(bytes), 100), keys);
    for (const size of [7, 4097])
      for (const file of [bytes, zipped(bytes)])
        assert.deepEqual(await listingOf(file, size), keys);
  });

  it('is refused with any changed byte, or cut anywhere but before its hash', async () =>
    await fc.assert(
      fc.property(fc.nat(bytes.length - 1), fc.integer({ min: 1, max: 255 }), async (at, bits) => {
        await assert.rejects(listingOf(flipped(bytes, at, bits)), REFUSED);
        if (at !== bytes.length - 32)
          await assert.rejects(listingOf(bytes.subarray(0, at)), REFUSED);
      }),
      runs,
    ));

  it('is refused in a zip archive that is cut', () => {
    const zip = zipped(bytes);
    return fc.assert(
      fc.property(fc.nat(zip.length - 1), (at) =>
        assert.rejects(listingOf(zip.subarray(0, at), 500), REFUSED),
      ),
      runs,
    );
  });

  it('without a hash is read or refused with a message, whatever its pages claim', async () =>
    await fc.assert(
      fc.property(
        fc.array(
          fc.tuple(fc.integer({ min: 2, max: (bytes.length >> 12) - 1 }), fc.nat(80), fc.nat(255)),
        ),
        async (changes) => {
          const file = changes.reduce<Buffer>(
            (one, [page, at, bits]) => flipped(one, page * 4096 + at, bits),
            bytes.subarray(0, -32),
          );
          const reading = listingOf(file);
          await reading.catch(() => assert.rejects(reading, REFUSED));
        },
      ),
      runs,
    ));

  it("is told from another program's Bolt database, which is not called damaged", async () => {
    const renamed = bytes.subarray(0, -32).toString('latin1').replaceAll('key', 'kez');
    await assert.rejects(listingOf(Buffer.from(renamed, 'latin1')), {
      code: 'snapshot.otherProduct',
      message: /Bolt database without etcd's keys/,
    });
  });

  it('is refused if its pages form a cycle', async () => {
    const file = Buffer.from(bytes.subarray(0, -32));
    for (let at = 8192; at < file.length; at += 4096)
      if (file.readUInt16LE(at + 8) === 1) file.writeUInt32LE(at / 4096, at + 24);
    await assert.rejects(listingOf(file), {
      code: 'snapshot.badPage',
      message: /in the tree twice/,
    });
  });
});

describe('A value of Kubernetes in a snapshot', () => {
  const shown = async (key: string, value: Buffer | string) =>
    (await loadDecoder({}))({
      key: Buffer.from(key),
      value: Buffer.from(value),
      createRevision: 1,
      modRevision: 1,
      lease: 0n,
    });
  const stored = (version: string, fields: Parameters<typeof encodeMessage>[0] = {}) => {
    const object = encodeMessage({ 1: encodeMessage({ 1: 'a', 3: 'shop' }), ...fields });
    return Buffer.concat([
      Buffer.from('k8s\0'),
      encodeMessage({ 1: encodeMessage({ 1: version, 2: 'ConfigMap' }), 2: object }),
    ]);
  };

  it('names an unknown field, an unknown version and a key service', async () => {
    const texts = [
      [stored('v1', { 99: 1 }), /^# Not shown.*#99\n/],
      [stored('v9'), /ConfigMap of v9/],
      ['k8s:enc:kms:v2:cloud:x', /KMS plugin "cloud"/],
    ] as const;
    for (const [value, text] of texts)
      assert.match(String((await shown('/registry/configmaps/shop/a', value)).value), text);
  });

  it('stays a masked key if it is not the object that its key names', async () => {
    for (const key of ['/registry/configmaps/shop/b', '/own/configmaps/shop/a']) {
      const { path, isSecret, kind } = await shown(key, stored('v1'));
      assert.deepEqual([path, isSecret, kind], [`key/${key}`, true, 'Kubernetes value']);
    }
  });
});

describe('Finding etcd', () => {
  it('finds the files of kubeadm and k3s, but not a k3s with SQLite', async () => {
    const { path, remove } = await temporaryFolder('etcd');
    const foundWith = async (file: string) => {
      await mkdir(dirname(join(path, file)), { recursive: true });
      await writeFile(join(path, file), '');
      return (await findEtcd({}, path)).map(({ label }) => label).join();
    };
    assert.equal(await foundWith('var/lib/rancher/k3s/server/tls/etcd/client.crt'), '');
    assert.equal(
      await foundWith('var/lib/rancher/k3s/server/db/etcd/member/snap/db'),
      'etcd of k3s',
    );
    assert.equal(
      await foundWith('etc/kubernetes/pki/etcd/healthcheck-client.crt'),
      'etcd of kubeadm,etcd of k3s',
    );
    await remove();
  });
});
