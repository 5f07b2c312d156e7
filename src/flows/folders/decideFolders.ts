import { advise, commandPart, nextStep, perCaller } from '../../core/advice';
import type { ClusterConfig } from '../../core/config/parse';
import { toErrorInfo } from '../../core/errors';
import type { FolderRow } from '../../core/mountedFolders/folderRows';
import { withFolderChoice } from '../../core/mountedFolders/storeChoice';
import { foldersText } from '../../core/mountedFolders/undecided';
import type { FolderChoice, MountedFolders } from '../../core/ports';
import type { SetupDialog } from '../dialog';
import type { ConfigWriter } from '../configWriter';

/** A folder that is in neither list stays as it is. */
export interface FolderAnswers {
  wanted: readonly FolderRow[];
  unwanted: readonly FolderRow[];
  /** Excludes files from all folders. */
  pattern?: string;
}

export interface FolderQuestion {
  /** `isProposed` is true for undecided folders too, so that Enter loses no data. */
  rows: readonly (FolderRow & { isProposed: boolean })[];
  /** Returns why answers can't be stored, such as a pattern that matches a wanted folder. */
  problemOf: (answers: FolderAnswers) => string | undefined;
}

type FolderDialog = Pick<SetupDialog, 'canAsk' | 'note' | 'nextStep'>;

export interface FolderCaller extends ConfigWriter {
  dialog: FolderDialog;
  /** Asks in one list, or folder by folder. */
  askFolders(question: FolderQuestion): Promise<FolderAnswers>;
}

/**
 * Asks which of these folders are backed up, stores what has changed, and warns of those that stay undecided.
 *
 * @returns what was stored, and a sentence about the answers
 */
export async function decideFolders(
  caller: FolderCaller,
  config: ClusterConfig,
  folders: MountedFolders,
  rows: readonly FolderRow[],
): Promise<{ choice: FolderChoice; summary: string }> {
  const answers = caller.dialog.canAsk
    ? await caller.askFolders(folderQuestion(config, folders, rows))
    : { wanted: [], unwanted: [] };
  const choice = choiceOf(folders, answers);
  await storeFolderChoice(caller, config, folders, choice);
  const answered = new Set([...answers.wanted, ...answers.unwanted].map(({ path }) => path));
  const unanswered = rows.filter(({ path }) => !answered.has(path));
  warnOfUndecided(caller.dialog, config, unanswered);
  return { choice, summary: summaryOf(config, answers) };
}

/** @param isProposed whether Enter backs up a folder */
export function folderQuestion(
  config: ClusterConfig,
  folders: MountedFolders,
  rows: readonly FolderRow[],
  isProposed = ({ state }: FolderRow) => state !== 'excluded',
): FolderQuestion {
  return {
    rows: rows.map((row) => ({ ...row, isProposed: isProposed(row) })),
    problemOf(answers) {
      try {
        folders.edits(config, choiceOf(folders, answers));
        return undefined;
      } catch (error) {
        return toErrorInfo(error).message;
      }
    },
  };
}

/** @throws `config.badFolder`, `config.unreadable`, `config.notWritten` */
export async function storeFolderChoice(
  caller: ConfigWriter,
  config: ClusterConfig,
  folders: MountedFolders,
  choice: FolderChoice,
): Promise<void> {
  if (choice.include.length + choice.exclude.length === 0) return;
  await caller.changeConfig(config.file, (text) => withFolderChoice(text, config, folders, choice));
}

export function warnOfUndecided(
  dialog: FolderDialog,
  { name }: ClusterConfig,
  rows: readonly FolderRow[],
): void {
  const undecided = rows.filter(({ state }) => state === 'undecided');
  if (undecided.length === 0) return;
  const how = perCaller(' in a terminal, or with --include PATH or --exclude PATTERN');
  const next = dialog.nextStep(nextStep(advise`Run ${commandPart('chooseFolders', name)}${how}.`));
  const lack = `Backups of "${name}" lack ${foldersText(undecided)} that you have not decided on.`;
  dialog.note(`${lack} ${next}`, 'warning');
}

/** Returns what differs from the states that the folders have. */
export function choiceOf(
  folders: MountedFolders,
  { wanted, unwanted, pattern }: FolderAnswers,
): FolderChoice {
  const include = wanted.filter(({ state }) => state !== 'included').map(({ path }) => path);
  const exclude = unwanted
    .filter(({ state }) => state !== 'excluded')
    .map(({ path }) => folders.patternFor(path));
  return { include, exclude: pattern ? [...exclude, pattern] : exclude };
}

function summaryOf({ name }: ClusterConfig, { wanted, unwanted, pattern }: FolderAnswers): string {
  const without = [foldersText(unwanted), pattern].filter(Boolean).join(' and ');
  return `New backups of ${name} include ${foldersText(wanted) || 'no folder'}${without && `, and exclude ${without}`}.`;
}
