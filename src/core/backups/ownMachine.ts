import type { MachineIdentity } from '../model/machineIdentity';
import { areOtherHosts, isRenamedMachine } from '../model/machineNames';
import type { Manifest } from '../model/model';

type Made = Pick<Manifest, 'machine' | 'created'>;

/**
 * Returns the identities that a machine had before it was renamed or got a new machine ID. One that has made a backup
 * since then is another machine, whatever its hardware seems to be.
 *
 * @param manifests of the backup folder and of the location
 */
export function formerIdentities(
  machine: MachineIdentity | undefined,
  manifests: readonly Made[],
): MachineIdentity[] {
  if (machine?.hardware === undefined) return [];
  const timesOf = (identity: MachineIdentity) =>
    manifests
      .filter((made) => made.machine && !areOtherHosts(made.machine, identity))
      .map(({ created }) => Date.parse(created));
  const began = timesOf(machine).reduce((first, time) => Math.min(first, time), Infinity);
  const candidates = new Map(
    manifests.flatMap(({ machine: maker }) =>
      maker?.hardware === machine.hardware ? [[JSON.stringify(maker), maker] as const] : [],
    ),
  );
  const known = new Set([machine]);
  // The loop also visits what it adds, because the name and the ID can change one after the other.
  for (const later of known)
    for (const maker of candidates.values()) {
      if (maker && isRenamedMachine(maker, later) && timesOf(maker).every((time) => time < began))
        known.add(maker);
    }
  return [...known].slice(1);
}
