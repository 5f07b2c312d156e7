import { pauseFor } from '../shared/retry';
import type { UpsunApi } from './api';
import { upsunErrors } from './errors';
import type { Environment } from './wire';

/** Milliseconds before an environment that does not offer a backup is read again. */
const REREAD_AFTER = 300;

/**
 * The environments that are shown: those that the entry names, or all.
 *
 * @returns `warnings`: about those that are named, but do not exist
 */
export function shownOf(
  all: readonly Environment[],
  named: readonly string[] | undefined,
): { shown: Environment[]; warnings: string[] } {
  if (named === undefined) return { shown: [...all], warnings: [] };
  const byId = new Map(all.map((environment) => [environment.id, environment]));
  const shown = named.flatMap((id) => byId.get(id) ?? []);
  const missing = named.filter((id) => !byId.has(id));
  const warnings = missing.map(
    (id) => `The configuration names the environment "${id}", which does not exist in the project.`,
  );
  return { shown, warnings };
}

/** The one that is backed up when nothing is said: the main one, else production, else the first. */
function defaultOf(shown: readonly Environment[]): Environment | undefined {
  return (
    shown.find(({ is_main: isMain }) => isMain === true) ??
    shown.find(({ type }) => type === 'production') ??
    shown[0]
  );
}

/** @throws `upsun.unknownEnvironment` */
export function environmentOf(
  all: readonly Environment[],
  id: string | undefined,
  named?: readonly string[],
): Environment {
  const found =
    id === undefined ? defaultOf(shownOf(all, named).shown) : all.find((one) => one.id === id);
  if (found !== undefined) return found;
  const ids = all.map((environment) => environment.id).join(', ');
  throw upsunErrors.unknownEnvironment({
    message:
      id === undefined
        ? 'The project has no environment that could be backed up.'
        : `The project has no environment "${id}". It has: ${ids || 'none'}.`,
  });
}

/** `dirty` is the platform's word for an active one on which an activity runs. */
export function isActive({ status }: Environment): boolean {
  return status === 'active' || status === 'dirty';
}

/** Something is being done to it: the platform offers no backup until that is over. */
export function isBusy({ status, is_dirty: isDirty }: Environment): boolean {
  return status === 'dirty' || isDirty === true;
}

/** What the platform offers to do with it now; a link that is missing may not be followed. */
export function offers(environment: Environment, operation: string): boolean {
  return environment._links[`#${operation}`] !== undefined;
}

/** Whether the platform offers no backup of it, although it is active and idle. */
export function lacksOffer(environment: Environment): boolean {
  return isActive(environment) && !isBusy(environment) && !offers(environment, 'backup');
}

/**
 * The environment as it is now, read again once where it offers no backup though nothing is in the way: the vendor's
 * own command line does the same, since what is offered follows a moment later.
 */
export async function readOffering(
  api: UpsunApi,
  id: string,
  signal: AbortSignal,
): Promise<Environment> {
  const first = await api.readEnvironment(id, signal);
  if (!lacksOffer(first)) return first;
  await pauseFor(REREAD_AFTER, signal);
  return api.readEnvironment(id, signal);
}

/** In a few words: "production, active". */
export function described({ type, status, title, id, name }: Environment): string {
  const called = title ?? name ?? id;
  const words = [
    ...(called.toLowerCase() === id.toLowerCase() ? [] : [called]),
    type ?? 'of unknown type',
    status ?? '',
  ];
  return words.filter((word) => word !== '').join(', ');
}
