import type { Command } from 'commander';

/** Returns the words that call a command, e.g. `manage pin`. */
export function fullName(command: Command): string {
  const { parent } = command;
  return parent?.parent ? `${fullName(parent)} ${command.name()}` : command.name();
}

/** Returns what a parsed command does with a backup: its name, unless an option selects another task. */
export function taskOf(command: Command): string {
  const name = command.name();
  const { restore, contents } = command.opts<{ restore?: boolean; contents?: boolean }>();
  if (name === 'verify' && restore === true) return 'rehearse';
  if (name === 'show' && contents === true) return 'inspect';
  return name;
}
