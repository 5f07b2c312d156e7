import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { toErrorInfo } from '../../../../../../src/core/errors';
import { autoDetectingFormat } from '../../../../../../src/systems/formatDetection';
import { kubernetesFormat } from '../../../../../../src/systems/kubernetes/archive/format';
import { repositoryRoot } from '../../../../../programs/folders';
import { expectError } from '../../../../../support/expectError';
import {
  kubernetesArchive,
  objectOf,
  readArchive,
} from '../../../../../support/kubernetes/archives';
import { SeededRandom } from '../../../../../support/random/seededRandom';
import { firstSeed } from '../../../../../support/seed';

/** Reads the bytes as a file without a manifest. Returns the error's code. */
async function outcomeOf(bytes: Buffer): Promise<string> {
  const checker = autoDetectingFormat(kubernetesFormat).checker();
  try {
    await checker.push(bytes);
    await checker.finish();
    return 'intact';
  } catch (error) {
    return toErrorInfo(error).code;
  } finally {
    checker.destroy?.();
  }
}

const DAMAGE = /^snapshot\.(?!unknownFormat|otherProduct|not)/;

describe('Reading a Kubernetes backup', function () {
  this.timeout(120_000);
  let stored: Buffer;
  before(async () => {
    stored = await readFile(
      join(repositoryRoot, 'test/support/stored/kubernetes1/small.k8s.tar.gz'),
    );
  });

  /** The first bytes, which identify the format, the last ones, and a sample of the others. */
  async function positions(file: Buffer): Promise<number[]> {
    const sample = await fc.sample(fc.nat(file.length - 1), { numRuns: 60 });
    const isAll = process.env['CLUSTER_BACKUP_TEST_CRASHES'] === 'all';
    return [...file.keys()].filter(
      (at) => at < (isAll ? 2000 : 150) || at > file.length - 10 || sample.includes(at),
    );
  }
  const replaced = (bytes: Buffer, from: string, to: string) =>
    Buffer.from(bytes.toString('latin1').replace(from, to), 'latin1');
  const repacked = (from: string, to: string) => gzipSync(replaced(gunzipSync(stored), from, to));

  it('reads version 1 of the format', async () => {
    const { objects, gaps } = await readArchive(stored);
    assert.deepEqual(
      [...objects.keys()],
      [
        'cluster/namespaces/shop',
        'cluster/clusterroles.rbac.authorization.k8s.io/shop:Reader',
        'namespace/shop/widgets.example.com/one',
      ],
    );
    assert.equal([...objects.values()][2]?.object['size'], 9007199254740993n);
    assert.deepEqual(gaps, [{ reason: 'unencrypted', resource: 'secrets' }]);
    assert.equal(await outcomeOf(stored), 'intact');
  });

  it('takes a flipped byte for damage, unless it changes no content', async () => {
    // So large that gzip's checksum is not among the bytes that identify a file.
    const data = new SeededRandom(firstSeed()).bytes(20_000).toString('base64');
    const large = await kubernetesArchive([objectOf('ConfigMap', 'shop/large', { data })]);
    const wrong: string[] = [];
    for (const at of await positions(large)) {
      const bytes = Buffer.from(large);
      bytes.writeUInt8(bytes.readUInt8(at) ^ 0xff, at);
      const outcome = await outcomeOf(bytes);
      // gzip's time stamp, for example, is covered only by the manifest's checksum.
      if (outcome === 'intact') assert.deepEqual(gunzipSync(bytes), gunzipSync(large));
      else if (!DAMAGE.test(outcome)) wrong.push(`${at}: ${outcome}`);
    }
    assert.deepEqual(wrong, []);
  });

  it('takes a cut for damage', async () => {
    for (const at of await positions(stored))
      assert.match(await outcomeOf(stored.subarray(0, at)), DAMAGE, `at ${at}`);
  });

  it('refuses content that was changed and compressed again', async () => {
    await expectError(readArchive(repacked('740993', '740992')), 'snapshot.badChecksum');
    await expectError(
      readArchive(repacked('"name":"one"', '"name":"two"')),
      'snapshot.badDefinition',
    );
    const withoutSummary = Buffer.concat([
      gunzipSync(stored).subarray(0, -2048),
      Buffer.alloc(1024),
    ]);
    await expectError(readArchive(gzipSync(withoutSummary)), 'snapshot.missingMember');
  });

  it('tells a newer version from a damaged version number', async () => {
    const change = ['"version": 1', '"version": 9'] as const;
    assert.equal(await outcomeOf(repacked(...change)), 'snapshot.unknownFormat');
    const uncompressed = gzipSync(gunzipSync(stored), { level: 0 });
    assert.equal(await outcomeOf(replaced(uncompressed, ...change)), 'snapshot.badGzip');
  });
});
