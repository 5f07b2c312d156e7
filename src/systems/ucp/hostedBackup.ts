import { posix } from 'node:path';
import { defined } from '../../core/defined';
import { coreErrors, isClusterBackupError } from '../../core/errors';
import type { HostedBackup } from '../../core/model';
import type { RunContext } from '../../core/ports';
import type { NodeEngine, ReachedEngines } from '../shared/docker/cluster/engines';
import { follow } from '../shared/follow';
import { ucpApiErrors, type UcpApi } from './api';
import type { ApiBackup } from './apiWire';

const STATES: Readonly<Record<string, HostedBackup['state']>> = {
  IN_PROGRESS: 'inProgress',
  SUCCESS: 'ready',
  FAILED: 'failed',
};

/** What the product's own word for a state means. */
export function stateOf({ state }: ApiBackup): HostedBackup['state'] {
  return STATES[state] ?? 'unknown';
}

/** A backup as the product's API tells it, in the words of all systems. */
export function hostedBackup(backup: ApiBackup, fetch: true | string): HostedBackup {
  const { fileName, logFileName, backupPath, nodeLocation, shortError, encrypted } = backup;
  const where = [nodeLocation, backupPath].filter((part) => part !== '').join(':');
  return {
    id: backup.id,
    name: fileName === '' ? backup.id : fileName,
    state: stateOf(backup),
    stateText: backup.state === '' ? 'not reported' : backup.state,
    ...defined({ created: backup.created, finished: backup.completed, encrypted }),
    ...(where === '' ? {} : { where }),
    ...(shortError === '' ? {} : { error: shortError }),
    fetch,
    facts: logFileName === '' ? [] : [['Log', logFileName]],
  };
}

/** Newest first; those without a time, which no one started, last. */
export function newestFirst(backups: readonly ApiBackup[]): ApiBackup[] {
  return [...backups].sort((a, b) => (b.created ?? '').localeCompare(a.created ?? ''));
}

/** Where on a manager the file lies; undefined where the product does not say it in a way that can be followed. */
export function placeOf({
  backupPath,
  fileName,
}: ApiBackup): { folder: string; name: string } | undefined {
  const path = backupPath.replace(/(?<=.)\/+$/, '');
  const isPlain = posix.isAbsolute(path) && posix.normalize(path) === path && !path.includes('\0');
  const isName = fileName !== '' && !/[/\0]|^\.\.?$/.test(fileName);
  // What leads elsewhere is not what was asked for.
  if (!isPlain || !isName) return undefined;
  // It may name the file itself.
  const folder = posix.basename(path) === fileName ? posix.dirname(path) : path;
  return { folder, name: fileName };
}

/** The engine of the manager on which a backup lies: told by its host name, its id or its address. */
export function engineOf(
  { nodeLocation }: ApiBackup,
  { all }: ReachedEngines,
): NodeEngine | undefined {
  const wanted = nodeLocation.toLowerCase();
  return all.find(({ node, nodeId, info }) =>
    [node, info.Name, nodeId, info.Swarm?.NodeAddr].some((name) => name?.toLowerCase() === wanted),
  );
}

/** Whether a backup can be copied into the vault now; else why not. */
export function fetchable(backup: ApiBackup, reached: ReachedEngines | string): true | string {
  const state = stateOf(backup);
  if (state === 'inProgress') return 'It is not finished.';
  if (state === 'failed') return 'It failed, so there is no complete file.';
  if (state !== 'ready') return `It has an unknown state: ${backup.state}.`;
  if (placeOf(backup) === undefined) return 'UCP does not report where its file is.';
  if (typeof reached === 'string') return reached;
  if (engineOf(backup, reached) !== undefined) return true;
  const { nodeLocation } = backup;
  const unreached = reached.unreached.find(({ node }) => node === nodeLocation);
  return unreached === undefined
    ? `The engine of ${nodeLocation === '' ? 'the manager that stores it' : nodeLocation} is not in the configuration.`
    : `Could not connect to the engine of ${nodeLocation}: ${unreached.reason}`;
}

/** Milliseconds between two looks: at first, and at most. */
const PAUSES = { first: 250, longest: 10_000 };
/** What may pass while the product works: controllers restart, balancers change over. */
const PASSING =
  /^(http\.(unreachable|timeout|reset|cut|stalled)|ucp\.(apiFailed|apiLimited|notUcp))$/;
/** A backup that was just begun may not be known yet. */
const UNKNOWN_LOOKS = 5;

/**
 * Looks at a backup until it is over, less and less often. Lost connections and failures of the server are waited out.
 *
 * @param silence milliseconds: how long nothing may be heard of it, or nothing may change
 * @returns it, finished or failed
 * @throws `ucp.hostedSilent`, `ucp.hostedUnknown`, `core.cancelled`, which says that the product goes on
 */
export async function followBackup(
  api: UcpApi,
  id: string,
  fileName: string,
  silence: number,
  context: RunContext,
): Promise<ApiBackup> {
  const { signal, log } = context;
  const gone = () =>
    ucpApiErrors.hostedUnknown({
      message: `${api.where} started the backup ${fileName}, but no longer lists it.`,
    });
  let unknown = 0;
  let known: ApiBackup | undefined;
  const last = await follow<ApiBackup | undefined>({
    look: async () => {
      const backup = await api.one(id, signal);
      unknown = backup === undefined ? unknown + 1 : 0;
      if (unknown >= UNKNOWN_LOOKS) throw gone();
      known = backup ?? known;
      return known;
    },
    isOver: (backup) =>
      backup !== undefined && unknown === 0 && ['ready', 'failed'].includes(stateOf(backup)),
    passes: (error) => isClusterBackupError(error) && PASSING.test(error.code),
    pauses: PAUSES,
    silence,
    told: ({ seen, trouble, elapsed }) => {
      if (trouble instanceof Error) {
        log.warn(`The backup ${fileName} could not be checked: ${trouble.message}`);
      }
      context.progress({ phase: phaseOf(fileName, seen, trouble, elapsed) });
    },
    silent: ({ seen, trouble }) => silent(api, fileName, seen, silence, trouble),
    cancelled: (error) => goesOn(fileName, error),
    signal,
  });
  // It was over, so it was seen.
  return last ?? Promise.reject(gone());
}

/** What is said of a backup that nobody follows any more. */
export function goesOn(fileName: string, cause: unknown) {
  return coreErrors.cancelled({
    message: `Cancelled: the backup ${fileName} is no longer being followed. If it has already started, UCP will finish it.`,
    next: 'List the backups on the managers to see its status.',
    cause,
  });
}

function phaseOf(
  fileName: string,
  backup: ApiBackup | undefined,
  trouble: unknown,
  elapsed: number,
): string {
  const seconds = Math.floor(elapsed / 1000);
  const time = seconds < 60 ? `${seconds} s` : `${Math.floor(seconds / 60)} min ${seconds % 60} s`;
  if (trouble !== undefined) return `Waiting for UCP to respond again (${time})`;
  const where = backup?.nodeLocation ? ` on ${backup.nodeLocation}` : '';
  return `UCP is writing ${fileName}${where} (${time})`;
}

function silent(
  api: UcpApi,
  fileName: string,
  backup: ApiBackup | undefined,
  silence: number,
  cause: unknown,
) {
  const seconds = silence / 1000;
  const message =
    cause instanceof Error
      ? `No response about the backup ${fileName} for ${seconds} seconds: ${cause.message}`
      : `${api.where} has reported no progress of the backup ${fileName} for ${seconds} seconds. Last state: ${backup?.state || 'none'}.`;
  return ucpApiErrors.hostedSilent({ message, cause });
}
