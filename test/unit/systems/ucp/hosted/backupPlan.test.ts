import assert from 'node:assert/strict';
import { ucpConnectionSchema } from '../../../../../src/systems/ucp/definition';
import { hostedBackupLines } from '../../../../../src/systems/ucp/hosted/createBackup';
import { resolveUcpVersion } from '../../../../../src/systems/ucp/versions';

const lines = (version: string, encryptedBy: 'us' | 'product', passphrase?: string, on?: string) =>
  hostedBackupLines(
    { connection: ucpConnectionSchema.parse({ encryptedBy }) },
    {
      ...(passphrase === undefined ? {} : { encryption: { kind: 'passphrase', passphrase } }),
      ...(on === undefined ? {} : { on }),
    },
    resolveUcpVersion(version),
  ).map(({ severity, code }) => `${severity} ${code}`);

describe('The plan of a backup over the HTTP API', () => {
  it('warns that the file on the manager is unencrypted only if the cluster is not encrypted', () => {
    assert.deepEqual(lines('3.2.4', 'us'), ['warning ucp.unencryptedThere', 'info ucp.staysThere']);
    for (const by of ['us', 'product'] as const)
      assert.deepEqual(lines('3.2.4', by, 'correct horse battery'), [
        'info ucp.passphraseSent',
        'info ucp.staysThere',
      ]);
  });

  it('is blocked if UCP should encrypt, but there is no passphrase', () => {
    assert.deepEqual(lines('3.2.4', 'product'), [
      'blocker ucp.needsPassphrase',
      'info ucp.staysThere',
    ]);
  });

  it('is blocked by a passphrase that is too short, and by a version without the API', () => {
    assert.deepEqual(lines('3.8.1', 'product', 'short'), [
      'blocker ucp.passphraseTooShort',
      'info ucp.staysThere',
    ]);
    assert.deepEqual(lines('3.1.9', 'us'), ['blocker ucp.noBackupApi']);
  });

  it('is blocked if a manager is selected', () => {
    const [first] = lines('3.8.1', 'us', undefined, 'node2');
    assert.equal(first, 'blocker ucp.anyManager');
  });
});
