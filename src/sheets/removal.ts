import { isStored } from '../core/operations/remove';
import type { RemovePlan } from '../core/plan';
import { listed } from '../core/sheet';
import type { Notice, Sheet } from '../core/sheet';
import { bytesText, firstNames } from '../text/figures';
import { backupSheet } from './backup';
import { hostedFacts } from './hosted';
import { planNotices } from './planLines';
import { mainHostedFacts } from './restore';

export type NamedRemoval = RemovePlan & { name: string; cluster: string };

/** The context for a terminal, which has room for all facts about a backup, and has no trash. */
interface InTerminal {
  vault: string;
  /** The platform's term for its groups. */
  group?: string | undefined;
  now: Date;
}

/** Builds the confirmation for deleting backups. Its verdict says what will happen to them. */
export function removalSheet(
  plans: readonly NamedRemoval[],
  terminal?: InTerminal,
): Sheet & { verdict: Notice } {
  const only = plans.length === 1 ? plans[0] : undefined;
  const stored = plans.map(({ backup }) => backup).filter(isStored);
  const hosted = plans.length - stored.length;
  const size = bytesText(stored.reduce((sum, { manifest }) => sum + manifest.bytes, 0));
  const lines = new Map(plans.flatMap(({ items }) => items).map((l) => [JSON.stringify(l), l]));
  const effects = listed([
    stored.length > 0 &&
      `${size} will be moved to the trash. If there is no trash, deletion is permanent.`,
    hosted > 0 && `The platform deletes ${only ? 'it' : `${hosted} of them`} permanently.`,
  ]);
  const names = plans.map(({ name, cluster }) => `${name} (${cluster})`);
  const about = only ? aboutBackup(only, terminal) : {};
  return {
    title: only
      ? `Delete backup "${only.name}" of cluster "${only.cluster}"?`
      : `Delete ${plans.length} backups?`,
    facts: [['Backups', firstNames(names, 12)]],
    ...about,
    notices: [...listed(about.notices), ...planNotices([...lines.values()])],
    verdict: {
      tone: 'warning',
      title: terminal ? 'This permanently deletes the backup.' : effects.join(' '),
    },
  };
}

function aboutBackup({ backup, cluster }: NamedRemoval, terminal?: InTerminal): Partial<Sheet> {
  if (terminal === undefined) {
    return { facts: isStored(backup) ? [['File', backup.manifest.file]] : mainHostedFacts(backup) };
  }
  if (isStored(backup)) {
    const { facts, sections, notices, verdict } = backupSheet(backup, { vault: terminal.vault });
    return { facts, sections, notices: [...listed(notices), verdict] };
  }
  // The title is not a question, because this is also the result of a dry run.
  const title = `Plan: delete a backup on the platform of cluster "${cluster}"`;
  return { title, facts: hostedFacts(backup, terminal, terminal.now) };
}
