import { randomBytes } from 'node:crypto';
import type { HostedRef } from '../../../core/model/model';
import type { HostedRehearsal, RunContext } from '../../../core/ports';
import { runActivity } from '../api/activities';
import { BackupMarks } from '../hosted/backupMarks';
import type { Environment } from '../api/apiSchemas';
import type { UpsunApi } from '../api/upsunApi';
import type { UpsunConnections } from '../api/connections';
import {
  resolveEnvironment,
  isActive,
  isBusy,
  offersOperation,
  readEnvironmentWithLinks,
} from '../environments/environments';
import { upsunErrors } from '../errors';
import { NEW_ENVIRONMENT } from './answers';

/** Matches the names of rehearsal environments. No other environment is ever removed. */
const REHEARSAL_NAME = /^rehearsal-\d{8}-[0-9a-f]{6}$/;

/** With a source integration, only the repository can create environments. A branch of this name gives one to rehearsals. */
export const REHEARSAL_BRANCH = 'cluster-backup-rehearsal';
export const START_ANSWERS = { activate: 'yes', resume: 'yes' };

export function isForRehearsals({ id, is_main: isMain, type }: Environment): boolean {
  return id === REHEARSAL_BRANCH && isMain !== true && type !== 'production';
}

export const isTemporaryName = (id: string) => REHEARSAL_NAME.test(id);

/**
 * Returns `REHEARSAL_BRANCH`, or the name for a new environment.
 *
 * @throws `upsun.refused` if an integration manages the branches, as the vendor's EnvironmentBranchCommand.php decides it
 */
export async function rehearsalEnvironment(
  api: UpsunApi,
  all: readonly Environment[],
  parent: Environment | undefined,
  { signal, clock }: RunContext,
): Promise<string> {
  if (all.some(isForRehearsals)) return REHEARSAL_BRANCH;
  if (parent?.has_remote === true && isActive(parent)) {
    const current = await readEnvironmentWithLinks(api, parent.id, signal);
    if (!isBusy(current) && !offersOperation(current, 'branch')) throw integrationError(parent);
  }
  const date = clock.now().toISOString().slice(0, 10).replaceAll('-', '');
  return `rehearsal-${date}-${randomBytes(3).toString('hex')}`;
}

export function integrationError({ id }: Environment) {
  return upsunErrors.refused({
    message: `The project has a Git integration, so the rehearsal needs a branch named ${REHEARSAL_BRANCH}.`,
    next: `Create that branch from ${id} in GitHub, GitLab or Bitbucket, and rehearse again. Each rehearsal deletes the data of its environment.`,
  });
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
  context: RunContext,
): Promise<HostedRehearsal> {
  const { signal } = context;
  const api = await upsun.api();
  const all = await api.environments(signal);
  const sourceId =
    ref?.group ?? resolveEnvironment(all, undefined, upsun.connection.environments).id;
  const parent = all.find(({ id }) => id === sourceId);
  const environmentId = await rehearsalEnvironment(api, all, parent, context);
  const answers =
    environmentId === REHEARSAL_BRANCH
      ? { target: environmentId, ...START_ANSWERS }
      : {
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
 * (platformsh/platformsh-client-php Model/Environment.php, delete). `REHEARSAL_BRANCH` is only deactivated, which
 * deletes its data.
 *
 * @throws `upsun.refused` for any other environment, and the errors of `runActivity`
 */
export async function removeUpsunRehearsal(
  upsun: UpsunConnections,
  environmentId: string,
  context: RunContext,
): Promise<void> {
  const api = await upsun.api();
  const found = (await api.environments(context.signal)).find(({ id }) => id === environmentId);
  const keepsBranch = found !== undefined && isForRehearsals(found);
  if (!keepsBranch && !isTemporaryName(environmentId)) {
    throw upsunErrors.refused({
      message: `The environment "${environmentId}" was not made by a rehearsal, so it is not removed.`,
      next: 'Choose an environment whose name starts with "rehearsal-" and a date.',
    });
  }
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
  if (keepsBranch) return;
  await runActivity(api, context, {
    subject: `the deletion of ${environmentId}`,
    method: 'DELETE',
    path,
    type: 'environment.delete',
    affectedEnvironment: environmentId,
  });
}
