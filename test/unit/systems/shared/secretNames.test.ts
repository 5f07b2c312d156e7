import assert from 'node:assert/strict';
import { SECRET_PATH } from '../../../../src/systems/shared/secretNames';

describe('The path of a key', () => {
  it('suggests a secret if it names a cryptographic key, but not any key', () => {
    const secret = ['kv/webhook-signing-key', 'kv/encryption_key', 'kv/masterKey', 'kv/ssh-keys/a'];
    const plain = ['kv/sort-key', 'kv/keyboard', 'kv/signing/url'];
    assert.deepEqual(
      [...secret, ...plain].filter((path) => SECRET_PATH.test(path)),
      secret,
    );
  });
});
