import { isCancellation, messageOf, reworded } from '../../core/errors';
import type { ErrorOccurrence } from '../../core/errors';
import type { HostedRestore } from '../../core/model';
import type { HostedBackups, RunContext } from '../../core/ports';
import type { DcosApi } from './api';
import type { DcosConnections } from './connections';
import { dcosErrors } from './errors';
import {
  allWordsOf,
  atWork,
  causeOf,
  hostedBackup,
  labelOf,
  newestFirst,
  restoresOf,
  stateOf,
  wordsOf,
} from './hostedBackup';
import { ListedBefore } from './listedBefore';
import { chosen, doing, planHostedRemove, planHostedRestore } from './plans';
import type { WireBackup } from './wire';

/** The backups that the service of DC/OS Enterprise creates and stores on the disk of a master. */
export function hostedBackups(dcos: DcosConnections): HostedBackups {
  const { connection, cluster, state } = dcos;
  const before = new ListedBefore(state, cluster.name, new URL(connection.address).origin);
  return {
    async list(context) {
      const list = await (await dcos.api()).list(context.signal);
      return {
        backups: newestFirst(list).map(hostedBackup),
        warnings: await before.warnings(list, context),
      };
    },

    create: async ({ label }, context) => create(await dcos.api(), label, context),

    planRestore: async (request, context) => planHostedRestore(await dcos.api(), request, context),

    restore: async ({ ref }, context) => restore(await dcos.api(), ref.id, context),

    planRemove: async ({ id }, context) => planHostedRemove(await dcos.api(), id, context),

    async remove({ id }, context) {
      await remove(await dcos.api(), id, context);
      await before.forget(id);
    },
  };
}

/**
 * @param requestedLabel the service needs a label; the default is made from the time
 * @throws `dcos.busy`, `dcos.backupFailed` with the service's own reason, `dcos.silent`, `dcos.vanished`
 */
async function create(api: DcosApi, given: string | undefined, context: RunContext) {
  const { signal, clock } = context;
  context.progress({ phase: 'Listing the backups of DC/OS' });
  const known = new Set((await listIfIdle(api, signal)).map(({ id }) => id));
  const time = clock.now().toISOString();
  const label = given || `cb-${time.replace(/[-:]|\.\d+/g, '')}`;
  const task = api.task(`the backup ${label}`, context);
  const isNew = ({ id }: WireBackup) => labelOf(id) === label && !known.has(id);
  const noId = `${api.where} accepted the request for ${task.what}, but did not return its ID.`;
  const { id } = await task.start({
    send: () => api.create(label, signal),
    find: async () => newestFirst(await api.list(signal, label)).find(isNew),
    unconfirmed: (lost) =>
      reworded(lost ?? dcosErrors.notDcos({ message: noId }), ({ message, next }) => ({
        message: `${message} No backup with the label ${label} was found, so it probably did not start.`,
        next: `List the backups again before you make another one. ${next}`,
      })),
  });
  const done = await task.follow({
    ...watching(api, id, signal),
    isOver: ({ status }) => ['ready', 'failed'].includes(stateOf(status)),
  });
  if ([done, ...done.components].some(({ status }) => stateOf(status) === 'failed')) {
    const message = `${api.where} reports that the backup ${id} failed: ${reasonOf(done)}.`;
    throw dcosErrors.backupFailed({ message });
  }
  return hostedBackup(done);
}

/**
 * @throws `dcos.notRestorable`, `dcos.busy`, `dcos.restoreFailed` with the service's own reason,
 *   `dcos.restoreUnconfirmed`, `dcos.silent`, `dcos.vanished`
 */
async function restore(api: DcosApi, id: string, context: RunContext) {
  const { signal } = context;
  const backup = watching(api, id, signal);
  // A safety backup may have restarted Marathon just now: wait until DC/OS responds.
  const waiting = api.task(`the backup ${id}`, context);
  const before = await waiting.follow({ ...backup, isOver: () => true });
  const can = hostedBackup(before).restore;
  if (can !== true) {
    const message = `${id} can't be restored from: ${String(can)} Nothing was started.`;
    throw dcosErrors.notRestorable({ message });
  }
  await listIfIdle(api, signal);
  const task = api.task(`the restore of ${id}`, context);
  const watch = new RestoreWatch(before);
  await task.start({
    send: async () => {
      const answer = await api.restore(id, signal);
      if (answer !== undefined) watch.answered(answer, id);
      return true;
    },
    find: async () => {
      const seen = await backup.look();
      if (seen !== undefined) watch.look(seen);
      return watch.begun || undefined;
    },
    unconfirmed: (cause) => {
      const message = `It is not known whether ${task.what} has started: ${messageOf(cause)} ${api.where} shows no sign of it.`;
      return dcosErrors.restoreUnconfirmed({ message, cause });
    },
  });
  const done = await task.follow({
    ...backup,
    isOver: (seen) => watch.look(seen) !== undefined,
    silent: (silence) => {
      const message = `${silence.message} It accepted the request, but has not reported it.`;
      return watch.begun ? dcosErrors.silent(silence) : dcosErrors.restoreUnconfirmed({ message });
    },
  });
  if (watch.look(done) !== 'failed') return hostedBackup(done);
  throw dcosErrors.restoreFailed({
    message: `${api.where} reports that ${task.what} failed: ${watch.restoreIn(done)?.error ?? reasonOf(done)}.`,
  });
}

