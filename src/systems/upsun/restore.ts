import { defined } from '../../core/defined';
import type { HostedBackup } from '../../core/model';
import type { PlanLine } from '../../core/plan';
import { applying, blocker, info, warning } from '../../core/planLines';
import type { HostedRestoreLines, HostedRestoreRequest, RunContext } from '../../core/ports';
import { readyEnvironment } from './activate';
import { carryOut } from './activities';
import type { UpsunApi } from './api';
import { CONSISTENT, keptIn } from './create';
import { backupRow, restorable } from './backupRows';
import type { UpsunConnections } from './connection';
import { isActive, lacksOffer, readOffering } from './environments';
import { upsunErrors } from './errors';
import { findBackup } from './findBackup';
import type { FoundBackup } from './findBackup';
import { stateLine } from './lines';
import { pathOf } from './links';
import { RESTORE } from './listing';
import { forecast, limitsText, mayGo, named, quotaLine } from './quota';
import { badAnswers, codeLines, restoreBody, targetLines, targetOf } from './restoreAnswers';
import type { RestoreTarget } from './restoreAnswers';
import type { Environment, Kept } from './wire';

/**
 * Plans a restore: its target, what is replaced, and whether a safety backup is possible without replacing the backup
 * to be restored.
 *
 * @throws `upsun.unknownBackup`, and the API's errors
 */
export async function planUpsunRestore(
  upsun: UpsunConnections,
  { ref, choices, safetyBackup }: HostedRestoreRequest,
  context: RunContext,
): Promise<HostedRestoreLines> {
  const { signal } = context;
  const api = await upsun.api();
  const answers = choices.answers ?? {};
  const [found, all, kept] = await Promise.all([
    findBackup(upsun, ref, context),
    api.environments(signal),
    keptIn(api, signal),
  ]);
  const { backup, environment: own } = found;
  const of = all.find(({ id }) => id === own) ?? own;
  const target = targetOf(answers, own, all);
  if (target.existing !== undefined && lacksOffer(target.existing)) {
    target.existing = await readOffering(api, target.existing.id, signal);
  }
  const safety = await safetyOf(api, target, found, kept, signal);
  const { existing } = target;
  const can = restorable(backup);
  const isMade = safetyBackup && safety.why === undefined;
  return {
    backup: backupRow(backup, of),
    items: applying(
      can !== true &&
        blocker('upsun.notRestorable', `The backup ${backup.id} can't be restored`, can),
      ...targetLines(target, answers, own, all),
      ...badAnswers(answers),
      existing === undefined ? costLine(target) : stateLine(existing, answers, 'restored to'),
      existing && replacedLine(found, existing, answers['code'] !== 'no'),
      ...codeLines(backup, answers, kept?.sizing_api_enabled === true),
      remoteLine(target, all),
      ...(isMade ? safety.items : []),
    ),
    ...(target.id !== undefined && { safety: { mode: CONSISTENT, on: target.id } }),
    ...defined({ noSafetyBackup: safety.why }),
  };
}

/** Resources are billed by use (upsun.com/pricing), and fixed plans limit the number of environments. */
function costLine({ id }: RestoreTarget): PlanLine | undefined {
  if (id === undefined) return undefined;
  return warning(
    'upsun.costs',
    `${id} is a new environment, and may cost money until it is deleted`,
    'It uses resources of the project, like every other environment.',
  );
}

function replacedLine(
  { backup, environment: own }: FoundBackup,
  { id, type }: Environment,
  withCode: boolean,
): PlanLine {
  const what = withCode ? 'data and deployed code' : 'data';
  const other = id === own ? '' : `, which was made on ${own}`;
  return warning(
    'upsun.replaces',
    `All ${what} of ${id} (${type ?? 'type unknown'}) are replaced by those of ${named(backup)}${other}`,
    'Data written since the backup is lost. The environment is deployed again, and its site does not respond until that is done.',
    { destructive: true },
  );
}

