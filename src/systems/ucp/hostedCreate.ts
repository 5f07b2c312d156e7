import { hasCode, unlessCancelled } from '../../core/errors';
import type { HostedBackup } from '../../core/model';
import type { PlanLine } from '../../core/plan';
import { blocker, applying, info, warning, blockerOf } from '../../core/planLines';
import type { BackupRequest, RunContext } from '../../core/ports';
import type { Platform } from '../shared/platformTask';
import { PlatformTask } from '../shared/platformTask';
import { ucpApiErrors, type UcpApi } from './api';
import type { ApiBackup, ApiBackupRequest } from './apiWire';
import type { UcpConnections } from './connections';
import { ucpErrors } from './errors';
import { fetchable, hostedBackup, stateOf, reachEngines } from './hostedBackup';
import { checkPassphrase, type UcpVersion } from './versions';

const UCP: Omit<Platform, 'where' | 'silence'> = {
  name: 'UCP',
  next: 'list the backups on the managers to see its status',
  // These errors occur while a controller restarts or a load balancer switches over.
  passing: /^ucp\.(apiFailed|apiLimited|notUcp)$/,
  isRefusal: (error) => hasCode(error, /^ucp\.api(Refused|Denied|Login|TooOld)$/),
  search: { looks: 1, patient: false },
  pauses: { first: 250, longest: 10_000 },
  silent: ucpApiErrors.hostedSilent,
};

/**
 * Requests a backup that is stored on a manager, and waits until it ends.
 *
 * @throws `ucp.noFolder`, `ucp.busy`, `ucp.hostedFailed` with UCP's reason, `ucp.hostedSilent`, `ucp.api*`
 */
export async function createHosted(
  ucp: UcpConnections,
  api: UcpApi,
  request: BackupRequest,
  context: RunContext,
): Promise<HostedBackup> {
  const { apiFolder, timeouts } = ucp.connection;
  const { signal } = context;
  if (apiFolder === undefined) {
    throw ucpApiErrors.noFolder({
      message: `Cluster "${ucp.cluster.name}" has no \`apiFolder\`: configure a folder on the managers for the backups.`,
    });
  }
  context.progress({ phase: 'Listing the backups of UCP' });
  let known = await api.list(signal);
  refuseBusy(api, known);
  const fileName = fileNameFor(
    ucp.cluster.name,
    context.clock.now(),
    request.label,
    known.map((backup) => backup.fileName),
  );
  const { why, ...locked } = lockOf(ucp, request);
  const note = why && `The file is stored unencrypted on the manager's disk. ${why}.`;
  if (note !== undefined) context.log.warn(note);
  const sent: ApiBackupRequest = { fileName, hostPath: apiFolder, includeLogs: true, ...locked };
  const platform = { ...UCP, where: api.where, silence: timeouts.silence * 1000 };
  const task = new PlatformTask(platform, `the backup ${fileName}`, context);
  const id = await task.start({
    send: () => api.create(sent, signal),
    find: async (lost) => {
      // If both fail, the failure of the request is reported.
      known = await api.list(signal).catch(lost && unlessCancelled(() => []));
      return known.find((backup) => backup.fileName === fileName)?.id;
    },
    unconfirmed: (lost) => {
      refuseBusy(api, known, lost);
      const message = `${api.where} accepted the request for ${task.what}, but does not list it.`;
      return lost ?? ucpApiErrors.notUcp({ message });
    },
  });
  const done = await task.follow({
    look: () => api.one(id, signal),
    isOver: (seen) => ['ready', 'failed'].includes(stateOf(seen)),
    status: ({ state, nodeLocation }) => `${state || 'none'} on ${nodeLocation || 'a manager'}`,
    vanished: ucpApiErrors.hostedUnknown,
  });
  if (stateOf(done) === 'failed') {
    throw ucpApiErrors.hostedFailed({
      message: `The backup ${fileName} on ${done.nodeLocation || 'the manager'} failed: ${done.shortError.trim() || 'no reason given'}.`,
    });
  }
  const backup = hostedBackup(done, fetchable(done, await reachEngines(ucp, context)));
  return note === undefined ? backup : { ...backup, facts: [...backup.facts, ['Note', note]] };
}

/** Throws if a backup is running: UCP makes one at a time. */
function refuseBusy(api: UcpApi, known: readonly ApiBackup[], cause?: unknown): void {
  const running = known.find((backup) => stateOf(backup) === 'inProgress');
  if (running === undefined) return;
  const since = running.created === undefined ? '' : ` since ${running.created}`;
  throw ucpErrors.busy({
    message: `${api.where} is making the backup ${running.fileName || running.id}${since}, and makes only one at a time.`,
    next: 'Wait until it has finished: the list of backups on the managers shows its status.',
    cause,
  });
}

/** Returns the encryption fields of the request, and the reason if the backup is not encrypted. */
export function lockOf(
  { connection }: Pick<UcpConnections, 'connection'>,
  { encryption }: Pick<BackupRequest, 'encryption'>,
): Pick<ApiBackupRequest, 'passphrase' | 'noPassphrase'> & { why?: string } {
  if (connection.encryptedBy === 'product' && encryption?.kind === 'passphrase') {
    return { passphrase: encryption.passphrase };
  }
  const why =
    connection.encryptedBy === 'us'
      ? 'The file is not sent to Cluster Backup, so only UCP can encrypt it'
      : 'UCP encrypts only with a passphrase, and none is configured';
  return { noPassphrase: true, why };
}

/**
 * Returns an unused file name, because UCP overwrites an existing file without warning.
 *
 * @param taken the file names of the existing backups
 */
export function fileNameFor(
  cluster: string,
  now: Date,
  label: string | undefined,
  taken: readonly string[],
): string {
  const time = now.toISOString().replace(/[-:]|\.\d+/g, '');
  const name = [cluster, time, ...(label ? [label] : [])].join('-');
  const used = new Set(taken.map((each) => each.toLowerCase()));
  for (let n = 1; ; n++) {
    const file = `${name}${n === 1 ? '' : `-${n}`}.tar`;
    if (!used.has(file.toLowerCase())) return file;
  }
}

/** Returns the plan lines for a backup over the HTTP API. */
export function hostedLines(
  ucp: Pick<UcpConnections, 'connection'>,
  request: Pick<BackupRequest, 'encryption' | 'on'>,
  version: UcpVersion,
): PlanLine[] {
  if (!version.choosesPassphrase) {
    return [
      blocker(
        'ucp.noBackupApi',
        `${version.title} can’t make backups over its HTTP API: this needs 3.2 or later`,
      ),
    ];
  }
  return applying(
    request.on !== undefined &&
      blocker(
        'ucp.anyManager',
        'You can’t choose a manager for backups over the HTTP API: the one that responds writes the backup',
      ),
    lockLine(ucp, request, version),
    info(
      'ucp.staysThere',
      'The backup is written to a manager’s disk and stays there',
      'Nothing is stopped: UCP and all workloads continue to run.',
    ),
  );
}

function lockLine(
  ucp: Pick<UcpConnections, 'connection'>,
  request: Pick<BackupRequest, 'encryption'>,
  version: UcpVersion,
): PlanLine | undefined {
  const { passphrase, why } = lockOf(ucp, request);
  if (passphrase === undefined) {
    return warning(
      'ucp.unencryptedThere',
      'The file is stored unencrypted on the manager’s disk, and contains private keys',
      `${why ?? ''}. To encrypt it, set "encryptedBy": "product" and configure a passphrase.`,
    );
  }
  try {
    checkPassphrase(version, passphrase);
    return undefined;
  } catch (error) {
    return blockerOf(error);
  }
}
