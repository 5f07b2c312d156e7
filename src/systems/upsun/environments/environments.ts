import { sleepUnlessCancelled } from '../../../core/util/retry';
import type { UpsunApi } from '../api/upsunApi';
import { upsunErrors } from '../errors';
import type { Environment } from '../api/apiSchemas';

/** The delay before an environment that does not offer a backup is read again. */
const REREAD_DELAY_MS = 300;

/**
 * Selects the environments to show: the configured ones, or all.
 *
 * @returns `warnings`: about configured environments that do not exist
 */
export function selectEnvironments(
  all: readonly Environment[],
  configuredIds: readonly string[] | undefined,
): { shown: Environment[]; warnings: string[] } {
  if (configuredIds === undefined) return { shown: [...all], warnings: [] };
  const byId = new Map(all.map((environment) => [environment.id, environment]));
  const shown = configuredIds.flatMap((id) => byId.get(id) ?? []);
  const missing = configuredIds.filter((id) => !byId.has(id));
  const warnings = missing.map(
    (id) => `The configuration names the environment "${id}", which does not exist in the project.`,
  );
  return { shown, warnings };
}

/** Returns the environment that is backed up by default: the main one, else production, else the first. */
export function defaultEnvironment(shown: readonly Environment[]): Environment | undefined {
  return (
    shown.find(({ is_main: isMain }) => isMain === true) ??
    shown.find(({ type }) => type === 'production') ??
    shown[0]
  );
}

/** @throws `upsun.unknownEnvironment` */
export function resolveEnvironment(
  all: readonly Environment[],
  id: string | undefined,
  configuredIds?: readonly string[],
): Environment {
  const found =
    id === undefined
      ? defaultEnvironment(selectEnvironments(all, configuredIds).shown)
      : all.find((one) => one.id === id);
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
export function offersOperation(environment: Environment, operation: string): boolean {
  return environment._links[`#${operation}`] !== undefined;
}

/** Whether the platform offers no backup, although the environment is active and idle. */
export function lacksBackupLink(environment: Environment): boolean {
  return isActive(environment) && !isBusy(environment) && !offersOperation(environment, 'backup');
}

/**
 * Reads an environment, and reads it once more if it is active and idle but offers no backup. The links appear a moment
 * later; the vendor's command line does the same.
 */
export async function readEnvironmentWithLinks(
  api: UpsunApi,
  id: string,
  signal: AbortSignal,
): Promise<Environment> {
  const first = await api.readEnvironment(id, signal);
  if (!lacksBackupLink(first)) return first;
  await sleepUnlessCancelled(REREAD_DELAY_MS, signal);
  return api.readEnvironment(id, signal);
}

/** Returns a short description: "production, active". */
export function describeEnvironment({ type, status, title, id, name }: Environment): string {
  const displayName = title ?? name ?? id;
  const parts = [
    ...(displayName.toLowerCase() === id.toLowerCase() ? [] : [displayName]),
    type ?? 'of unknown type',
    status ?? '',
  ];
  return parts.filter((word) => word !== '').join(', ');
}