/** With a source integration, the platform immediately deletes an environment that has no branch. */
function remoteLine(
  { id, existing }: RestoreTarget,
  all: readonly Environment[],
): PlanLine | undefined {
  const hasRemote = ({ has_remote: remote }: Environment) => remote === true;
  if (id === undefined || !all.some(hasRemote)) return undefined;
  if (existing !== undefined && hasRemote(existing)) return undefined;
  return warning(
    'upsun.noBranch',
    `The project uses an external repository, which has no branch ${id}`,
    'With a source integration (GitHub, GitLab, Bitbucket), the platform immediately deletes an environment without a branch. First push a branch with this name.',
  );
}

/** Plans the safety backup: returns its plan lines, or the reason why it is not possible. */
async function safetyOf(
  api: UpsunApi,
  { id, existing }: RestoreTarget,
  { backup, environment: own, beside }: FoundBackup,
  kept: Kept | undefined,
  signal: AbortSignal,
): Promise<{ items: PlanLine[]; why?: string }> {
  const none = (why: string) => ({ items: [], why });
  if (id === undefined || existing === undefined) {
    return none('The target is a new environment, so no data is replaced.');
  }
  if (!isActive(existing)) {
    return none(`${id} is not active, so it can’t be backed up.`);
  }
  if (lacksOffer(existing)) {
    return none(
      `The platform does not allow a backup of ${id}: the user of the API token lacks the role.`,
    );
  }
  const backups = id === own ? beside : await api.backups(id, signal);
  const seen = forecast(backups, kept, existing.type);
  if (seen.kind === 'keepsNone') {
    return none(`The retention settings keep no manual backups of ${id}.`);
  }
  if (mayGo(seen).some(({ id: going }) => going === backup.id)) {
    const [replaces, why] =
      seen.kind === 'evicts'
        ? ['would replace', limitsText(seen)]
        : ['might replace', 'The platform does not report how many manual backups it keeps.'];
    return none(`It ${replaces} the backup that you want to restore. ${why}`);
  }
  return {
    items: [
      info(
        'upsun.safetyBackup',
        `A safety backup of ${id} is made first, in mode "consistent"`,
        'This pauses its site for 15 to 30 seconds. The restore interrupts the site anyway, and all data in a safety backup should be from the same moment.',
      ),
      quotaLine(seen, id, 'The safety backup'),
    ],
  };
}

/**
 * Restores a backup to the chosen environment, and waits until the restore ends.
 *
 * @returns the backup as it is listed afterwards
 * @throws `upsun.refused` if the backup can't be restored, `upsun.inactive`, and the errors of `runActivity`
 */
export async function restoreUpsunBackup(
  upsun: UpsunConnections,
  { ref, choices }: HostedRestoreRequest,
  context: RunContext,
): Promise<HostedBackup> {
  const { signal } = context;
  const api = await upsun.api();
  const answers = choices.answers ?? {};
  const [{ backup, environment: own }, all] = await Promise.all([
    findBackup(upsun, ref, context),
    api.environments(signal),
  ]);
  const can = restorable(backup);
  const target = targetOf(answers, own, all);
  const { id } = target;
  if (can !== true || id === undefined) {
    const why = can === true ? 'The new environment has no name.' : can;
    throw upsunErrors.refused({ message: `The backup ${backup.id} can't be restored: ${why}` });
  }
  if (target.existing !== undefined) await readyEnvironment(api, id, answers, context);
  const href = backup._links['#restore'];
  const path = `${api.environment(own)}${pathOf('backups', backup.id)}/restore`;
  await carryOut(api, context, {
    what: `the restore of ${backup.id} to ${id}`,
    path: href === undefined ? path : api.path(href),
    body: restoreBody({ ...target, id }, answers),
    type: RESTORE,
    about: id,
  });
  const after = await api.backup(own, backup.id, signal).catch((error: unknown) => {
    // The restore has succeeded. Only the backup's current state is unknown.
    context.log.warn(`The backup could not be read afterwards: ${String(error)}`);
    return undefined;
  });
  const of = all.find((each) => each.id === own) ?? own;
  return backupRow(after ?? backup, of);
}
