import { type ErrorOccurrence, isCancellation, messageOf, rewordError } from '../../../core/errors';
import type {
  HostedBackup,
  HostedListing,
  HostedRef,
  HostedRestore,
} from '../../../core/model/model';
import type {
  BackupRequest,
  HostedRestoreRequest,
  PlatformRestore,
  RunContext,
} from '../../../core/ports';
import type { DcosApi } from '../api/dcosApi';
import type { DcosConnections } from '../api/connections';
import { dcosErrors } from '../errors';
import {
  statusTextWithRestore,
  findBusyBackup,
  failureReasonOf,
  toHostedBackup,
  labelOf,
  newestFirst,
  restoresOf,
  dcosBackupStateOf,
  backupStatusText,
} from './backupState';
import { SeenBackups } from './seenBackups';
import { requireBackup, busyText } from './plans';
import type { ApiBackup } from '../api/apiSchemas';

/** Lists the backups that the service of DC/OS Enterprise stores on the disk of a master. */
export async function listDcosBackups(
  dcos: DcosConnections,
  context: RunContext,
): Promise<HostedListing> {
  const list = await (await dcos.api()).list(context.signal);
  return {
    backups: newestFirst(list).map(toHostedBackup),
    warnings: await seenBackupsOf(dcos).warnings(list, context),
  };
}

function seenBackupsOf({ connection, cluster, state }: DcosConnections): SeenBackups {
  return new SeenBackups(state, cluster.name, new URL(connection.address).origin);
}

/**
 * The service needs a label. The default is made from the time.
 *
 * @throws `dcos.busy`, `dcos.backupFailed` with the service's own reason, `dcos.silent`, `dcos.vanished`
 */
export async function createDcosBackup(
  dcos: DcosConnections,
  { label: requestedLabel }: BackupRequest,
  context: RunContext,
): Promise<HostedBackup> {
  const api = await dcos.api();
  const { signal, clock } = context;
  context.progress({ phase: 'Listing the backups of DC/OS' });
  const existingIds = new Set((await listIfIdle(api, signal)).map(({ id }) => id));
  const time = clock.now().toISOString();
  const label = requestedLabel || `cb-${time.replace(/[-:]|\.\d+/g, '')}`;
  const task = api.task(`the backup ${label}`, context);
  const isNew = ({ id }: ApiBackup) => labelOf(id) === label && !existingIds.has(id);
  const noId = `${api.where} accepted the request for ${task.what}, but did not return its ID.`;
  const { id } = await task.start({
    send: () => api.create(label, signal),
    find: async () => newestFirst(await api.list(signal, label)).find(isNew),
    unconfirmed: (lost) =>
      rewordError(lost ?? dcosErrors.notDcos({ message: noId }), ({ message, next }) => ({
        message: `${message} No backup with the label ${label} was found, so it probably did not start.`,
        next: `List the backups again before you make another one. ${next}`,
      })),
  });
  const done = await task.follow({
    ...pollOptions(api, id, signal, 'backing up'),
    isOver: ({ status }) => ['ready', 'failed'].includes(dcosBackupStateOf(status)),
  });
  if ([done, ...done.components].some(({ status }) => dcosBackupStateOf(status) === 'failed')) {
    const message = `${api.where} reports that the backup ${id} failed: ${failureText(done)}.`;
    throw dcosErrors.backupFailed({ message });
  }
  return toHostedBackup(done);
}

/**
 * @throws `dcos.notRestorable`, `dcos.busy`, `dcos.restoreFailed` with the service's own reason,
 *   `dcos.restoreUnconfirmed`, `dcos.silent`, `dcos.vanished`
 */
export async function restoreDcosBackup(
  dcos: DcosConnections,
  { ref: { id } }: HostedRestoreRequest,
  context: RunContext,
): Promise<HostedBackup> {
  const api = await dcos.api();
  const { signal } = context;
  const backup = pollOptions(api, id, signal, 'restoring');
  // A safety backup may have restarted Marathon just now: wait until DC/OS responds.
  const waiting = api.task(`the backup ${id}`, context);
  const before = await waiting.follow({ ...backup, isOver: () => true });
  const restorable = toHostedBackup(before).restore;
  if (restorable !== true) {
    const message = `${id} can't be restored from: ${String(restorable)} Nothing was started.`;
    throw dcosErrors.notRestorable({ message });
  }
  await listIfIdle(api, signal);
  const task = api.task(`the restore of ${id}`, context);
  const watch = new RestoreWatch(before);
  await task.start({
    send: async () => {
      const answer = await api.restore(id, signal);
      if (answer !== undefined) watch.recordResponse(answer, id);
      return true;
    },
    find: async () => {
      const seen = await backup.poll();
      if (seen !== undefined) watch.poll(seen);
      return watch.hasStarted || undefined;
    },
    unconfirmed: (cause) => {
      const message = `It is not known whether ${task.what} has started: ${messageOf(cause)} ${api.where} shows no sign of it.`;
      return dcosErrors.restoreUnconfirmed({ message, cause });
    },
  });
  const done = await task.follow({
    ...backup,
    isOver: (seen) => watch.poll(seen) !== undefined,
    silent: (silence) => {
      const message = `${silence.message} It accepted the request, but has not reported it.`;
      return watch.hasStarted
        ? dcosErrors.silent(silence)
        : dcosErrors.restoreUnconfirmed({ message });
    },
  });
  if (watch.poll(done) !== 'failed') return toHostedBackup(done);
  throw dcosErrors.restoreFailed({
    message: `${api.where} reports that ${task.what} failed: ${watch.findRestore(done)?.error ?? failureText(done)}.`,
  });
}

