import { Argument, type Command, Option } from 'commander';

/** An argument that takes a backup. It comes before a command's other arguments. */
export class BackupArgument extends Argument {}

/** The options with which a command works on many backups instead of one. */
const MANY_BACKUPS: Readonly<Record<string, string[]>> = {
  verify: ['due', 'copies'],
  find: ['all'],
  ls: ['live'],
};

/** The commands that were called with `--at`, and the names of the arguments that they require. */
export const requiredArguments = new WeakMap<Command, string[]>();

/** Returns how many backups a command takes. */
export function backupArgumentCount(command: Command): number {
  const found = command.registeredArguments.filter(
    (argument) => argument instanceof BackupArgument,
  );
  return found.some(({ variadic }) => variadic) ? Infinity : found.length;
}

/** Adds `--at` to every command below this one that takes a backup. */
export function addAtOptions(parent: Command): void {
  for (const command of parent.commands) {
    addAtOptions(command);
    const count = backupArgumentCount(command);
    if (count === 0) continue;
    const help = `use the newest backup at or before this time, e.g. "2 hours ago" or 2026-12-15T14:00; name the cluster instead of the backup`;
    command.addOption(
      new Option('--at <time>', count === 1 ? help : `${help}; once for each backup`)
        .argParser((time, earlier: string[] | undefined) => [...(earlier ?? []), time])
        .conflicts(MANY_BACKUPS[command.name()] ?? []),
    );
    // The cluster may be left out, so the arguments are counted after the backups are chosen.
    const required = command.registeredArguments.filter((one) => one.required);
    command.on('option:at', () => {
      requiredArguments.set(
        command,
        required.map((one) => one.argOptional().name()),
      );
    });
  }
}
