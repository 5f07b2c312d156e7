import {
  type Backup,
  isStored,
  type PlatformBackup,
  type StoredBackup,
} from '../../core/backups/backup';
import { isHostedByDefault } from '../../core/backups/hostedPolicy';
import { SAFETY_BACKUP, safetyOccasion } from '../../core/backups/safetyName';
import type { Manifest } from '../../core/model/model';
import { flawsOf } from '../../core/protection/flaws';
import { applicableEntries, type Fact, factsWithValues } from '../../core/model/sheet';
import {
  type BackupContext,
  backupSheet,
  isFullyVerified,
  shortChangesText,
  stateTexts,
} from '../backup';
import { hostedSheet } from '../hosted';
import { counted, spanText } from '../../text/figures';
import { rowFacts, type RowSheet, rowTitle } from '../row';
import { backupTimeText } from './backupTime';
import { incrementalSizeText } from './sizeFacts';
import { isVerified } from '../../core/backups/policyBackup';
import { FACT } from '../../core/model/backupFacts';

/** Marks the backup that a cluster's verdict rests on. */
export const NEWEST_RESTORABLE = 'default for restores';

/** The facts that are alike for most backups. A quick pick has room for them, a row of the tree has not. */
const ROUTINE_FACTS = new Set([
  FACT.origin,
  FACT.created,
  FACT.size,
  FACT.added,
  FACT.encryption,
  FACT.sincePreviousBackup,
]);

/** A tooltip has these facts, and those that a row can show. */
const TOOLTIP_FACTS = new Set([FACT.mode, FACT.rehearsal, FACT.stored]);

const PADLOCK = {
  tone: 'info',
  icon: 'lock',
  title: 'The padlock means that this backup is encrypted.',
} as const;

/** Returns the texts that the tree and quick picks share. */
export function backupRow(backup: Backup, now: Date, given: BackupContext = {}) {
  const context = { ...given, time: (time: string) => backupTimeText(backup, time, now) };
  const row = isStored(backup) ? fileRow(backup, context) : platformRow(backup, now, context);
  const { sheet, problem, name, words } = row;
  const time = backupTimeText(backup, backup.created, now);
  return {
    ...row,
    label: rowTitle(problem, name),
    facts: rowFacts({ ...sheet, words }, now),
    time: sheet.title === time || backup.undated ? undefined : time,
  };
}

/** Rounded down to "1 day", almost half of the time would be missing. */
function timeLeftText(seconds: number): string {
  const hours = Math.floor(seconds / 3600);
  return hours >= 24 && hours < 48 ? counted(hours, 'hour') : spanText(seconds);
}

function platformRow(
  { onPlatform, created, undated, expires }: PlatformBackup,
  now: Date,
  context: BackupContext,
) {
  // A row shows the time of the schedule, which can differ from the platform's by a second.
  const dated = undated ? onPlatform : { ...onPlatform, created: new Date(created).toISOString() };
  const sheet = hostedSheet(dated, context);
  const { system } = context;
  const secondsLeft = ((expires ?? 0) - now.getTime()) / 1000;
  const expiry = secondsLeft > 0 ? `expires in ${timeLeftText(secondsLeft)}` : 'expired';
  return {
    sheet,
    problem: sheet.verdict.tone !== 'good' && sheet.verdict.title,
    name: sheet.title,
    noun: 'Backup',
    words: applicableEntries([
      !isHostedByDefault(system) && system?.capabilities.hosted?.title.toLowerCase(),
    ]),
    lastWord: expires !== undefined && expiry,
    isEncrypted: onPlatform.encrypted,
  };
}

function fileRow(backup: StoredBackup, context: BackupContext) {
  const [file] = backup.files;
  const sheet = backupSheet(file, context);
  const { title, verdict } = sheet;
  const { tone } = file.hidden ? verdict : stateTexts(file);
  const isFaulty = tone === 'bad' || tone === 'warning';
  const problem = isFaulty
    ? verdict.title
    : context.policy?.checkOverdue === true && 'Verification overdue';
  const isSafety = file.manifest.origin.kind === 'safety';
  const exported = context.system?.capabilities.exports?.title;
  const name = isSafety ? SAFETY_BACKUP : applicableEntries([exported, title]).join(' ');
  const { source, isWholeSource } = sourceOf(file.manifest, context);
  const words = applicableEntries([
    isSafety && safetyOccasion(file.manifest.label),
    backup.copyOnly && 'only a copy',
    isFaulty && !isVerified(backup) && !!backup.intactCopy && !backup.copyOnly && 'intact copy',
    // Most backups of a cluster share a flaw, so it does not come before their names.
    !isFaulty && flawsOf(backup, context.selection)[0]?.label,
    source,
    backup.singleObjects && !isSafety && !isWholeSource && 'single objects',
  ]);
  return {
    sheet,
    problem,
    name,
    noun: exported ?? 'Backup',
    words,
    lastWord: incrementalSizeText(file.manifest),
    isEncrypted: file.manifest.encryption.kind !== 'none',
  };
}

