import { posix } from 'node:path';
import type * as vscode from 'vscode';
import { coreErrors } from '../../core/errors';

/** In a remote window, a dragged file of the remote machine has the second scheme. */
const DISK_SCHEMES = ['file', 'vscode-remote'];

/**
 * Returns the path of a backup file. The path of another URI, such as a version in git, would name a different file.
 *
 * @throws `core.unsupported` if the URI is not a file on this machine
 */
export function pathOnDisk({ scheme, path, fsPath }: vscode.Uri): string {
  if (DISK_SCHEMES.includes(scheme)) return fsPath;
  throw coreErrors.unsupported({
    message: `This version of ${posix.basename(path)} comes from "${scheme}", and is not a file on disk.`,
    next: 'Save it as a file, then use that file.',
  });
}
