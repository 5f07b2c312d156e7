import assert from 'node:assert/strict';
import { hash, randomBytes } from 'node:crypto';
import { BackgroundHash } from '../../../../src/core/util/backgroundHash';

describe('A checksum from another thread', () => {
  const bytes = randomBytes(7 << 20);

  it('is right for streams that run side by side, at each edge of a batch', async () => {
    const sizes = [0, 1, 2 << 20, (2 << 20) + 1, 4 << 20, bytes.length];
    await Promise.all(
      sizes.map(async (size, index) => {
        const algorithm = index % 2 === 0 ? 'sha1' : 'sha256';
        const stream = bytes.subarray(bytes.length - size);
        const checksum = new BackgroundHash(algorithm);
        for (let at = 0; at < size; at += 99_991)
          await checksum.update(stream.subarray(at, at + 99_991));
        assert.equal(await checksum.digest(), hash(algorithm, stream));
      }),
    );
  });

  it('includes a chunk that is still being copied, and no later one', async () => {
    const checksum = new BackgroundHash('sha256');
    const [, digest] = await Promise.all([
      checksum.update(bytes),
      checksum.digest(),
      checksum.update(bytes),
    ]);
    assert.equal(digest, hash('sha256', bytes));
  });
});
