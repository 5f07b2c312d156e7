import { writerOf } from '../../backups/lines';
import { areOtherMachines, isRenamedMachine, nameAmong } from '../../model/machineNames';
import type { PlannedChange, RestorePlanItem } from '../../model/plan';
import { warning } from '../../model/planLines';
import type { ClusterDependencies } from '../../ports';
import type { StoredSource } from '../storedSource';

/**
 * Warns if the backup of another machine's cluster with the same name would replace data.
 *
 * @param changes undefined if the whole cluster is replaced
 */
export async function otherMachineLines(
  { backupFolder, name }: ClusterDependencies,
  source: StoredSource,
  changes: readonly PlannedChange[] | undefined,
): Promise<RestorePlanItem[]> {
  const {
    id = '',
    cluster,
    machine,
    vault = '',
  } = source.backup?.manifest ?? source.manifest ?? {};
  const meetsData = changes?.some(({ action }) =>
    ['update', 'delete', 'conflict'].includes(action),
  );
  if (cluster !== name || machine === undefined || meetsData === false) return [];
  const own = await backupFolder.records.lineage.read(name);
  if (!areOtherMachines(machine, own.machine)) return [];
  if (own.folderIds.includes(vault) && isRenamedMachine(machine, own.machine)) return [];
  if (own.continues.includes(writerOf({ vault, machine }) ?? '')) {
    // The user has chosen that machine, but may be recovering it on one that is in use.
    const takeover = await backupFolder.records.takeover.read(name);
    if (!meetsData || !takeover?.awaitsRestore) return [];
  }
  if (await backupFolder.get(id).catch(() => undefined)) return [];
  const title = `This is a backup of another machine, ${nameAmong(machine, [own.machine])}`;
  const detail = `Its data would replace the data of "${name}" on ${nameAmong(own.machine, [machine])}. Continue only if this machine replaces that one.`;
  return [warning('core.otherMachine', title, detail)];
}