/** @throws `dcos.unknownBackup`, `dcos.removeUnconfirmed` */
async function remove(api: DcosApi, id: string, context: RunContext): Promise<void> {
  const { signal } = context;
  chosen(api, await api.list(signal, id), id);
  const task = api.task(`the deletion of ${id}`, context);
  try {
    const isGone = await task.start({
      send: () => api.remove(id, signal).then(() => false),
      find: async () => ((await api.one(id, signal)) === undefined ? true : undefined),
      unconfirmed: (lost) => lost,
    });
    if (isGone) return;
    await task.follow({
      look: async () => ({ status: (await api.one(id, signal))?.status }),
      isOver: ({ status }) => status === undefined,
      status: ({ status }) => (status === undefined ? 'deleted' : 'it is still listed'),
    });
  } catch (cause) {
    if (isCancellation(cause) || !task.mayRun) throw cause;
    const message = `${api.where} was asked to delete ${id}, but it is not known whether it did: ${messageOf(cause)}`;
    throw dcosErrors.removeUnconfirmed({ message, cause });
  }
}

function watching(api: DcosApi, id: string, signal: AbortSignal) {
  const next = `Each backup is stored on one master, and behind a load balancer another one may respond. Set \`address\` to a single master and look for ${id} in the list of backups.`;
  return {
    look: () => api.one(id, signal),
    status: allWordsOf,
    vanished: ({ message }: ErrorOccurrence) => dcosErrors.vanished({ message, next }),
  };
}

/** Lists the backups, and throws `dcos.busy` if one is being made or restored: the service does one thing at a time. */
async function listIfIdle(api: DcosApi, signal: AbortSignal): Promise<WireBackup[]> {
  const list = await api.list(signal);
  const busy = atWork(list);
  if (busy === undefined) return list;
  const message = `${api.where} is ${doing(busy)} ${busy.id}, and can do only one thing at a time.`;
  throw dcosErrors.busy({ message });
}

function reasonOf(backup: WireBackup): string {
  return causeOf(backup) ?? `${wordsOf(backup)}, without a reason`;
}

/**
 * Derives the result of a restore from polls of its backup: from the newest entry of `restores` if a new one appears,
 * otherwise from the backup's status. The backup may stay STATUS_READY all the time.
 */
export class RestoreWatch {
  readonly #before: string;
  /** The ID of the restore, if the service returns one. */
  #id: string | undefined;
  #ownBegun = false;
  #newBegun = false;

  constructor(before: WireBackup) {
    this.#before = JSON.stringify(restoresOf(before)[0]);
  }

  /** Whether there is any sign that the restore has started. */
  get begun(): boolean {
    return this.#ownBegun || this.#newBegun;
  }

  /** Records the response to the request: the backup, or the restore itself. */
  answered(answer: WireBackup, backupId: string): void {
    if (answer.id === backupId) {
      this.look(answer);
    } else {
      this.#id = answer.id;
      this.#newBegun = true;
    }
  }

  /** Finds this restore among those of the backup. Without an ID, returns the newest one. */
  restoreIn(backup: WireBackup): HostedRestore | undefined {
    const { restores } = backup;
    const own = restores.filter(({ id }) => id !== '' && id === this.#id);
    return restoresOf({ ...backup, restores: own.length > 0 ? own : restores })[0];
  }

  /** Records a poll, and returns the result, or undefined if there is none yet. */
  look(backup: WireBackup): 'ready' | 'failed' | undefined {
    const newest = this.restoreIn(backup);
    const own = stateOf(backup.status);
    // The backup was ready before, so another status belongs to this restore.
    if (own !== 'ready' && own !== 'unknown') this.#ownBegun = true;
    if (newest !== undefined && JSON.stringify(newest) !== this.#before) this.#newBegun = true;
    if (own === 'failed') return 'failed';
    if (own === 'restoring' || own === 'inProgress') return undefined;
    const state = this.#newBegun ? newest?.state : this.#ownBegun ? own : undefined;
    return state === 'ready' || state === 'failed' ? state : undefined;
  }
}
