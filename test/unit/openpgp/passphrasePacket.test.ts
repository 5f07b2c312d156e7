import assert from 'node:assert/strict';
import { sessionKeyFromPassphrase } from '../../../src/openpgp/passphrasePacket';

describe('a passphrase packet with Argon2', () => {
  it('is refused before it takes 4 GiB of memory', async () => {
    const body = Buffer.from([
      6,
      38,
      9,
      2,
      20,
      4,
      ...Buffer.alloc(16),
      3,
      4,
      22,
      ...Buffer.alloc(63),
    ]);
    await assert.rejects(sessionKeyFromPassphrase(body, 'secret'), /3 passes over 4 GiB/);
  });
});
