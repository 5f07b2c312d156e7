import * as vscode from 'vscode';
import { applicableEntries, type List } from '../../../core/model/sheet';
import type { Ui } from '../ui';
import type { Message } from './message';

/** A button, and the command that it runs. */
export type CommandButton = readonly [title: string, command: string, argument?: unknown];

/** Shows a notification whose buttons run commands. It does not wait, because the user may never answer. */
export function notify(
  show: Ui['info'],
  message: string | Message,
  ...offered: NonNullable<List<CommandButton>>
): void {
  const buttons = applicableEntries(offered);
  void show(message, ...buttons.map(([title]) => title)).then(async (answer) => {
    const [, command, argument] = buttons.find(([title]) => title === answer) ?? [];
    if (command !== undefined) await vscode.commands.executeCommand(command, argument);
  });
}
