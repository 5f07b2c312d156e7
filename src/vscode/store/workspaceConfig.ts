import * as vscode from 'vscode';
import { join } from 'node:path';
import { CONFIG_FILE, userFolders } from '../../runtime/environment/userFolders';
import type { ClusterConfig, ConfigProblem, ParsedConfig } from '../../core/config/parse';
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

/** The contents of the configuration files. */
export interface WorkspaceConfig {
  clusters: ClusterConfig[];
  problems: FileProblem[];
  /** Some clusters are as they were before a mistake was made in their file or entry. */
  usesLastValid: boolean;
  /** The backups of a renamed cluster could not be moved yet. Reading again tries that again. */
  isRenaming?: true;
}

export const NO_CONFIG: WorkspaceConfig = { clusters: [], problems: [], usesLastValid: false };

/**
 * Reads the clusters and problems of these files. An unreadable file is reported as a problem. A cluster that a problem
 * affects keeps its previous configuration, as it does in the agent.
 *
 * @param defaultBackupFolder the absolute path for clusters that name no backup folder
 * @param before the result of the previous call
 */
export async function readClusters(
  files: readonly string[],
  defaultBackupFolder: string,
  { readConfigFile, systems }: ConfigReaders,
  before: WorkspaceConfig,
): Promise<WorkspaceConfig> {
  const result: WorkspaceConfig = { clusters: [], problems: [], usesLastValid: false };
  for (const file of files) {
    const parsed = await readConfigFile(file, systems, defaultBackupFolder).catch(
      (error: unknown): Pick<ParsedConfig, 'clusters' | 'problems'> => ({
        clusters: [],
        problems: [{ offset: 0, line: 1, message: toErrorInfo(error).message }],
      }),
    );
    const { clusters = [], problems = [] } = parsed ?? {};
    if (parsed !== undefined && (await followRenamesIn({ ...parsed, file })))
      result.isRenaming = true;
    const known = before.clusters.filter((one) => one.file === file);
    // After a syntax error the parser guesses, and may drop settings such as the encryption.
    const isFileInvalid = problems.some(({ cluster }) => cluster === undefined);
    const merged = isFileInvalid && known.length > 0 ? [] : [...clusters];
    for (const [at, previous] of known.entries()) {
      const { name } = previous;
      if (!problems.some(({ cluster = name }) => cluster === name)) continue;
      // An entry with an invalid policy is usable. It is replaced only if that saves a valid policy.
      const usable = merged.findIndex((one) => one.name === name);
      if (usable < 0) merged.splice(at, 0, previous);
      else if (previous.policy !== undefined) merged[usable] = previous;
      result.usesLastValid ||= merged.includes(previous);
    }
    result.clusters.push(...merged);
    result.problems.push(...problems.map((problem) => ({ ...problem, file })));
  }
  return result;
}

/** Each further attempt would repeat it. */
let lastShown: string | undefined;

/** Moves the backups of renamed clusters before they are listed, and shows what was moved. */
async function followRenamesIn(parsed: ParsedConfig): Promise<boolean> {
  const [{ followRenames }, { editorUi }, { messageFrom }] = await Promise.all([
    import('../../runtime/setup/followRenames'),
    import('../ui/ui'),
    import('../ui/messages/message'),
  ]);
  const show = (text: string) => {
    if (text !== lastShown) void editorUi.warn(messageFrom((lastShown = text)));
  };
  const log = { debug: () => undefined, info: () => undefined, warn: show, error: show };
  return followRenames(parsed, userFolders(process.env), log);
}
