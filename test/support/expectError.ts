import assert from 'node:assert/strict';
import { type ClusterBackupError, isClusterBackupError } from '../../src/core/errors';

/** Asserts that the promise rejects with this error code and with complete sentences, and returns the error. */
export async function expectError(
  promise: Promise<unknown>,
  code: string,
): Promise<ClusterBackupError> {
  const error: unknown = await promise.then(
    () => assert.fail(`it went well, and ${code} was expected`),
    (reason: unknown) => reason,
  );
  assert.ok(isClusterBackupError(error), String(error));
  assert.equal(error.code, code, error.message);
  assert.ok(error.message.endsWith('.') && error.next.endsWith('.'), error.message);
  return error;
}