/** @throws `dcos.unknownBackup`, `dcos.removeUnconfirmed` */
export async function deleteDcosBackup(
  dcos: DcosConnections,
  { id }: HostedRef,
  context: RunContext,
): Promise<void> {
  await deleteAndWait(await dcos.api(), id, context);
  await seenBackupsOf(dcos).forget(id);
}

async function deleteAndWait(api: DcosApi, id: string, context: RunContext): Promise<void> {
  const { signal } = context;
  requireBackup(api, await api.list(signal, id), id);
  const task = api.task(`the deletion of ${id}`, context);
  try {
    const isGone = await task.start({
      send: () => api.remove(id, signal).then(() => false),
      find: async () => ((await api.findBackup(id, signal)) === undefined ? true : undefined),
      unconfirmed: (lost) => lost,
    });
    if (isGone) return;
    await task.follow({
      poll: async () => ({ status: (await api.findBackup(id, signal))?.status }),
      isOver: ({ status }) => status === undefined,
      status: ({ status }) => (status === undefined ? 'deleted' : 'it is still listed'),
    });
  } catch (cause) {
    if (isCancellation(cause) || !task.mayRun) throw cause;
    const message = `${api.where} was asked to delete ${id}, but it is not known whether it did: ${messageOf(cause)}`;
    throw dcosErrors.removeUnconfirmed({ message, cause });
  }
}

function pollOptions(api: DcosApi, id: string, signal: AbortSignal, verb: string) {
  const next = `Each backup is stored on one master, and behind a load balancer another one may respond. Set \`address\` to a single master and look for ${id} in the list of backups.`;
  return {
    poll: () => api.findBackup(id, signal),
    status: statusTextWithRestore,
    progress: (_: ApiBackup, elapsed: string) => ({ phase: `DC/OS is ${verb} (${elapsed})` }),
    vanished: ({ message }: ErrorOccurrence) => dcosErrors.vanished({ message, next }),
  };
}

/** Lists the backups, and throws `dcos.busy` if one is being made or restored: the service does one thing at a time. */
async function listIfIdle(api: DcosApi, signal: AbortSignal): Promise<ApiBackup[]> {
  const list = await api.list(signal);
  const busy = findBusyBackup(list);
  if (busy === undefined) return list;
  const message = `${api.where} is ${busyText(busy)} ${busy.id}, and can do only one thing at a time.`;
  throw dcosErrors.busy({ message });
}

function failureText(backup: ApiBackup): string {
  return failureReasonOf(backup) ?? `${backupStatusText(backup)}, without a reason`;
}

export async function listDcosRestores(
  dcos: DcosConnections,
  { id }: HostedRef,
  context: RunContext,
): Promise<PlatformRestore[]> {
  const { backups } = await listDcosBackups(dcos, context);
  const { restores = [] } = backups.find((backup) => backup.id === id) ?? {};
  return restores.map(({ at, state }, index) => {
    const ended = state === 'ready' ? 'done' : 'failed';
    const isRunning = state === 'restoring' || state === 'inProgress';
    return { id: at ?? String(restores.length - index), state: isRunning ? 'running' : ended };
  });
}

/**
 * Derives the result of a restore from polls of its backup: from the newest entry of `restores` if a new one appears,
 * otherwise from the backup's status. The backup may stay STATUS_READY all the time.
 */
export class RestoreWatch {
  readonly #before: string;
  /** The ID of the restore, if the service returns one. */
  #id: string | undefined;
  #hasStatusChanged = false;
  #hasNewRestore = false;

  constructor(before: ApiBackup) {
    this.#before = JSON.stringify(restoresOf(before)[0]);
  }

  /** Whether there is any sign that the restore has started. */
  get hasStarted(): boolean {
    return this.#hasStatusChanged || this.#hasNewRestore;
  }

  /** Records the response to the request: the backup, or the restore itself. */
  recordResponse(answer: ApiBackup, backupId: string): void {
    if (answer.id === backupId) {
      this.poll(answer);
    } else {
      this.#id = answer.id;
      this.#hasNewRestore = true;
    }
  }

  /** Finds this restore among those of the backup. Without an ID, returns the newest one. */
  findRestore(backup: ApiBackup): HostedRestore | undefined {
    const { restores } = backup;
    const own = restores.filter(({ id }) => id !== '' && id === this.#id);
    return restoresOf({ ...backup, restores: own.length > 0 ? own : restores })[0];
  }

  /** Records a poll, and returns the result, or undefined if there is none yet. */
  poll(backup: ApiBackup): 'ready' | 'failed' | undefined {
    const newest = this.findRestore(backup);
    const own = dcosBackupStateOf(backup.status);
    // The backup was ready before, so another status belongs to this restore.
    if (own !== 'ready' && own !== 'unknown') this.#hasStatusChanged = true;
    if (newest !== undefined && JSON.stringify(newest) !== this.#before) this.#hasNewRestore = true;
    if (own === 'failed') return 'failed';
    if (own === 'restoring' || own === 'inProgress') return undefined;
    const state = this.#hasNewRestore ? newest?.state : this.#hasStatusChanged ? own : undefined;
    return state === 'ready' || state === 'failed' ? state : undefined;
  }
}
