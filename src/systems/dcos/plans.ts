import { toErrorInfo } from '../../core/errors';
import type { HostedBackup } from '../../core/model';
import type { PlanLine, RemovePlan } from '../../core/plan';
import { warning, info, applying, blocker, blockerOf } from '../../core/planLines';
import type {
  RunContext,
  BackupRequest,
  BackupPlan,
  HostedRestoreRequest,
  HostedRestoreLines,
} from '../../core/ports';
import { counted, someText } from '../../text/figures';
import type { DcosApi } from './api';
import type { DcosConnections } from './connections';
import { dcosErrors } from './errors';
import { isAtWork, stateOf, hostedBackup } from './hostedBackup';
import { deployments } from './marathonFacts';
import { releaseOf } from './status';
import type { WireBackup } from './wire';

/** What both a backup and a restore do to Marathon. */
const MARATHON_RESTARTS = warning(
  'dcos.marathonRestarts',
  'Marathon restarts',
  'Running tasks continue. Until Marathon has a leader again, nothing can be launched, scaled, deployed or restarted, and Admin Router may return errors.',
);

const COVERS = info(
  'dcos.covers',
  'A backup contains only the state of the root Marathon',
  'That is its apps, pods and groups, but not the data of tasks, Mesos, users, secrets, or other services, such as a Marathon on Marathon.',
);

/** What the service is at; it makes and restores one at a time. */
function busyLines(list: readonly WireBackup[], but?: string): PlanLine[] {
  const busy = list.find((backup) => backup.id !== but && isAtWork(backup));
  const detail = 'It does only one thing at a time. Wait until it has finished.';
  return applying(busy && blocker('dcos.busy', `The service is ${doing(busy)} ${busy.id}`, detail));
}

/** What the service does with one that it is at. */
export function doing({ status }: WireBackup): string {
  return stateOf(status) === 'inProgress' ? 'making the backup' : 'restoring the backup';
}

/** Deployments that the restart of Marathon comes in the middle of, where they can be seen. */
async function deploymentLines(api: DcosApi, context: RunContext): Promise<PlanLine[]> {
  const running = await deployments(api, context);
  if (running === undefined || running.length === 0) return [];
  const shown = someText([...new Set(running.flatMap(({ affects }) => affects))]);
  return [
    warning(
      'dcos.deploying',
      // The same title whatever is deployed: a plan holds while deployments come and go.
      'Marathon is in the middle of a deployment',
      `${counted(running.length, 'deployment')}${shown === '' ? '' : `: ${shown}`}. They continue after the restart.`,
    ),
  ];
}

/**
 * What a backup would do, asked of DC/OS and changing nothing.
 *
 * @throws `dcos.*`, `http.*` where it can't be asked
 */
export async function planDcosBackup(
  dcos: DcosConnections,
  { mode }: Pick<BackupRequest, 'mode'>,
  context: RunContext,
): Promise<BackupPlan> {
  if (mode === 'export') return { items: EXPORT };
  const api = await dcos.api();
  const [list, deploying] = await Promise.all([
    api.list(context.signal).then(busyLines, (error: unknown) => {
      if (toErrorInfo(error).category !== 'refused') throw error;
      return [blockerOf(error)];
    }),
    deploymentLines(api, context),
  ]);
  return { items: [...list, MARATHON_RESTARTS, ...deploying, COVERS, STAYS_THERE] };
}

const STAYS_THERE = info(
  'dcos.staysThere',
  'The backup is written to the disk of a master and stays there',
  'DC/OS can’t copy it to another place: if that disk is lost, so is the backup. A Marathon export is stored in the vault instead.',
);

const EXPORT: PlanLine[] = [
  info(
    'dcos.exportOnly',
    'A Marathon export is not a backup: DC/OS can’t be restored from it',
    'It contains the groups, apps and pods as Marathon reports them, to view and compare. Nothing restarts.',
  ),
];

/**
 * What a restore would do, asked of DC/OS and changing nothing.
 *
 * @throws `dcos.unknownBackup`, `dcos.*`, `http.*`
 */
export async function planHostedRestore(
  api: DcosApi,
  { ref }: Pick<HostedRestoreRequest, 'ref'>,
  context: RunContext,
): Promise<HostedRestoreLines> {
  context.progress({ phase: 'Listing the backups of DC/OS' });
  const [list, release, deploying] = await Promise.all([
    api.list(context.signal),
    releaseOf(api, context),
    deploymentLines(api, context),
  ]);
  const backup = chosen(api, list, ref.id);
  const listed = hostedBackup(backup);
  return {
    backup: listed,
    items: applying(
      typeof listed.restore === 'string' &&
        blocker('dcos.notReady', `The backup is not ready (${listed.stateText})`, listed.restore),
      ...busyLines(list, listed.restore === true ? undefined : listed.id),
      ...versionLines(backup.version, release.version),
      MARATHON_RESTARTS,
      killedLine(listed),
      ...deploying,
      info('dcos.noHistory', 'Backups do not contain the earlier versions of apps'),
      COVERS,
    ),
    safety: { mode: 'service', label: 'before-restore' },
  };
}

/** @throws `dcos.unknownBackup` */
export function chosen(api: DcosApi, list: readonly WireBackup[], id: string): WireBackup {
  const backup = list.find((one) => one.id === id);
  if (backup !== undefined) return backup;
  throw dcosErrors.unknownBackup({ message: `${api.where} lists no backup ${id}.` });
}

/** The documentation has no rule; releases of another number are not said to understand each other's. */
export function versionLines(backup: string, cluster: string | undefined): PlanLine[] {
  if (backup === '' || cluster === undefined || isSameRelease(backup, cluster)) return [];
  return [
    warning(
      'dcos.version',
      `The backup was made by DC/OS ${backup}, and this is ${cluster}`,
      'The documentation does not say whether a backup can be restored by another version.',
    ),
  ];
}

/** A backup may tell less digits than the cluster: 1.10 and 1.10.4 are one release. */
function isSameRelease(one: string, other: string): boolean {
  const [a, b] = [one.split('.'), other.split('.')];
  const length = Math.min(a.length, b.length);
  return a.slice(0, length).join('.') === b.slice(0, length).join('.');
}

function killedLine({ created }: HostedBackup): PlanLine {
  const when =
    created === undefined ? 'the backup' : created.slice(0, 19).replace('T', ' ') + ' UTC';
  return warning(
    'dcos.tasksKilled',
    'Tasks that were started after the backup are killed',
    `Marathon no longer knows these tasks. Its apps, pods and groups return to their state of ${when}. Later changes are lost.`,
    { destructive: true },
  );
}

/** What has to be known before a backup is deleted. @throws `dcos.unknownBackup`, `dcos.*`, `http.*` */
export async function planHostedRemove(
  api: DcosApi,
  id: string,
  context: RunContext,
): Promise<RemovePlan<HostedBackup>> {
  const list = await api.list(context.signal);
  const backup = chosen(api, list, id);
  const items: PlanLine[] = [];
  if (isAtWork(backup)) {
    items.push(
      blocker(
        'dcos.notFinished',
        `The service is ${doing(backup)}`,
        'Wait until it has finished, then delete it.',
      ),
    );
  }
  const ready = list.filter(({ status }) => stateOf(status) === 'ready');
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
  return { backup: hostedBackup(backup), items };
}
