import { type RawName, rawToText, type TextName } from '../../../../core/util/fileName';
import type { EngineFileChange } from '../../../../core/model/changeTypes';
import type { RestoreChoices } from '../../../../core/model/model';
import { conflictPolicyOf, isActiveChange } from '../../../../core/model/restoreChoices';
import { listText } from '../../../../text/figures';
import { mainFileOf, relatedFiles } from '../../../../core/operations/replace/relatedFiles';
import { BLOCKER_CODES, type Decision, cannotRestore, decideOverwrite } from '../../changes/model';
import type { LiveFiles } from './liveFiles';
import { type SavedFiles, fileId } from './savedFiles';
import type { TargetFolder } from '../../data/folders/write/targetFolder';
import { policiesOf } from './decideFiles';

interface Compared {
  /** Of the volume or folder. */
  id: string;
  saved: SavedFiles;
  live: LiveFiles;
  choices: RestoreChoices;
  target?: TargetFolder | undefined;
}

/** Lists the logs that exist now, but that the backup lacks for their database. */
export function newerLogs(saved: SavedFiles, live: LiveFiles): RawName[] {
  return [...live.files].flatMap(([path, { type }]) =>
    type === 'file' && !saved.files.has(path) && saved.files.get(mainFileOf(path))?.type === 'file'
      ? path
      : [],
  );
}

/** Restores a database and its logs completely or not at all. */
export function withRelatedFiles(
  changes: readonly EngineFileChange[],
  { id, saved, live, choices, target }: Compared,
): EngineFileChange[] {
  const byId = new Map(changes.map((change) => [change.id, change]));
  const newer = newerLogs(saved, live);
  const logs = [...newer, ...saved.files.keys()].filter((path) => mainFileOf(path) !== path);
  for (const main of new Set(logs.map(mainFileOf))) {
    const mainId = fileId(id, main, false);
    const group = relatedFiles(main).flatMap((path) => byId.get(fileId(id, path, false)) ?? []);
    const deleted = newer.filter((log) => mainFileOf(log) === main);
    if (!byId.has(mainId) || (deleted.length === 0 && !group.some(isActiveChange))) continue;
    if (deleted.length === 0 && group.every(({ action, chosen }) => chosen && action === 'create'))
      continue;
    const policy = conflictPolicyOf(choices, mainId, policiesOf(mainId));
    const isExcluded = (log: RawName) =>
      target?.isExcluded || target?.isKept(log, { type: 'file', device: '' });
    const isBlocked =
      deleted.some(isExcluded) ||
      group.some(({ chosen, action }) => !chosen || action === 'cannot');
    const isKept = policy !== 'replace' || group.some(({ action }) => action === 'conflict');
    for (const { destructive: _, differences = ['log'], ...change } of group) {
      if (change.action === 'cannot') continue;
      const names = change.id === mainId ? deleted.map(rawToText) : [];
      const decision = isBlocked
        ? BLOCKED
        : isKept
          ? KEPT
          : decideOverwrite(differences, replacedText(names));
      byId.set(change.id, { ...change, differences, ...decision });
    }
  }
  return [...byId.values()];
}

const TOGETHER = 'A SQLite database and its logs are restored together.';
const BLOCKED = cannotRestore(
  BLOCKER_CODES.dependencyMissing,
  `${TOGETHER} One of them is left out or excluded. Choose all, or move the excluded file away.`,
);
const KEPT: Decision = {
  action: 'conflict',
  code: BLOCKER_CODES.differs,
  reason: `${TOGETHER} They stay, unless you choose "replace" for all.`,
};

function replacedText(deleted: readonly TextName[]): string {
  return deleted.length === 0
    ? TOGETHER
    : `${TOGETHER} Deleted, because the backup lacks them: ${listText(deleted)}.`;
}
