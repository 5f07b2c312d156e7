import assert from 'node:assert/strict';
import type { Adapter, BackupRequest, RunContext, SystemDefinition } from '../../src/core/ports';

/** Lists a cluster's objects, as the tree does. */
export function listContents(
  { capabilities }: SystemDefinition,
  adapter: Adapter,
  context: RunContext,
) {
  assert.ok(capabilities.contents);
  return capabilities.contents.list(adapter.connections, context);
}

/** Plans a backup, without the core's validation of the request. */
export function planBackupOf(
  { capabilities }: SystemDefinition,
  adapter: Adapter,
  request: BackupRequest,
  context: RunContext,
) {
  assert.ok(capabilities.backupPlan);
  return capabilities.backupPlan.plan(adapter.connections, request, context);
}

/** Stands in for the functions of a capability that a test only needs to exist. */
export const notCalled = (): Promise<never> =>
  Promise.reject(new Error('Not called in this test.'));
