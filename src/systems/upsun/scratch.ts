import { randomBytes } from 'node:crypto';
import type { HostedRef } from '../../core/model';
import type { HostedRehearsal, RunContext } from '../../core/ports';
import { carryOut } from './activities';
import { newestRestorable } from './backupRows';
import type { UpsunConnections } from './connection';
import { environmentOf, isActive } from './environments';
import { upsunErrors } from './errors';
import { NEW } from './restoreAnswers';

/** Matches the names of rehearsal environments. No other environment is ever removed. */
const OWN = /^rehearsal-\d{8}-[0-9a-f]{6}$/;

/**
 * Prepares a rehearsal in a new environment. The API can restore to an environment that does not exist yet, and
 * branches it first (EnvironmentRestoreInput in the vendor's OpenAPI description).
 *
 * @param ref default: the newest restorable backup of the default environment
 * @throws `upsun.unknownBackup`
 */
export async function upsunRehearsal(
  upsun: UpsunConnections,
  ref: HostedRef | undefined,
  { signal, clock }: RunContext,
): Promise<HostedRehearsal> {
  const api = await upsun.api();
  const all = await api.environments(signal);
  const own = ref?.group ?? environmentOf(all, undefined, upsun.connection.environments).id;
  const date = clock.now().toISOString().slice(0, 10).replaceAll('-', '');
  const place = `rehearsal-${date}-${randomBytes(3).toString('hex')}`;
  const parent = all.find(({ id }) => id === own);
  const answers = {
    ...{ target: NEW, name: place },
    ...(parent !== undefined && isActive(parent) && { branchFrom: own }),
  };
  if (ref !== undefined) return { ref, place, answers };
  const newest = newestRestorable(await api.backups(own, signal));
  if (newest !== undefined) return { ref: { id: newest.id, group: own }, place, answers };
  throw upsunErrors.unknownBackup({
    message: `${api.where} has no backup of ${own} that can be restored.`,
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
  place: string,
  context: RunContext,
): Promise<void> {
  if (!OWN.test(place)) {
    throw upsunErrors.refused({
      message: `The environment "${place}" was not made by a rehearsal, so it is not removed.`,
      next: 'Choose an environment whose name starts with "rehearsal-" and a date.',
    });
  }
  const api = await upsun.api();
  const found = (await api.environments(context.signal)).find(({ id }) => id === place);
  if (found === undefined) return;
  const path = api.environment(place);
  if (isActive(found)) {
    await carryOut(api, context, {
      what: `the deactivation of ${place}`,
      path: `${path}/deactivate`,
      type: 'environment.deactivate',
      environment: place,
    });
  }
  await carryOut(api, context, {
    what: `the deletion of ${place}`,
    method: 'DELETE',
    path,
    type: 'environment.delete',
    about: place,
  });
}
