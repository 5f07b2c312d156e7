import { SAFETY_LABEL } from '../../../core/backups/hostedPolicy';
import { toErrorInfo } from '../../../core/errors';
import type { HostedBackup, HostedRef } from '../../../core/model/model';
import type { PlanLine, RemovePlan } from '../../../core/model/plan';
import {
  warning,
  info,
  applicableLines,
  blocker,
  blockerOf,
  unlessAccepted,
} from '../../../core/model/planLines';
import type {
  RunContext,
  BackupRequest,
  BackupPlan,
  HostedRestoreRequest,
  HostedRestoreLines,
} from '../../../core/ports';
import { counted, truncatedListText } from '../../../text/figures';
import { compareMinorVersions } from '../../../core/util/versions';
import type { DcosApi } from '../api/dcosApi';
import type { DcosConnections } from '../api/connections';
import { dcosErrors } from '../errors';
import { isBusy, dcosBackupStateOf, toHostedBackup } from './backupState';
import { listDeployments } from '../marathon/readStatus';
import { readRelease } from '../status';
import type { ApiBackup } from '../api/apiSchemas';

/** Applies to both backups and restores. */
const MARATHON_RESTARTS = warning(
  'dcos.marathonRestarts',
  'Marathon restarts',
  'The restart itself stops no task. Until Marathon has a leader again, nothing can be launched, scaled, deployed or restarted, and Admin Router may return errors.',
);

const SCOPE_LINE = info(
  'dcos.covers',
  'A backup contains only the state of the root Marathon',
  'That is its apps, pods and groups, but not the data of tasks, Mesos, users, secrets, or other services, such as a Marathon on Marathon.',
);

/** Returns a blocker if the service is busy: it makes or restores one backup at a time. */
function busyLines(list: readonly ApiBackup[], exceptId?: string): PlanLine[] {
  const busy = list.find((backup) => backup.id !== exceptId && isBusy(backup));
  const detail = 'It does only one thing at a time. Wait until it has finished.';
  return applicableLines(
    busy && blocker('dcos.busy', `The service is ${busyText(busy)} ${busy.id}`, detail),
  );
}

/** Describes what the service is doing with a busy backup. */
export function busyText({ status }: ApiBackup): string {
  return dcosBackupStateOf(status) === 'inProgress' ? 'making the backup' : 'restoring the backup';
}

/** Warns about deployments that the restart of Marathon would interrupt, if they can be read. */
async function deploymentLines(api: DcosApi, context: RunContext): Promise<PlanLine[]> {
  const running = await listDeployments(api, context);
  if (running === undefined || running.length === 0) return [];
  const shown = truncatedListText([...new Set(running.flatMap(({ affects }) => affects))]);
  return [
    warning(
      'dcos.deploying',
      // The title is constant, so that the plan stays valid while deployments start and end.
      'Marathon is in the middle of a deployment',
      `${counted(running.length, 'deployment')}${shown === '' ? '' : `: ${shown}`}. They continue after the restart.`,
    ),
  ];
}

/**
 * Plans a backup. Changes nothing.
 *
 * @throws `dcos.*`, `http.*` if DC/OS can't be queried
 */
export async function planDcosBackup(
  dcos: DcosConnections,
  { mode }: Pick<BackupRequest, 'mode'>,
  context: RunContext,
): Promise<BackupPlan> {
  if (mode === 'export') return { items: EXPORT_LINES };
  const api = await dcos.api();
  const [list, deploying] = await Promise.all([
    api.list(context.signal).then(busyLines, (error: unknown) => {
      if (toErrorInfo(error).category !== 'refused') throw error;
      return [blockerOf(error)];
    }),
    deploymentLines(api, context),
  ]);
  return { items: [...list, MARATHON_RESTARTS, ...deploying, SCOPE_LINE, STORED_ON_MASTER_LINE] };
}

const STORED_ON_MASTER_LINE = info(
  'dcos.staysThere',
  'The backup is written to the disk of a master and stays there',
  'DC/OS can’t copy it to another place: if that disk is lost, so is the backup. A Marathon export is stored in the backup folder instead.',
);

