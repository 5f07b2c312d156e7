import { isGoodOnPlatform } from '../../../core/backups/platformBackups';
import type { HostedBackup, HostedRef } from '../../../core/model/model';
import type { PlanLine, RemovePlan } from '../../../core/model/plan';
import { blocker, warning, info } from '../../../core/model/planLines';
import type { RunContext } from '../../../core/ports';
import { runActivity } from '../api/activities';
import { toHostedBackup, isKept, checkRestorable } from './backupState';
import type { UpsunConnections } from '../api/connections';
import { findUpsunBackup } from './findBackup';
import { BackupMarks } from './backupMarks';
import { encodePath } from '../api/links';

/** Plans the deletion of a backup. @throws `upsun.unknownBackup` */
export async function planUpsunRemove(
  upsun: UpsunConnections,
  ref: HostedRef,
  context: RunContext,
): Promise<RemovePlan<HostedBackup>> {
  const { backup, environment, environmentBackups } = await findUpsunBackup(upsun, ref, context);
  const marks = await BackupMarks.read(upsun, context.signal);
  const hosted = marks.mark(toHostedBackup(backup, environment));
  const items: PlanLine[] = [];
  if (!isKept(backup)) {
    items.push(blocker('upsun.goingAlready', 'The backup is already being deleted'));
  }
  items.push(
    warning(
      'upsun.removed',
      'There is no other copy of this backup',
      'Backups on this platform can’t be downloaded.',
      { destructive: true },
    ),
  );
  const alternatives = isGoodOnPlatform(hosted)
    ? marks.good(environmentBackups, environment)
    : environmentBackups;
  const isLast = !alternatives.some(
    (each) => each.id !== backup.id && checkRestorable(each) === true,
  );
  if (isLast && checkRestorable(backup) === true) {
    items.push(
      warning(
        'upsun.lastRestorable',
        `This is the last backup of ${environment} that can be restored`,
        undefined,
        { destructive: true },
      ),
    );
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
  return { backup: hosted, items };
}

/** Deletes a backup, and waits until that is done. @throws the errors of `runActivity` */
export async function removeUpsunBackup(
  upsun: UpsunConnections,
  ref: HostedRef,
  context: RunContext,
): Promise<void> {
  const api = await upsun.api();
  const { backup, environment } = await findUpsunBackup(upsun, ref, context);
  await runActivity(api, context, {
    subject: `the deletion of a backup of ${environment}`,
    method: 'DELETE',
    path: api.environment(environment) + encodePath('backups', backup.id),
    type: 'environment.backup.delete',
    environment,
  });
}
