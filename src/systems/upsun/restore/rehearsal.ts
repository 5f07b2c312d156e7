import { randomBytes } from 'node:crypto';
import type { HostedRef } from '../../../core/model';
import type { HostedRehearsal, RunContext } from '../../../core/ports';
import { runActivity } from '../api/activities';
import { BackupMarks } from '../hosted/backupMarks';
import type { UpsunConnections } from '../api/connections';
import { resolveEnvironment, isActive } from '../environments/environments';
import { upsunErrors } from '../errors';
import { NEW_ENVIRONMENT } from './answers';

/** Matches the names of rehearsal environments. No other environment is ever removed. */
const REHEARSAL_NAME = /^rehearsal-\d{8}-[0-9a-f]{6}$/;

export function rehearsalName(now: Date): string {
  const date = now.toISOString().slice(0, 10).replaceAll('-', '');
  return `rehearsal-${date}-${randomBytes(3).toString('hex')}`;
}

/**
 * Prepares a rehearsal in a new environment. The API can restore to an environment that does not exist yet, and
 * branches it first (EnvironmentRestoreInput in the vendor's OpenAPI description).
 *
 * @param ref default: the newest restorable backup of the default environment
 * @throws `upsun.unknownBackup`
 */
export async function prepareUpsunRehearsal(
  upsun: UpsunConnections,
  ref: HostedRef | undefined,
  { signal, clock }: RunContext,
): Promise<HostedRehearsal> {
  const api = await upsun.api();
  const all = await api.environments(signal);
  const sourceId =
    ref?.group ?? resolveEnvironment(all, undefined, upsun.connection.environments).id;
  const environmentId = rehearsalName(clock.now());
  const parent = all.find(({ id }) => id === sourceId);
  const answers = {
    target: NEW_ENVIRONMENT,
    name: environmentId,
    ...(parent !== undefined && isActive(parent) && { branchFrom: sourceId }),
  };
  if (ref !== undefined) return { ref, place: environmentId, answers };
  const marks = await BackupMarks.read(upsun, signal);
  const [newest] = marks.good(await api.backups(sourceId, signal), sourceId);
  if (newest !== undefined)
    return { ref: { id: newest.id, group: sourceId }, place: environmentId, answers };
  throw upsunErrors.unknownBackup({
    message: `${api.where} has no backup of ${sourceId} that can be restored.`,
    next: 'Make a backup, or enter the ID of a backup of another environment.',
  });
}

/**
 * Removes a rehearsal's environment, with its branch and all its data. An active environment must be deactivated first
 * (platformsh/platformsh-client-php Model/Environment.php, delete).
 *
 * @throws `upsun.refused` for any other environment, and the errors of `runActivity`
 */
export async function removeUpsunRehearsal(
  upsun: UpsunConnections,
  environmentId: string,
  context: RunContext,
): Promise<void> {
  if (!REHEARSAL_NAME.test(environmentId)) {
    throw upsunErrors.refused({
      message: `The environment "${environmentId}" was not made by a rehearsal, so it is not removed.`,
      next: 'Choose an environment whose name starts with "rehearsal-" and a date.',
    });
  }
  const api = await upsun.api();
  const found = (await api.environments(context.signal)).find(({ id }) => id === environmentId);
  if (found === undefined) return;
  const path = api.environment(environmentId);
  if (isActive(found)) {
    await runActivity(api, context, {
      subject: `the deactivation of ${environmentId}`,
      path: `${path}/deactivate`,
      type: 'environment.deactivate',
      environment: environmentId,
    });
  }
  await runActivity(api, context, {
    subject: `the deletion of ${environmentId}`,
    method: 'DELETE',
    path,
    type: 'environment.delete',
    affectedEnvironment: environmentId,
  });
}
