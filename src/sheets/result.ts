// The result of a command. A terminal shows it as a line, the editor as a notification.
import { nextStep, pickNextStep } from '../core/advice';
import { locationText } from '../core/copies/copyAddress';
import type { CopyResult } from '../core/operations/verify/verifyCopies';
import { isOtherFileCode } from '../core/backups/otherFiles';
import { notUnderstoodNotice } from '../core/contents/errors';
import {
  foldersText,
  undecidedFoldersOf,
  undecidedWarning,
} from '../core/mountedFolders/undecided';
import {
  type BackupFile,
  type HostedBackup,
  missingObjectsText,
  readLiveText,
  type Verification,
} from '../core/model/model';
import type { VerifyResult } from '../core/operations/verifySource';
import type { Capabilities } from '../core/ports';
import { applicableEntries, type Fact, type Notice, type Sheet } from '../core/model/sheet';
import { counted } from '../text/figures';
import { encryptionText, contentsSummaryText } from '../text/terminal';
import { missingObjectsOf, resumeAdvice } from '../core/backups/halfRestored';
import { hostedStateDisplay } from './hosted';
import { sizeFacts } from './rows/sizeFacts';
import { dataReadText } from './rows/dataVerification';
import { sizeOf } from '../core/backups/sizes';
import { inventoryReasons } from '../core/protection/protection';
import { FACT, indexTitle, type Position } from '../core/model/backupFacts';

const note = (title: string): Notice => ({ tone: 'info', badge: 'Note', isCounted: true, title });
const durationFact = (duration?: string): Fact => [
  'Duration',
  duration,
  { row: `in ${duration ?? ''}` },
];

function contentsFact(position: Position, counts?: Readonly<Record<string, number>>): Fact {
  const { index } = position;
  const text =
    index === undefined ? contentsSummaryText(counts) : `${indexTitle(position)} ${index}`;
  return ['Contents', text, { row: true }];
}

/** The first words of the result of a backup. Scripts search for them. */
export function backedUpTitle(subject: string, capabilities?: Capabilities): string {
  return `${capabilities?.exports === undefined ? 'Backed up' : 'Exported'} ${subject}`;
}

/**
 * Builds the result for a new or downloaded backup. It has a warning if the backup is incomplete, lacks undecided
 * folders, or is less consistent than requested.
 */
export function newBackupSheet(
  title: string,
  { manifest, path }: BackupFile,
  duration?: string,
): Sheet {
  const { cluster, halfRestored, readLive, gaps = [], notes = [] } = manifest;
  const incomplete = missingObjectsOf(manifest);
  const encrypted = encryptionText(manifest.encryption);
  const undecided = undecidedWarning(manifest);
  const state = applicableEntries([
    manifest.incremental ? 'file and listing verified' : 'verified',
    incomplete && 'INCOMPLETE',
    halfRestored && 'HALF RESTORED',
    undecided && `WITHOUT ${foldersText(undecidedFoldersOf(manifest))}`,
  ]);
  const problems = applicableEntries([
    readLive && `not fully consistent. ${readLiveText(readLive)}`,
    incomplete && `incomplete. ${missingObjectsText(incomplete)}`,
  ]);
  return {
    title,
    facts: [
      ['ID', manifest.id, { as: 'code', row: true }],
      ...sizeFacts(manifest),
      contentsFact(manifest.snapshot ?? {}, manifest.counts),
      ['State', state.join(', '), { row: true }],
      ['Encrypted', encrypted, { row: `encrypted: ${encrypted}` }],
      durationFact(duration),
      ['File', path, { as: 'code' }],
    ],
    notices: [
      ...problems.map((problem): Notice => ({
        tone: 'warning',
        title: `The backup of "${cluster}" is ${problem}`,
      })),
      halfRestored && halfRestoredNotice(cluster),
      ...gaps.map((gap): Notice => ({ tone: 'warning', title: gap.text, ...pickNextStep(gap) })),
      ...inventoryReasons(manifest, cluster)
        // The notes name the images and the values of secrets that were left out.
        .filter(({ code }) => code !== 'imageNotSaved' && code !== 'noSecretValue')
        .map((one): Notice => ({ tone: 'warning', title: one.text, ...pickNextStep(one) })),
      undecided && { tone: 'warning', ...undecided },
      notUnderstoodNotice(manifest.verification?.notUnderstood),
      ...notes.map(note),
    ],
  };
}

function halfRestoredNotice(cluster: string): Notice {
  return {
    tone: 'warning',
    title: `The backup of "${cluster}" was made during an unfinished restore.`,
    ...nextStep(resumeAdvice(cluster)),
  };
}

interface HostedContext {
  cluster: string;
  /** Whether the cluster type can download backups. */
  downloads: boolean | undefined;
  covers?: string | undefined;
  took?: string;
}

