import assert from 'node:assert/strict';
import { encryptsOnlyExports } from '../../../../src/core/config/encryptedFiles';
import { systems } from '../../../../src/systems/registry';

describe('What a passphrase encrypts', () => {
  it('is only the exports where backups can’t leave the platform', () => {
    const types = systems.filter(({ capabilities }) => encryptsOnlyExports(capabilities));
    assert.deepEqual(types.map(({ id }) => id).sort(), ['dcos', 'upsun']);
  });
});
