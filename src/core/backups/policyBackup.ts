import { utcTimeText } from '../../text/terminal';
import { isDataDamage } from '../incremental/dataDamage';
import { undecidedFoldersOf, type UndecidedFolder } from '../mountedFolders/undecided';
import { isOtherFileCode } from './otherFiles';
import { defined } from '../util/defined';
import type { BackupFile } from '../model/model';
import type { Inventory } from '../model/inventory';
import { addedBytesOf, sizeOf } from './sizes';
import type { StartedDatabase } from '../model/manifest';

/** The facts about a backup that a policy needs. Plain data. */
export interface PolicyBackup {
  id: string;
  /** When the cluster was in this state, in milliseconds since 1970. If `undated`, when the backup was imported. */
  created: number;
  /** The time of the state is not known, so the backup never displaces another one. */
  undated?: true;
  /** How long the backup took, in milliseconds, if that was more than a minute. */
  took?: number;
  /** When its platform deletes it, whatever the policy says. */
  expires?: number;
  /** False for manual, imported and safety backups. */
  scheduled: boolean;
  /** Made before a restore. */
  safety?: true;
  imported?: true;
  /** Part of the cluster was deliberately left out. */
  part?: true;
  /** With `part`: only chosen objects were backed up. */
  singleObjects?: true;
  /** With `part`: the chosen parts, if they lack a default one. */
  parts?: readonly string[];
  /** It was meant to have the whole cluster, and has no object and no file. */
  isEmpty?: true;
  /** The file is an export, which can't be restored. */
  isExport?: true;
  /** An encrypted import that turned out to be no backup. */
  isOtherFile?: true;
  pinned: boolean;
  /** When the backup was last restored, in milliseconds since 1970. */
  restored?: number;
  /** The result of the last verification; `none` if there was none. */
  check: 'ok' | 'damaged' | 'none';
  /** The damage is in a repository, and not in the backup's file. */
  isDataDamaged?: true;
  /** It is damaged in the backup folder, and a listed copy can replace what is damaged. */
  canReplace?: true;
  /** The time of the last verification, in milliseconds since 1970. */
  checked?: number;
  /** The IDs of requested objects that are missing. Such a backup never counts as the last good one. */
  incomplete?: readonly string[];
  /** The places that were read during an unfinished restore. */
  halfRestored?: readonly string[];
  /** The clusters whose unfinished restores need the backup. */
  neededBy?: readonly string[];
  gaps?: NonNullable<BackupFile['manifest']['gaps']>;
  inventory?: Inventory;
  /** The mounted folders that the backup lacks, because the user had not decided on them. */
  undecidedFolders?: readonly UndecidedFolder[];
  /** The platform could not finish the backup, so its scheduled time still needs one. */
  failed?: true;
  /** The name of its file on the platform, if the platform reports that the file is not encrypted. */
  plainFile?: string;
  /** The manifest exists without its file. */
  missing: boolean;
  /** Of its file. */
  bytes: number;
  /** See `sizeOf` and `addedBytesOf`. */
  incremental?: { size: number; added: number };
  /** The time (milliseconds since 1970) and result of the last rehearsal. */
  rehearsed?: { at: number; isGood: boolean; isPartial?: boolean; databases?: StartedDatabase[] };
  /** The addresses of the locations that have a copy which is not known to be damaged. */
  copies?: readonly string[];
  /** The addresses of the locations whose copy was found damaged, and can be made again from this file. */
  damagedCopies?: readonly string[];
  /** As `damagedCopies`, and those whose copy has not received a change of the pin. */
  outdatedCopies?: readonly string[];
  /** The address of the first listed location that has an intact copy. */
  intactCopy?: string;
  /** The backup has no file in the backup folder, because that was deleted by a user or a policy, or has vanished (acknowledged or not). */
  copyOnly?: 'deleted' | 'vanished';
  /** Who has made it, if it is only listed because this machine may replace that one. */
  otherMachine?: string;
  /** Stored on the platform, so it can't be copied. */
  hosted?: true;
  /** On a platform: Cluster Backup did not make it, so no policy deletes it. */
  foreign?: true;
  /** On a platform: it is being made, restored or deleted, or its state is not known. */
  busy?: true;
  /** These two are as in `HostedBackup`. */
  pushedOutAfter?: number;
  isLimitUnknown?: true;
  /** Sizes are compared only between backups with the same key: format, scope, encryption and missing objects. */
  alike: string;
}

