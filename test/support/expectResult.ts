import assert from 'node:assert/strict';
import type { BackupFile, HostedBackup, MadeBackup } from '../../src/core/model/model';
import {
  type AnyRestorePlan,
  type HostedRestorePlan,
  isHostedPlan,
  type RestorePlan,
} from '../../src/core/model/plan';

/** Asserts that the backup is in the backup folder, and returns it. */
export async function expectStored(made: Promise<MadeBackup>): Promise<BackupFile> {
  const { backup } = await made;
  assert.ok(backup, 'it came into the backup folder');
  return backup;
}

/** Asserts that the backup is on the platform, and returns it. */
export async function expectHosted(made: Promise<MadeBackup>): Promise<HostedBackup> {
  const { hosted } = await made;
  assert.ok(hosted, 'it stayed on the platform');
  return hosted;
}

/** Asserts that the plan restores from a backup file, and returns it. */
export async function expectFilePlan(made: Promise<AnyRestorePlan>): Promise<RestorePlan> {
  const plan = await made;
  assert.ok(!isHostedPlan(plan), 'it is restored from here');
  return plan;
}

/** Asserts that the plan restores on the platform, and returns it. */
export async function expectHostedPlan(made: Promise<AnyRestorePlan>): Promise<HostedRestorePlan> {
  const plan = await made;
  assert.ok(isHostedPlan(plan), 'the platform restores it');
  return plan;
}
