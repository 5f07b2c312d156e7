import assert from 'node:assert/strict';
import * as openpgp from 'openpgp';
import { sessionKeyFromPassphrase } from '../../../src/openpgp/passphrasePacket';
import { takePreparedKey } from '../../../src/openpgp/preparedKeys';
import { encryptBytes, encryptor, passphrase } from './fixtures';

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

describe('keys that are derived in advance', () => {
  it('are each used once, only for their passphrase, and open with OpenPGP.js', async () => {
    encryptor.prepare?.({ kind: 'passphrase', passphrase: 'another one' }, 1);
    encryptor.prepare?.({ kind: 'passphrase', passphrase }, 2);
    const salts = new Set<string>();
    for (let messages = 0; messages < 3; messages++) {
      const binaryMessage = await encryptBytes(Buffer.from('content'));
      salts.add(binaryMessage.toString('hex', 6, 14));
      const message = await openpgp.readMessage({ binaryMessage });
      assert.equal((await openpgp.decrypt({ message, passwords: passphrase })).data, 'content');
    }
    assert.equal(salts.size, 3);
    assert.equal(await takePreparedKey(passphrase, 96), undefined);
    assert.ok(await takePreparedKey('another one', 96));
  });
});
