import { existsSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { counted } from '../../text/figures';
import type { Cli } from '../cli';
import { cliErrors, EXIT } from '../cliErrors';
import { absolutePath } from '../terminal/terminal';

const isExistingFolder = (path: string) => existsSync(path) && statSync(path).isDirectory();

/**
 * Returns where `export` writes a backup's file.
 *
 * @throws `cli.usage`, `cli.fileExists`
 */
export function exportedFilePath({ terminal }: Cli, target: string, fileName: string): string {
  const path = absolutePath(terminal, target);
  const to = isExistingFolder(path) ? join(path, fileName) : path;
  // "missing/" means a folder, and must not become a file of that name.
  const folder = /[/\\]$/.test(target) ? path : dirname(to);
  if (!isExistingFolder(folder)) {
    throw cliErrors.usage({
      message: `There is no folder ${folder}.`,
      next: 'Create the folder, or export to another one.',
    });
  }
  if (existsSync(to)) throw cliErrors.fileExists({ message: `${to} already exists.` });
  return to;
}

/** @param folders how many of the saved objects are folders */
export function printExportedObjects(
  { out, outcome }: Cli,
  document: { exported: string; saved: number; left: { path: string; reason: string }[] },
  folders: number,
): void {
  const { exported, saved, left } = document;
  out.document(document);
  for (const { path, reason } of left) out.warn(`${path} was left out: ${reason}.`);
  const andFolders = folders > 0 ? ` and ${counted(folders, 'folder')}` : '';
  out.text(`${counted(saved - folders, 'file')}${andFolders} written to ${exported}\n`);
  if (left.length > 0) outcome.exit = EXIT.incomplete;
}
