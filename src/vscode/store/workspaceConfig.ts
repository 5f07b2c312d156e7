import * as vscode from 'vscode';
import { join } from 'node:path';
import { CONFIG_FILE } from '../../app/environment/userFolders';
import type { ClusterConfig, ConfigProblem } from '../../core/config/parse';
import { toErrorInfo } from '../../core/errors';
import { pathKey } from '../../core/util/paths';

/** Passed in by the caller, which loads them lazily. */
type ConfigReaders = Pick<typeof import('./lazyDependencies'), 'readConfigFile' | 'systems'>;

/** A configuration problem, and the file that it is in. */
export type FileProblem = ConfigProblem & { file: string };

/**
 * Returns the configuration files of the workspace folders, then the user's.
 *
 * @param userFile an absolute path
 */
export function configFiles(userFile: string): string[] {
  const folders = vscode.workspace.workspaceFolders ?? [];
  const files = [
    ...folders.filter((f) => f.uri.scheme === 'file').map((f) => join(f.uri.fsPath, CONFIG_FILE)),
    userFile,
  ];
  // The folder of the user's file may also be a workspace folder.
  return [...new Map(files.map((file) => [pathKey(file), file])).values()];
}

/**
 * Calls `onChange` when a configuration file is created, changed or deleted.
 *
 * @param userFile an absolute path
 */
export function watchConfigFiles(userFile: string, onChange: () => void): vscode.Disposable[] {
  const patterns = [
    ...(vscode.workspace.workspaceFolders ?? []).map(
      (f) => new vscode.RelativePattern(f, CONFIG_FILE),
    ),
    new vscode.RelativePattern(vscode.Uri.joinPath(vscode.Uri.file(userFile), '..'), CONFIG_FILE),
  ];
  return patterns.map((pattern) => {
    const watcher = vscode.workspace.createFileSystemWatcher(pattern);
    watcher.onDidChange(onChange);
    watcher.onDidCreate(onChange);
    watcher.onDidDelete(onChange);
    return watcher;
  });
}

/**
 * Reads the clusters and problems of these files. An unreadable file is reported as a problem.
 *
 * @param defaultVault the absolute path for clusters that name no vault
 */
export async function readClusters(
  files: readonly string[],
  defaultVault: string,
  { readConfigFile, systems }: ConfigReaders,
): Promise<{ clusters: ClusterConfig[]; problems: FileProblem[] }> {
  const clusters: ClusterConfig[] = [];
  const problems: FileProblem[] = [];
  for (const file of files) {
    try {
      const parsed = await readConfigFile(file, systems, defaultVault);
      problems.push(...(parsed?.problems ?? []).map((p) => ({ ...p, file })));
      clusters.push(...(parsed?.clusters ?? []));
    } catch (error) {
      problems.push({ file, offset: 0, line: 1, message: toErrorInfo(error).message });
    }
  }
  return { clusters, problems };
}