/** Returns the facts of one file. For a cluster's backups, use `backupsOf`, which recognizes twins. */
export function toPolicyBackup({ manifest, state }: BackupFile): PolicyBackup {
  const { id, created, origin, pin, restored, verification, bytes } = manifest;
  const { format, scope, incomplete, gaps, halfRestored, neededBy, encryption } = manifest;
  const takenAt = takenAtOf(manifest);
  const isOtherFile = origin.kind === 'adopted' && isOtherFileCode(verification?.code);
  const undecidedFolders = undecidedFoldersOf(manifest);
  const checked = verifiedAtOf(manifest);
  const took = Date.parse(manifest.finished) - Date.parse(created);
  const facts: PolicyBackup = {
    id,
    created: Date.parse(takenAt ?? created),
    scheduled: origin.kind === 'schedule',
    pinned: pin === true,
    check: isOtherFile ? 'none' : verificationStateOf(manifest),
    missing: state === 'missing',
    bytes,
    alike:
      JSON.stringify([format, scope, encryption.kind, incomplete]) +
      (manifest.incremental ? ' incremental' : ''),
  };
  // This runs for each file of each listing, and a spread for each member would take several times as long.
  if (takenAt === undefined) facts.undated = true;
  if (origin.kind === 'adopted') facts.imported = true;
  // A download can finish days after the platform has made the backup.
  else if (took > 60_000 && manifest.source?.['hostedId'] === undefined) facts.took = took;
  if (isSafetyBackup(manifest)) facts.safety = true;
  if (isPartialScope(scope)) facts.part = true;
  else if (containsNothing(manifest)) facts.isEmpty = true;
  if ((scope?.only ?? []).length > 0) facts.singleObjects = true;
  if (scope?.parts !== undefined && scope.whole !== true) facts.parts = scope.parts;
  if (restored !== undefined) facts.restored = Date.parse(restored);
  if (isOtherFile) facts.isOtherFile = true;
  if (isDataDamage(verification)) facts.isDataDamaged = true;
  if (checked !== undefined) facts.checked = Date.parse(checked);
  if (undecidedFolders.length > 0) facts.undecidedFolders = undecidedFolders;
  if (manifest.incremental)
    facts.incremental = { size: sizeOf(manifest), added: addedBytesOf(manifest) };
  if (state === 'present' && verification?.result !== 'damaged')
    Object.assign(facts, copiesToUpdate(manifest));
  const { inventory } = manifest;
  const rehearsed = rehearsalOf(manifest);
  const copies = manifest.copies?.flatMap(({ at, damaged }) => (damaged ? [] : at));
  return Object.assign(
    facts,
    defined({ incomplete, gaps, halfRestored, neededBy, inventory, rehearsed, copies }),
  );
}

/** A format that does not count files, such as a snapshot or an export, contains more than it counts. */
function containsNothing({ counts = {}, inventory }: BackupFile['manifest']): boolean {
  return inventory !== undefined && counts['File'] === 0 && !Object.values(counts).some(Boolean);
}

export function rehearsalOf({
  drill,
}: Pick<BackupFile['manifest'], 'drill'>): PolicyBackup['rehearsed'] {
  if (drill === undefined) return undefined;
  const { at, result, partial: isPartial, databases } = drill;
  return { at: Date.parse(at), isGood: result === 'ok', ...defined({ isPartial, databases }) };
}

/** A new incremental backup is due at once, because it may be pruned long before the old data that it shares. */
function verifiedAtOf({ verification, incremental }: BackupFile['manifest']): string | undefined {
  return incremental && verification?.result === 'ok' ? verification.dataRead : verification?.at;
}

