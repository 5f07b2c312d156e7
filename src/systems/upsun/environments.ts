import { pauseFor } from '../shared/retry';
import type { UpsunApi } from './api';
import { upsunErrors } from './errors';
import type { Environment } from './wire';

/** The delay before an environment that does not offer a backup is read again. */
const REREAD_AFTER = 300;

/**
 * Selects the environments to show: the configured ones, or all.
 *
 * @returns `warnings`: about configured environments that do not exist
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

/** Returns the environment that is backed up by default: the main one, else production, else the first. */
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

/** The platform reports `dirty` for an active environment with a running activity. */
export function isActive({ status }: Environment): boolean {
  return status === 'active' || status === 'dirty';
}

/** Whether an activity is running. The platform offers no backup until it ends. */
export function isBusy({ status, is_dirty: isDirty }: Environment): boolean {
  return status === 'dirty' || isDirty === true;
}

/** Whether the platform offers an operation now. An operation without a link is not allowed. */
export function offers(environment: Environment, operation: string): boolean {
  return environment._links[`#${operation}`] !== undefined;
}

/** Whether the platform offers no backup, although the environment is active and idle. */
export function lacksOffer(environment: Environment): boolean {
  return isActive(environment) && !isBusy(environment) && !offers(environment, 'backup');
}

/**
 * Reads an environment, and reads it once more if it is active and idle but offers no backup. The links appear a moment
 * later; the vendor's command line does the same.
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

/** Returns a short description: "production, active". */
export function described({ type, status, title, id, name }: Environment): string {
  const called = title ?? name ?? id;
  const words = [
    ...(called.toLowerCase() === id.toLowerCase() ? [] : [called]),
    type ?? 'of unknown type',
    status ?? '',
  ];
  return words.filter((word) => word !== '').join(', ');
}
