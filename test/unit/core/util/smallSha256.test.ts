import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { smallSha256 } from '../../../../src/core/util/smallSha256';

describe('smallSha256', () => {
  it('agrees with node:crypto for every length up to several blocks', () => {
    for (const letters of ['/srv/vault', 'C:\\Größe\\備份😀\ud800']) {
      for (let length = 0; length <= 300; length++) {
        const text = ''.padEnd(length, letters);
        assert.equal(smallSha256(text), createHash('sha256').update(text).digest('hex'));
      }
    }
  });
});
