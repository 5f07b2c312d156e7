import { machineText } from '../../core/backups/lines';
import { locationText } from '../../core/copies/copyAddress';
import { coreErrors } from '../../core/errors';
import { fullNameOf, isMachineNamed } from '../../core/model/machineNames';
import type { ClusterAtLocation, FoundClusters } from '../../runtime/newMachine/findClusters';
import { counted, listText } from '../../text/figures';
import { utcTimeText } from '../../text/terminal';
import type { Dialog } from '../dialog';

/** Leaves out the clusters of other machines than the named one. @throws `core.unknownBackup` */
export function clustersOfMachine(
  found: FoundClusters,
  name: string | undefined,
  dialog: Dialog,
): FoundClusters {
  if (name === undefined) return found;
  const clusters = found.clusters.flatMap((cluster) => {
    const lines = cluster.byMachine ?? [cluster];
    const named = lines.filter(({ machines }) =>
      machines.some((machine) => isMachineNamed(machine, name)),
    );
    if (named.length > 1) return { ...cluster, byMachine: named };
    // The backups of earlier versions may be of any machine.
    const chosen = named[0] ?? lines.find(({ machines }) => machines.length === 0);
    if (chosen === undefined) dialog.note(`"${cluster.name}" has only backups of other machines.`);
    return chosen ?? [];
  });
  if (clusters.length > 0) return { ...found, clusters };
  const known = new Set(found.clusters.flatMap(({ machines }) => machines.map(fullNameOf)));
  throw coreErrors.unknownBackup({
    message: `There is no backup of the machine ${name} at ${locationText(found.at)}.`,
    next: `It has backups of ${listText([...known])}. To choose from those, recover from the location without naming a machine.`,
  });
}

/** Asks whose cluster to recover, if several machines have one with its name. A script gets the backups of all. */
export async function chooseLostMachine(
  dialog: Dialog,
  cluster: ClusterAtLocation,
): Promise<ClusterAtLocation> {
  const { name, byMachine } = cluster;
  if (byMachine === undefined) return cluster;
  const choices = byMachine.map((line) => ({
    icon: 'server',
    label: machineText(line.machines, cluster.machines),
    description: `${counted(line.backups.length, 'backup')}, newest: ${utcTimeText(line.backups[0]?.created ?? 0)}`,
    line,
  }));
  if (!dialog.canAsk) {
    const names = listText(choices.map(({ label }) => label));
    dialog.note(
      `"${name}" has backups of ${names}. To select a machine, add --machine NAME.`,
      'warning',
    );
    return cluster;
  }
  // The lost machine is most likely the one whose backups have stopped, unless it was only renamed.
  const endOf = (line: ClusterAtLocation) => line.backups[0]?.created ?? 0;
  const folderOf = (line: ClusterAtLocation) => line.sample.backup.manifest.vault;
  const rankOf = (line: ClusterAtLocation) =>
    Math.max(...byMachine.filter((other) => folderOf(other) === folderOf(line)).map(endOf));
  choices.sort((a, b) => rankOf(a.line) - rankOf(b.line) || endOf(b.line) - endOf(a.line));
  const prompt = `Select the machine whose "${name}" you want to recover`;
  return (await dialog.pick({ id: 'lostMachine', prompt, choices, hasNoDefault: true })).line;
}
