import { advise, commandPart, nextStep, type Advice, type NextStep } from '../advice';
import { counted, listText, truncatedListText } from '../../text/figures';
import type { Manifest } from '../model';
import type { FolderDecisions, FolderPath } from '../ports';

/** Returns the folders that a backup lacks because the user had not decided on them. Each path is listed once. */
export function undecidedFoldersOf({ folders = [] }: Pick<Manifest, 'folders'>): FolderPath[] {
  const undecided = folders.filter((folder) => folder.undecided !== undefined);
  const byPath = new Map(undecided.map(({ path, isFile }) => [path, isFile === true]));
  return [...byPath].map(([path, isFile]) => ({ path, ...(isFile && { isFile }) }));
}

/** `2 folders`, `1 folder and 1 file`. */
export function foldersText(folders: readonly FolderPath[]): string {
  const files = folders.filter(({ isFile }) => isFile).length;
  const counts = [[folders.length - files, 'folder'] as const, [files, 'file'] as const];
  return listText(counts.flatMap(([count, noun]) => (count === 0 ? [] : counted(count, noun))));
}

export function pathsText(folders: readonly FolderPath[]): string {
  return truncatedListText(folders.map(({ path }) => path));
}

/** The step that ends the state "undecided". */
export function decideAdvice(cluster: string): Advice {
  return advise`Run ${commandPart('chooseFolders', `folders ${cluster}`)} to choose what is backed up.`;
}

/** Returns the warning for a new backup that lacks undecided folders. Its first sentence can stand alone. */
export function undecidedWarning(
  manifest: Pick<Manifest, 'cluster' | 'folders'>,
): ({ title: string } & NextStep) | undefined {
  const folders = undecidedFoldersOf(manifest);
  if (folders.length === 0) return undefined;
  return {
    title: `The backup of "${manifest.cluster}" lacks ${foldersText(folders)} that you have not decided on. Not backed up: ${pathsText(folders)}.`,
    ...nextStep(decideAdvice(manifest.cluster)),
  };
}

/** Returns the verdict's reasons for the folders that its backup lacks, except those that were excluded since. */
export function folderReasons(
  { undecidedFolders = [] }: { undecidedFolders?: readonly FolderPath[] },
  { name, folderDecisions }: { name: string; folderDecisions?: FolderDecisions | undefined },
  backUp: string,
) {
  const open = undecidedFolders.filter((folder) => folderDecisions?.(folder) === undefined);
  const included = undecidedFolders.filter((folder) => folderDecisions?.(folder) === 'included');
  return [
    open.length > 0 && {
      code: 'foldersUndecided' as const,
      label: `${foldersText(open)} not backed up`,
      text: `Backups lack ${foldersText(open)} that you have not decided on: ${pathsText(open)}.`,
      ...nextStep(decideAdvice(name)),
    },
    included.length > 0 && {
      code: 'foldersPending' as const,
      label: `${foldersText(included)} not backed up yet`,
      text: `The backup was made before you included ${pathsText(included)}.`,
      next: backUp,
    },
  ];
}