/** `export of main`, for a cluster whose parts are backed up one by one. */
function sourceOf({ mode = 'backup', source, scope }: Manifest, { system }: BackupContext) {
  const { takenOn } = system?.capabilities ?? {};
  const name = takenOn && !takenOn.equal ? source?.[takenOn.kind] : undefined;
  return {
    source: name && `${mode} of ${name}`,
    isWholeSource: name !== undefined && scope?.only?.every(({ kind }) => kind === takenOn?.kind),
  };
}

/** Builds a backup's row of the tree: its problem, its label or time, what changed, and what is special about it. */
export function backupTreeRow(
  backup: Backup,
  now: Date,
  { isNewestRestorable, ...context }: BackupContext & { isNewestRestorable?: boolean | undefined },
): RowSheet {
  const { changes } = context;
  const row = backupRow(backup, now, context);
  const { sheet, problem, label, noun, words, time, isEncrypted } = row;
  const facts = factsWithValues(sheet.facts);
  const special = facts.filter(([name]) => !ROUTINE_FACTS.has(name));
  const shown = rowFacts(
    {
      words: [
        // A narrow view cuts off the end, so states come first. Safety backups differ only in their time.
        ...words,
        backup.safety && time,
        backup.undated && !backup.busy && 'age not known',
        ...rowFacts({ facts: special }, now),
        !backup.safety && time,
        !backup.safety && changes && shortChangesText(changes),
        isNewestRestorable && NEWEST_RESTORABLE,
        row.lastWord,
      ],
    },
    now,
  );
  const look = backupIcon(backup, sheet.verdict, { problem, isEncrypted, isNewestRestorable });
  return {
    title: label,
    words: shown,
    spoken: [
      backup.safety ? label : rowTitle(problem, `${noun} ${sheet.title}`),
      ...shown,
      isEncrypted !== undefined && (isEncrypted ? 'encrypted' : 'not encrypted'),
      isStored(backup) && isFullyVerified(backup.files[0]) && 'verified',
    ],
    ...look,
    notices: [look.icon === PADLOCK.icon && PADLOCK],
    verdict: sheet.verdict,
    facts: [
      ...facts.flatMap(tooltipFact),
      ['Copies in other locations', isStored(backup) && copiesText(backup)],
    ],
  };
}

function tooltipFact([name, value, { row, detail, as }]: ReturnType<
  typeof factsWithValues
>[number]): Fact[] {
  if (name === FACT.encryption) return [[name, value]];
  if (name === FACT.kept) return [['Why it is not deleted', value, { detail }]];
  if (!row && !TOOLTIP_FACTS.has(name)) return [];
  return [[name, value, { detail, ...(as && { as }) }]];
}

function copiesText({ files: [{ manifest }] }: StoredBackup): string | undefined {
  const { copies = [] } = manifest;
  const damaged = copies.filter((copy) => copy.damaged !== undefined).length;
  if (copies.length === 0) return undefined;
  return damaged === 0 ? String(copies.length) : `${copies.length}, ${damaged} damaged`;
}

function backupIcon(
  { copyOnly, pinned, busy }: Backup,
  { tone, icon }: Required<Pick<RowSheet, 'tone' | 'icon'>>,
  is: {
    problem: string | false;
    isEncrypted: boolean | undefined;
    isNewestRestorable: boolean | undefined;
  },
): Pick<RowSheet, 'tone' | 'icon'> {
  if (tone === 'bad' || tone === 'warning' || busy) return { tone, icon };
  if (is.problem) return { tone: 'warning', icon: 'history' };
  if (copyOnly) return { tone, icon: 'cloud' };
  if (pinned) return { tone, icon: 'pinned' };
  if (is.isEncrypted && tone === 'good') return { tone, icon: PADLOCK.icon };
  return { tone, icon: is.isNewestRestorable ? 'pass-filled' : icon };
}
