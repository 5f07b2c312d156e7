import * as vscode from 'vscode';
import type { Markdown } from './text';

/**
 * Builds a tooltip from paragraphs, in which `$(name)` is an icon.
 *
 * @param commands the IDs of the commands that its links may run
 */
export function tooltip(
  paragraphs: readonly Markdown[],
  commands: readonly string[] = [],
): vscode.MarkdownString {
  const shown = new vscode.MarkdownString(
    paragraphs.map(({ source }) => source).join('\n\n'),
    true,
  );
  if (commands.length > 0) shown.isTrusted = { enabledCommands: commands };
  return shown;
}
