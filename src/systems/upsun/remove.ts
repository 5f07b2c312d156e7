import type { HostedBackup, HostedRef } from '../../core/model';
import type { PlanLine, RemovePlan } from '../../core/plan';
import { blocker, warning, info } from '../../core/planLines';
import type { RunContext } from '../../core/ports';
import { carryOut } from './activities';
import { backupRow, isKept, restorable } from './backupRows';
import type { UpsunConnections } from './connection';
import { findBackup } from './findBackup';
import { pathOf } from './links';
import { named } from './quota';

/** Plans the deletion of a backup. @throws `upsun.unknownBackup` */
export async function planUpsunRemove(
  upsun: UpsunConnections,
  ref: HostedRef,
  context: RunContext,
): Promise<RemovePlan<HostedBackup>> {
  const { backup, environment, beside } = await findBackup(upsun, ref, context);
  const items: PlanLine[] = [];
  if (!isKept(backup)) {
    items.push(blocker('upsun.goingAlready', `The backup ${backup.id} is already being deleted`));
  }
  items.push(
    warning(
      'upsun.removed',
      `There is no other copy of ${named(backup)} of ${environment}`,
      'Backups on this platform can’t be downloaded.',
      { destructive: true },
    ),
  );
  const isLast = !beside.some((each) => each.id !== backup.id && restorable(each) === true);
  if (isLast && restorable(backup) === true) {
    items.push({
      severity: 'warning',
      code: 'upsun.lastRestorable',
      title: `This is the last backup of ${environment} that can be restored`,
      destructive: true,
    });
  }
  if (backup.automated === true) {
    items.push(
      info(
        'upsun.automated',
        "It was made by the platform's schedule",
        `It would be deleted automatically${backup.expires_at === undefined ? '' : ` on ${backup.expires_at}`}. The schedule does not change if you delete it now.`,
      ),
    );
  }
  return { backup: backupRow(backup, environment), items };
}

/** Deletes a backup, and waits until that is done. @throws the errors of `runActivity` */
export async function removeUpsunBackup(
  upsun: UpsunConnections,
  ref: HostedRef,
  context: RunContext,
): Promise<void> {
  const api = await upsun.api();
  const { backup, environment } = await findBackup(upsun, ref, context);
  await carryOut(api, context, {
    what: `the deletion of ${backup.id}`,
    method: 'DELETE',
    path: api.environment(environment) + pathOf('backups', backup.id),
    type: 'environment.backup.delete',
    environment,
  });
}
