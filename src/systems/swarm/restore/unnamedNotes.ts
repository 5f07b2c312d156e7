import type { PlannedChange } from '../../../core/plan';
import { isActive } from '../../../core/restoreChoices';
import type { Definition } from '../archive/layout';
import { isUnnamed, type MountedBy } from '../unnamedVolumes';
import { CODES, type Source } from './model';
import { hasNewName, isMounted } from './unnamed';

/** Who mounts a restored volume that had no name. */
export function mountText(
  { service, path }: MountedBy,
  isRestored: boolean,
  name = service,
): string {
  return isRestored
    ? `The service ${name} mounts it at ${path}.`
    : `No service mounts it yet: ${service} used it at ${path}.`;
}

export const NOBODY =
  'It has no name, and the backup does not show which service used it: no service will mount it.';

/** Adds to the change of an unnamed volume what its service does with it. To be called when all changes are known. */
export function withUnnamedNote(
  change: PlannedChange,
  definition: Definition,
  source: Source,
  changes: readonly PlannedChange[],
): PlannedChange {
  const { id, action, chosen } = change;
  if (change.kind !== 'volume' || !chosen) return change;
  const user = source.manifest.volumes.find((one) => one.id === id)?.mountedBy;
  const add = (text: string) => ({
    ...change,
    reason: [change.reason, text].filter((part) => part !== undefined).join(' '),
  });
  if (user === undefined) {
    const isLost = isUnnamed(definition.name) && !isMounted(source.definitions, definition.name);
    return isActive(change) && isLost ? add(NOBODY) : change;
  }
  const service = changes.find((one) => one.id === `service/${user.service}`);
  if (hasNewName(definition)) {
    if (action === 'cannot' || action === 'conflict') return change;
    const isRestored =
      service?.chosen === true && (isActive(service) || service.action === 'leave');
    return add(mountText(user, isRestored, service?.target));
  }
  const isStopped = changes.some((one) => isActive(one) && one.stops?.includes(user.service));
  if (action !== 'leave' || !isStopped) return change;
  return {
    ...change,
    action: 'cannot',
    code: CODES.dependencyMissing,
    reason: `It has no name, so it is deleted when the service ${user.service} stops. Restore the service as well, with "replace".`,
  };
}
