import { isActiveChange } from '../../../core/model/restoreChoices';
import type { Definition } from '../archive/layout';
import { staysRunning } from './keysInMemory';
import type { Planning } from './model';
import { isDeletedService, isNeededByRestore, isReplacedStack } from './replacedStacks';
import { isFinished } from '../objects/serviceMode';

/**
 * Lists the services that may reach data over the network, and must not meet the restored data as they are now: those
 * of its stack that the restore changes, or all if it replaces the stack.
 *
 * @param users the names of the services that mount the data
 */
export function stackClients(
  data: Definition,
  users: readonly string[],
  planning: Planning,
): string[] {
  const { source, target } = planning;
  const owners = users.flatMap((name) => planning.findLive('service', name) ?? []);
  // An application need not be a stack, so services without one count as one more.
  const stacks = new Set(owners.map(({ stack }) => stack));
  if (data.stack !== undefined) stacks.add(data.stack);
  const isClient = (service: Definition) => {
    if (isDeletedService(service, planning)) return true;
    if (isNeededByRestore(service, planning)) return false;
    if ([data, ...owners].every((owner) => staysRunning(service, owner, source.manifest)))
      return false;
    const change = planning.changeOf(service.id);
    if (change?.action === 'update' && isActiveChange(change)) return true;
    // A stop would delete its unnamed volumes, and it already is as in the backup.
    return isReplacedStack(service.stack, planning) && !target.unnamedVolumes?.has(service.name);
  };
  return target.definitions
    .filter(({ kind, stack }) => kind === 'service' && stacks.has(stack))
    .filter((service) => !isFinished(service) && isClient(service))
    .map(({ name }) => name);
}
