import { isInBackupFolder } from '../core/operations/prune/deleteBackup';
import type { PlanLine, RemovePlan } from '../core/model/plan';
import { applicableEntries, type Notice, type Sheet } from '../core/model/sheet';
import { bytesText, truncatedListText } from '../text/figures';
import { backupSheet } from './backup';
import { hostedFacts } from './hosted';
import { planNotices } from './planLines';

export type NamedRemoval = RemovePlan & { name: string; cluster: string };

/** The context for a terminal, which has room for all facts about a backup, and has no trash. */
export interface TerminalContext {
  backupFolder: string;
  now: Date;
}

const isCopiesKept = ({ code }: PlanLine) => code === 'vault.copiesKept';

/** Builds the confirmation for deleting backups. Its verdict says what will happen to them. */
export function removalSheet(
  plans: readonly NamedRemoval[],
  terminal?: TerminalContext,
): Sheet & { verdict: Notice } {
  const singlePlan = plans.length === 1 ? plans[0] : undefined;
  const stored = plans.map(({ backup }) => backup).filter(isInBackupFolder);
  const hostedCount = plans.length - stored.length;
  const files = [...stored, ...plans.flatMap(({ twins = [] }) => twins)];
  const size = bytesText(files.reduce((sum, { manifest }) => sum + manifest.bytes, 0));
  const lines = new Map(plans.flatMap(({ items }) => items).map((l) => [JSON.stringify(l), l]));
  const effects = applicableEntries([
    stored.length > 0 &&
      (plans.every(({ items }) => items.some(isCopiesKept))
        ? `${size} goes to the trash, if there is one. Its copies stay until their retention ends.`
        : `${size} goes to the trash. Without one, this is permanent.`),
    hostedCount > 0 &&
      `The platform deletes ${singlePlan ? 'it' : `${hostedCount} of them`} permanently.`,
  ]);
  const hasCopies = [...lines.values()].some(isCopiesKept);
  const names = plans.map(({ name, cluster }) => `${name} (${cluster})`);
  const details = singlePlan ? backupDetails(singlePlan, terminal) : {};
  return {
    title: singlePlan
      ? `Delete backup "${singlePlan.name}" of cluster "${singlePlan.cluster}"?`
      : `Delete ${plans.length} backups?`,
    facts: [['Backups', truncatedListText(names, 12)]],
    ...details,
    notices: [...applicableEntries(details.notices), ...planNotices([...lines.values()])],
    verdict: {
      tone: 'warning',
      title: terminal
        ? `This permanently deletes the backup${hasCopies ? ' from the backup folder' : ''}.`
        : effects.join(' '),
    },
  };
}

function backupDetails(
  { backup, cluster }: NamedRemoval,
  terminal?: TerminalContext,
): Partial<Sheet> {
  if (terminal === undefined) {
    return {
      facts: isInBackupFolder(backup) ? [['File', backup.manifest.file]] : hostedFacts(backup),
    };
  }
  if (isInBackupFolder(backup)) {
    const { facts, sections, notices, verdict } = backupSheet(backup, {
      backupFolder: terminal.backupFolder,
    });
    return { facts, sections, notices: [...applicableEntries(notices), verdict] };
  }
  // The title is not a question, because this is also the result of a dry run.
  const title = `Plan: delete a backup on the platform of cluster "${cluster}"`;
  return { title, facts: hostedFacts(backup) };
}
