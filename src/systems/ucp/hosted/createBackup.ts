import { hasCode, unlessCancelled } from '../../../core/errors';
import { type HostedBackup, labelForFileName } from '../../../core/model/model';
import type { PlanLine } from '../../../core/model/plan';
import { blocker, applicableLines, info, warning, blockerOf } from '../../../core/model/planLines';
import type { BackupRequest, RunContext } from '../../../core/ports';
import { FACT } from '../../../core/model/backupFacts';
import { type Platform, PlatformTask } from '../../shared/platformTask';
import { ucpApiErrors, type UcpApi } from '../api/ucpApi';
import type { ApiBackup, ApiBackupRequest } from '../api/apiSchemas';
import type { UcpConnections } from '../api/connections';
import { ucpErrors } from '../errors';
import { ucpPassphraseFor } from '../startBackup';
import {
  checkDownloadable,
  toHostedBackup,
  ucpBackupStateOf,
  tryReachEngines,
} from './backupState';
import { assertPassphraseLength, type UcpVersion } from '../versions';

const UNENCRYPTED =
  'The file is stored unencrypted on the manager’s disk, and contains private keys';

const UCP_PLATFORM: Omit<Platform, 'where' | 'stallTimeoutMs'> = {
  name: 'UCP',
  next: 'list the backups on the managers to see its status',
  // These errors occur while a controller restarts or a load balancer switches over.
  transientCodes: /^ucp\.(apiFailed|apiLimited|notUcp)$/,
  isRefusal: (error) => hasCode(error, /^ucp\.api(Refused|Denied|Login|TooOld)$/),
  search: { attempts: 1, patient: false },
  pauses: { first: 250, longest: 10_000 },
  silent: ucpApiErrors.hostedSilent,
};

/**
 * Requests a backup that is stored on a manager, and waits until it ends.
 *
 * @throws `ucp.noFolder`, `ucp.onlyPassphrase`, `ucp.busy`, `ucp.hostedFailed` with UCP's reason, `ucp.hostedSilent`, `ucp.api*`
 */
export async function createUcpHostedBackup(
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
  const passphrase = apiPassphraseFor(ucp, request);
  context.progress({ phase: 'Listing the backups of UCP' });
  let backups = await api.list(signal);
  assertNoBackupRunning(api, backups);
  const fileName = uniqueFileName(
    ucp.cluster.name,
    context.clock.now(),
    request.label,
    backups.map((backup) => backup.fileName),
  );
  const body: ApiBackupRequest = {
    fileName,
    hostPath: apiFolder,
    includeLogs: true,
    ...(passphrase === undefined ? { noPassphrase: true } : { passphrase }),
  };
  const platform = { ...UCP_PLATFORM, where: api.where, stallTimeoutMs: timeouts.silence * 1000 };
  const task = new PlatformTask(platform, `the backup ${fileName}`, context);
  const id = await task.start({
    send: () => api.create(body, signal),
    find: async (lost) => {
      // If both fail, the failure of the request is reported.
      backups = await api.list(signal).catch(lost && unlessCancelled(() => []));
      return backups.find((backup) => backup.fileName === fileName)?.id;
    },
    unconfirmed: (lost) => {
      assertNoBackupRunning(api, backups, lost);
      const message = `${api.where} accepted the request for ${task.what}, but does not list it.`;
      return lost ?? ucpApiErrors.notUcp({ message });
    },
  });
  const done = await task.follow({
    poll: () => api.findBackup(id, signal),
    isOver: (seen) => ['ready', 'failed'].includes(ucpBackupStateOf(seen)),
    status: ({ state, nodeLocation }) => `${state || 'none'} on ${nodeLocation || 'a manager'}`,
    vanished: ucpApiErrors.hostedUnknown,
  });
  if (ucpBackupStateOf(done) === 'failed') {
    throw ucpApiErrors.hostedFailed({
      message: `The backup ${fileName} on ${done.nodeLocation || 'the manager'} failed: ${done.shortError.trim() || 'no reason given'}.`,
    });
  }
  const backup = toHostedBackup(done, checkDownloadable(done, await tryReachEngines(ucp, context)));
  if (passphrase !== undefined) return backup;
  return { ...backup, facts: [...backup.facts, [FACT.note, `${UNENCRYPTED}.`]] };
}

/** Throws if a backup is running: UCP makes one at a time. */
function assertNoBackupRunning(api: UcpApi, backups: readonly ApiBackup[], cause?: unknown): void {
  const running = backups.find((backup) => ucpBackupStateOf(backup) === 'inProgress');
  if (running === undefined) return;
  const since = running.created === undefined ? '' : ` since ${running.created}`;
  throw ucpErrors.busy({
    message: `${api.where} is making the backup ${running.fileName || running.id}${since}, and makes only one at a time.`,
    next: 'Wait until it has finished: the list of backups on the managers shows its status.',
    cause,
  });
}

/**
 * The file never passes through Cluster Backup, so only UCP can encrypt it.
 *
 * @returns undefined if the cluster is not encrypted
 * @throws `ucp.onlyPassphrase`, `ucp.needsPassphrase`
 */
function apiPassphraseFor(
  ucp: Pick<UcpConnections, 'connection'>,
  { encryption }: Pick<BackupRequest, 'encryption'>,
): string | undefined {
  if (encryption?.kind === 'passphrase') return encryption.passphrase;
  if (encryption?.kind !== 'openpgp') return ucpPassphraseFor(ucp, {});
  throw ucpErrors.onlyPassphrase({
    message:
      'The backups of this cluster are encrypted for public keys, but UCP can encrypt a file on its manager only with a passphrase.',
  });
}

/**
 * Returns an unused file name, because UCP overwrites an existing file without warning.
 *
 * @param taken the file names of the existing backups
 */
export function uniqueFileName(
  cluster: string,
  now: Date,
  label: string | undefined,
  taken: readonly string[],
): string {
  const time = now.toISOString().replace(/[-:]|\.\d+/g, '');
  const name = [cluster, time, labelForFileName(label)].filter((part) => part !== '').join('-');
  const used = new Set(taken.map((each) => each.toLowerCase()));
  for (let n = 1; ; n++) {
    const file = `${name}${n === 1 ? '' : `-${n}`}.tar`;
    if (!used.has(file.toLowerCase())) return file;
  }
}

/** Returns the plan lines for a backup over the HTTP API. */
export function hostedBackupLines(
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
  return applicableLines(
    request.on !== undefined &&
      blocker(
        'ucp.anyManager',
        'You can’t choose a manager for backups over the HTTP API: the one that responds writes the backup',
      ),
    encryptionLine(ucp, request, version),
    info(
      'ucp.staysThere',
      'The backup is written to a manager’s disk and stays there',
      'Nothing is stopped: UCP and all workloads continue to run.',
    ),
  );
}

function encryptionLine(
  ucp: Pick<UcpConnections, 'connection'>,
  request: Pick<BackupRequest, 'encryption'>,
  version: UcpVersion,
): PlanLine {
  try {
    const passphrase = apiPassphraseFor(ucp, request);
    if (passphrase === undefined)
      return warning(
        'ucp.unencryptedThere',
        UNENCRYPTED,
        'Configure a passphrase for the cluster.',
      );
    assertPassphraseLength(version, passphrase);
  } catch (error) {
    return blockerOf(error);
  }
  return info(
    'ucp.passphraseSent',
    'UCP gets the passphrase, and encrypts the file with it',
    'During the backup, docker inspect on that manager may show the passphrase.',
  );
}