/** Builds the result for a backup that the platform has just made. */
export function newHostedSheet(title: string, backup: HostedBackup, context: HostedContext): Sheet {
  const { cluster, downloads, covers, took: duration } = context;
  const { id, name } = backup;
  const download = downloads ? backup.fetch : undefined;
  const remarks = applicableEntries([
    covers && `Covers: ${covers}`,
    'The backup is stored on the platform, not in the backup folder.',
    typeof download === 'string' &&
      `The backup can't be downloaded to the backup folder: ${download}`,
  ]);
  return {
    title,
    facts: [
      ['ID', id, { as: 'code', row: true }],
      ['State', hostedStateDisplay(backup).word, { row: true }],
      ['Group', backup.group, { row: true }],
      ['Location', backup.where, { row: true }],
      ['Size', backup.bytes, { as: 'bytes', row: true }],
      durationFact(duration),
      ['Name', name !== id && name, { as: 'code' }],
    ],
    notices: [
      backup.halfRestored && halfRestoredNotice(cluster),
      ...backup.facts.flatMap(([fact, value]) => (fact === FACT.note ? note(value) : [])),
      ...remarks.map((remark): Notice => ({ tone: 'info', title: remark })),
    ],
    actions: [
      download === true && {
        id: 'download',
        title: 'Download to Backup Folder',
        args: ['manage', 'download', id, '--cluster', cluster],
      },
    ],
  };
}

/** Builds the sheet of a verification when only its result is known. */
export function verificationSheet(
  name: string,
  verification: Verification,
): Sheet & { verdict: Notice } {
  const { result, of, message, code, dataRead } = verification;
  const facts: Sheet['facts'] = [['Data', dataReadText(verification), { row: true }]];
  const badge = of === 'stored' ? 'OK (checksum only)' : 'OK';
  const [badBadge, badTitle] = isOtherFileCode(code)
    ? ['NOT A BACKUP', `${name}:`]
    : ['DAMAGED', `${name} is damaged:`];
  const verdict: Notice =
    result === 'ok'
      ? { tone: 'good', badge, title: `${name} is intact` }
      : { tone: 'bad', badge: badBadge, title: badTitle, text: message, code };
  return { title: name, verdict, ...(dataRead !== undefined && { facts }) };
}

const COPY_BADGES = {
  ok: 'OK',
  damaged: 'DAMAGED',
  missing: 'MISSING',
  notVerified: 'NOT VERIFIED',
};

/** Builds the result for a copy whose checksum was compared. */
export function copyResultSheet(to: string, { file, result, error }: CopyResult): Sheet {
  const title = `${file} at ${locationText(to)}`;
  const badge = COPY_BADGES[result];
  if (error === undefined) return { title, verdict: { tone: 'good', badge, title } };
  const text = `${error.message} ${error.next}`;
  return { title, verdict: { tone: 'bad', badge, title, text, code: error.code } };
}

/**
 * Builds the result for a backup or file that was read completely.
 *
 * @param incomplete the objects that its manifest lists as missing
 */
export function verifyResultSheet(
  name: string,
  { verification, report, storedBytes, error }: VerifyResult,
  incomplete?: readonly string[],
): Sheet {
  const { verdict, facts = [] } = verificationSheet(name, verification);
  if (error !== undefined) {
    const { message: text, code } = error;
    return { title: name, verdict: { ...verdict, text, ...pickNextStep(error), code } };
  }
  const stats = report.notUnderstood === undefined ? report.stats : undefined;
  const records = (stats ?? []).reduce((sum, { count }) => sum + count, 0);
  const files = report.counts['File'];
  // A format that contains files has objects, not records.
  const countsText =
    files === undefined
      ? counted(records, 'record')
      : `${counted(records, 'object')} and ${counted(files, 'file')}`;
  const intact = incomplete ? `The rest of ${name} is intact` : `${name} is intact`;
  const verb = files === undefined && records === 1 ? 'was' : 'were';
  const read = stats === undefined ? 'all data was' : `${countsText} ${verb}`;
  const what = report.incremental ? dataReadText(verification) : `${read} read`;
  const title =
    verification.of === 'stored'
      ? `The checksums of ${name} and its repositories match. It is not known whether data is missing.`
      : `${intact}: checksums match, and ${what}.`;
  return {
    title: name,
    verdict: { ...verdict, title },
    facts: [
      [
        'Size',
        sizeOf({ bytes: storedBytes, incremental: report.incremental }),
        { as: 'bytes', row: true },
      ],
      ...facts,
      // A format without records has counts of its own.
      ['Records', records > 0 && records, { row: counted(records, 'record') }],
      contentsFact(report.identity, report.counts),
    ],
    notices: [
      notUnderstoodNotice(report.notUnderstood),
      ...(report.leftOut?.gaps ?? []).map(({ text }): Notice => ({ tone: 'warning', title: text })),
      incomplete && {
        tone: 'warning',
        title: `The backup is incomplete. ${missingObjectsText(incomplete)}`,
      },
    ],
  };
}
