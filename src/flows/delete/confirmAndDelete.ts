import type { StoredBackup } from '../../core/backups/backup';
import type { PolicyBackup } from '../../core/backups/policyBackup';
import type { Requirement } from '../../core/backups/restorable';
import type { BackupFile, HostedBackup } from '../../core/model/model';
import type { RemovePlan } from '../../core/model/plan';
import { applicableEntries, noticeText, type Sheet } from '../../core/model/sheet';
import { isInBackupFolder, planRemoval } from '../../core/operations/prune/deleteBackup';
import type { DecryptionSecrets } from '../../core/ports';
import { removalSheet, type NamedRemoval, type TerminalContext } from '../../sheets/removal';
import type { ConfirmQuestion } from '../dialog';

/** The backups of one cluster that are to be deleted, and the operations on that cluster. */
export interface Selection {
  cluster: string;
  isOnServer?: boolean;
  inFolder?: {
    selected: readonly StoredBackup[];
    all: readonly PolicyBackup[];
    requirement: Requirement;
  };
  onPlatform?: {
    selected: readonly HostedBackup[];
    plan(backup: HostedBackup): Promise<RemovePlan<HostedBackup>>;
  };
  /** Returns the secrets that free the space of incremental backups. */
  decryption?(): Promise<DecryptionSecrets | undefined>;
  remove(plans: readonly RemovePlan[], decryption: DecryptionSecrets | undefined): Promise<void>;
}

export interface DeleteQuestion extends ConfirmQuestion {
  inline: string;
  /** What confirms in a terminal. */
  word: string;
  /** What `mustRead` leaves out. */
  details: Pick<Sheet, 'facts' | 'notices'>;
}

export interface DeleteDialog {
  terminal?: TerminalContext;
  nameOf(backup: BackupFile | HostedBackup): string;
  /** Absent if the question shows the plan. */
  show?(plan: Sheet): void;
  confirm(question: DeleteQuestion): Promise<boolean>;
}

export type DeleteEnd =
  | { kind: 'onlyCopy'; backup: StoredBackup }
  | { kind: 'blocked'; plan: RemovePlan<HostedBackup> }
  | { kind: 'kept' | 'deleted'; plans: RemovePlan[] };

/** Deletes the selected backups after one confirmation, or none of them if one can't be deleted. Copies are kept. */
export async function confirmAndDelete(
  selections: readonly Selection[],
  dialog: DeleteDialog,
  { now, dryRun = false, yes = false }: { now: Date; dryRun?: boolean; yes?: boolean },
): Promise<DeleteEnd> {
  const stored = selections.flatMap(({ inFolder }) => inFolder?.selected ?? []);
  const copy = stored.find(({ copyOnly }) => copyOnly !== undefined);
  if (copy !== undefined) return { kind: 'onlyCopy', backup: copy };

  const removals = [];
  for (const selection of selections) removals.push(await planSelection(selection, now));
  const plans = removals.flatMap((removal) => removal.plans);
  const named = removals.flatMap(({ selection: { cluster }, plans: ofCluster }) =>
    ofCluster.map((plan) => ({ ...plan, cluster, name: dialog.nameOf(plan.backup) })),
  );
  const [first] = named;
  if (first === undefined) return { kind: 'kept', plans };
  const { verdict, ...sheet } = removalSheet(named, dialog.terminal);
  dialog.show?.(sheet);
  const [blocked] = removals.flatMap((removal) => removal.blocked);
  if (blocked !== undefined) return { kind: 'blocked', plan: blocked };
  if (dryRun) return { kind: 'kept', plans };

  // A terminal may ask for a passphrase, and the confirmation is the last question.
  const secrets = new Map<Selection, DecryptionSecrets | undefined>();
  for (const selection of selections) secrets.set(selection, await selection.decryption?.());
  const effect = selections.some(({ isOnServer }) => isOnServer)
    ? 'A server has no trash, so this can’t be undone.'
    : verdict.title;
  const isConfirmed = yes || (await dialog.confirm(questionOf(sheet, effect, first, plans.length)));
  if (!isConfirmed) return { kind: 'kept', plans };
  for (const { selection, plans: ofCluster } of removals)
    await selection.remove(ofCluster, secrets.get(selection));
  return { kind: 'deleted', plans };
}

async function planSelection(selection: Selection, now: Date) {
  const { inFolder, onPlatform } = selection;
  const stored = inFolder
    ? planRemoval(inFolder.selected, inFolder.all, inFolder.requirement, now)
    : [];
  const hosted: RemovePlan<HostedBackup>[] = [];
  if (onPlatform !== undefined)
    for (const backup of onPlatform.selected) hosted.push(await onPlatform.plan(backup));
  const blocked = hosted.filter(({ items }) => items.some((line) => line.severity === 'blocker'));
  return { selection, plans: [...stored, ...hosted], blocked };
}

function questionOf(
  { title, facts, notices }: Sheet,
  effect: string,
  { backup }: NamedRemoval,
  count: number,
): DeleteQuestion {
  const all = applicableEntries(notices);
  const warnings = all.filter(({ tone }) => tone === 'warning');
  const word = (isInBackupFolder(backup) ? backup.manifest : backup).id.slice(-6);
  const acceptOne = isInBackupFolder(backup) ? 'Delete Backup' : 'Delete Permanently';
  return {
    id: 'delete',
    prompt: title,
    inline: `${effect} Type ${word} to confirm`,
    word,
    mustRead: [effect, ...warnings.map((warning) => noticeText({ ...warning, text: undefined }))],
    details: { facts, notices: all.filter((notice) => notice.text ?? !warnings.includes(notice)) },
    accept: count === 1 ? acceptOne : `Delete ${count} Backups`,
  };
}