function copiesToUpdate({ copies = [], pin = false }: BackupFile['manifest']) {
  const outdated = copies.filter((one) => one.damaged !== undefined || (one.pin ?? false) !== pin);
  if (outdated.length === 0) return undefined;
  return {
    damagedCopies: outdated.flatMap(({ at, damaged }) => (damaged ? at : [])),
    outdatedCopies: outdated.map(({ at }) => at),
  };
}

/**
 * Returns when the cluster was in the state that a file contains, in ISO 8601. For an imported file, only its content
 * tells, and that of an encrypted file is not known until it is verified.
 */
export function takenAtOf({
  origin,
  created,
  snapshot,
}: BackupFile['manifest']): string | undefined {
  return origin.kind === 'adopted' ? snapshot?.time : created;
}

/** A file that lost its manifest is still marked by its name. */
export function isSafetyBackup({
  origin,
  file,
}: Pick<BackupFile['manifest'], 'origin' | 'file'>): boolean {
  return (
    origin.kind === 'safety' || (origin.kind === 'adopted' && /-[0-9a-z]{6}\.safety\./.test(file))
  );
}

/** A matching checksum adds no knowledge about the contents: a file that was never decrypted stays unverified. */
function verificationStateOf({
  verification,
  sha256,
}: BackupFile['manifest']): PolicyBackup['check'] {
  if (verification === undefined) return 'none';
  const { result, of } = verification;
  return result === 'ok' && of === 'stored' && sha256.content === undefined ? 'none' : result;
}

/** Whether the scope deliberately leaves something out. */
export function isPartialScope(scope: BackupFile['manifest']['scope']): boolean {
  return (scope?.only ?? []).length > 0 || (scope?.parts !== undefined && scope.whole !== true);
}

/** Whether a backup's file exists and was not found damaged. */
export function isUsable({ missing, check }: PolicyBackup): boolean {
  return !missing && check !== 'damaged';
}

/** Whether a backup's file exists and was verified as intact. */
export function isVerified({ missing, check }: PolicyBackup): boolean {
  return !missing && check === 'ok';
}

/**
 * Whether a refill makes a backup with an intact copy intact in the backup folder. It leaves out what was deleted
 * on purpose.
 */
export function refillHelps({ copyOnly, missing, canReplace }: PolicyBackup): boolean {
  return copyOnly === undefined ? missing || canReplace === true : copyOnly === 'vanished';
}

/** Like `canReplace`, but a copy that the manifest records also counts, because its location may not be listed. */
export function mayReplace(backup: PolicyBackup): boolean {
  const { check, missing, imported, copyOnly, intactCopy, copies = [] } = backup;
  if (intactCopy !== undefined) return backup.canReplace === true;
  return check === 'damaged' && !missing && !imported && !copyOnly && copies.length > 0;
}

/** Whether a backup is known to be from this time or earlier. */
export function isDatedBy({ created, undated }: PolicyBackup, time: number): boolean {
  return !undated && created <= time;
}

/** Whether a backup covers the whole cluster: nothing was deliberately left out, and nothing is missing or half restored. */
export function isCompleteBackup({
  part,
  incomplete,
  halfRestored,
}: Pick<PolicyBackup, 'part' | 'incomplete' | 'halfRestored'>): boolean {
  return part !== true && incomplete === undefined && halfRestored === undefined;
}

/** Whether search and history read a backup: it is in the backup folder, or a copy replaces its missing file. */
export function isReadable({ missing, copies, copyOnly }: PolicyBackup): boolean {
  return copyOnly === undefined && (!missing || copies !== undefined);
}

/** `backup 01M7… from 2026-05-04 02:00:00Z`. The ID that a platform has given is left out, because it can be any text. */
export function backupName({ id, created, undated, hosted }: PolicyBackup): string {
  if (undated) return `backup ${id}`;
  return `${hosted ? 'the backup' : `backup ${id}`} from ${utcTimeText(created)}`;
}