const EXPORT_LINES: PlanLine[] = [
  info(
    'dcos.exportOnly',
    'A Marathon export is not a backup: DC/OS can’t be restored from it',
    'It contains the groups, apps and pods as Marathon reports them, to view and compare. Nothing restarts.',
  ),
];

/**
 * Plans a restore. Changes nothing.
 *
 * @throws `dcos.unknownBackup`, `dcos.*`, `http.*`
 */
export async function planDcosRestore(
  dcos: DcosConnections,
  { ref, choices }: Pick<HostedRestoreRequest, 'ref' | 'choices'>,
  context: RunContext,
): Promise<HostedRestoreLines> {
  const api = await dcos.api();
  context.progress({ phase: 'Listing the backups of DC/OS' });
  const [list, release, deploying] = await Promise.all([
    api.list(context.signal),
    readRelease(api, context),
    deploymentLines(api, context),
  ]);
  const backup = requireBackup(api, list, ref.id);
  const listed = toHostedBackup(backup);
  return {
    backup: listed,
    items: applicableLines(
      typeof listed.restore === 'string' &&
        blocker('dcos.notReady', `The backup is not ready (${listed.stateText})`, listed.restore),
      ...busyLines(list, listed.restore === true ? undefined : listed.id),
      ...versionLines(backup.version, release.version).map((line) =>
        unlessAccepted(line, choices.accept),
      ),
      MARATHON_RESTARTS,
      killedTasksLine(listed),
      ...deploying,
      info('dcos.noHistory', 'Backups do not contain the earlier versions of apps'),
      SCOPE_LINE,
    ),
    safety: { mode: 'service', label: SAFETY_LABEL },
  };
}

/** @throws `dcos.unknownBackup` */
export function requireBackup(api: DcosApi, list: readonly ApiBackup[], id: string): ApiBackup {
  const backup = list.find((one) => one.id === id);
  if (backup !== undefined) return backup;
  throw dcosErrors.unknownBackup({ message: `${api.where} lists no backup ${id}.` });
}

/** Returns a blocker if another release made the backup. The documentation does not say whether releases are compatible. */
export function versionLines(backup: string, cluster: string | undefined): PlanLine[] {
  if (backup === '' || cluster === undefined || compareMinorVersions(backup, cluster) === 0)
    return [];
  return [
    blocker(
      'dcos.version',
      `The backup was made by DC/OS ${backup}, and this is ${cluster}`,
      'The documentation does not say whether a backup can be restored by another version. Try it on a test cluster first.',
      { acceptable: true },
    ),
  ];
}

function killedTasksLine({ created }: HostedBackup): PlanLine {
  const when =
    created === undefined ? 'the backup' : created.slice(0, 19).replace('T', ' ') + ' UTC';
  return warning(
    'dcos.tasksKilled',
    'Tasks that were started after the backup are killed',
    `Marathon no longer knows these tasks. Its apps, pods and groups return to their state of ${when}. Later changes are lost.`,
    { destructive: true },
  );
}

/** Plans the deletion of a backup. @throws `dcos.unknownBackup`, `dcos.*`, `http.*` */
export async function planDcosDeletion(
  dcos: DcosConnections,
  { id }: HostedRef,
  context: RunContext,
): Promise<RemovePlan<HostedBackup>> {
  const api = await dcos.api();
  const list = await api.list(context.signal);
  const backup = requireBackup(api, list, id);
  const items: PlanLine[] = [];
  if (isBusy(backup)) {
    items.push(
      blocker(
        'dcos.notFinished',
        `The service is ${busyText(backup)}`,
        'Wait until it has finished, then delete it.',
      ),
    );
  }
  const ready = list.filter(({ status }) => dcosBackupStateOf(status) === 'ready');
  if (ready.length === 1 && ready[0]?.id === id) {
    items.push(
      warning(
        'dcos.lastBackup',
        'This is the last backup that can be restored',
        'After this, DC/OS has no backup that is ready.',
        { destructive: true },
      ),
    );
  }
  return { backup: toHostedBackup(backup), items };
}
