import type { MachineIdentity } from './machineIdentity';

export const fullNameOf = ({ name, id }: MachineIdentity): string => `${name}/${id}`;

const hostOf = ({ name }: MachineIdentity) => name.split('@').at(-1);

/** @param text `HOST`, `USER@HOST` or the full name */
export function isMachineNamed(machine: MachineIdentity, text: string): boolean {
  return [hostOf(machine), machine.name, fullNameOf(machine)].includes(text);
}

/** Adds the ID only if another machine has the same name. */
export function nameAmong(machine: MachineIdentity, all: readonly MachineIdentity[]): string {
  const hasNamesake = all.some(({ name, id }) => name === machine.name && id !== machine.id);
  return hasNamesake ? fullNameOf(machine) : machine.name;
}

/** False if either is not known. */
export function areOtherMachines(a?: MachineIdentity, b?: MachineIdentity): boolean {
  return a !== undefined && b !== undefined && fullNameOf(a) !== fullNameOf(b);
}

/** The same without the user, for backups of one backup folder: some may have been made with sudo. */
export function areOtherHosts(a?: MachineIdentity, b?: MachineIdentity): boolean {
  return a !== undefined && b !== undefined && (a.id !== b.id || hostOf(a) !== hostOf(b));
}

/** Whether two identities are of one machine that got another host name or another machine ID, but not both. */
export function isRenamedMachine(a?: MachineIdentity, b?: MachineIdentity): boolean {
  if (a?.hardware === undefined || a.hardware !== b?.hardware) return false;
  return (a.id === b.id) !== (hostOf(a) === hostOf(b));
}
