import { asCopyAt, backupsOf, filesInFolder, isUsableFile } from '../../backups/backup';
import { copyFileText } from './copyCheckText';
import { copyName } from '../../copies/copyNames';
import { manifestAt } from '../../copies/encryptedCopies';
import type { BackupFile } from '../../model/model';
import type { BackupFolderProblem, StoredCopy } from '../../ports';
import type { CopyChecks, KnownCopy } from '../../schedule/copyVerificationDue';
import { defined } from '../../util/defined';
import { damagedVerification } from '../verifySource';

/** A copy at a location, with what the backup folder has of its backup. */
export interface ListedCopy {
  /** With the size and checksum from the backup folder if possible: an intruder can also rewrite a copy's manifest. */
  file: BackupFile;
  /** The file whose manifest records the copy. */
  inFolder: BackupFile | undefined;
  canBeMadeAgain: boolean;
}

/**
 * Matches the copies at a location to the backups in the backup folder.
 *
 * @returns the copies by address, and the files whose recorded copy is gone
 */
export function matchCopies(
  to: string,
  inFolder: readonly BackupFile[],
  { files, problems }: { files: readonly BackupFile[]; problems: readonly BackupFolderProblem[] },
): { copies: Map<string, ListedCopy>; missing: BackupFile[] } {
  const present = files.filter(({ state }) => state === 'present');
  const unreadable = new Set(problems.map(({ path }) => copyFileText(path)));
  const copies = new Map<string, ListedCopy>();
  const missing: BackupFile[] = [];
  for (const backup of backupsOf([...inFolder, ...present.map((f) => asCopyAt(to, f, inFolder))])) {
    const own = filesInFolder(backup);
    const atLocation = backup.files.filter(({ location }) => location !== undefined);
    for (const copy of atLocation) {
      const expectedOf = ({ manifest }: BackupFile) =>
        manifest.id === copy.manifest.id ? manifest : manifestAt(to, manifest);
      const original = own.find((file) => expectedOf(file).id === copy.manifest.id);
      const { bytes, sha256 } = original ? expectedOf(original) : copy.manifest;
      copies.set(copy.path, {
        file: { ...copy, manifest: { ...copy.manifest, bytes, sha256 } },
        inFolder: original ?? own[0],
        canBeMadeAgain: own.some(isUsableFile),
      });
    }
    const recorded = own.find((file) => recordOf(file, to) !== undefined);
    if (recorded === undefined || atLocation.length > 0) continue;
    if (!unreadable.has(copyName(manifestAt(to, recorded.manifest)))) missing.push(recorded);
  }
  return { copies, missing };
}

/** Returns what is known of a copy, from earlier verifications and from the backup folder. */
export function knownCopyOf(
  to: string,
  { file: { path, manifest, versions = [] }, inFolder }: ListedCopy,
  earlier: KnownCopy | undefined,
): KnownCopy {
  const { id } = manifest;
  // Of several versions, each may be read to find the right one, which is then read again.
  const bytes = manifest.bytes * (versions.length > 1 ? versions.length + 1 : 1);
  const before = earlier?.id === id ? earlier : undefined;
  const record = inFolder && recordOf(inFolder, to);
  // Only the record would show whether the copy was made again, so it is verified again.
  if (inFolder === undefined && before?.damage?.isRepairable === true)
    return { path, id, bytes, created: Date.parse(manifest.created) };
  // The record is deleted with the backup. The copy was verified when it was made, which was not before this time.
  const recorded =
    record === undefined ? manifest.finished : (record.checked ?? (record.verified && record.made));
  const times = [before?.verified, recorded && Date.parse(recorded)];
  const verified = Math.max(...times.map((time) => (typeof time === 'number' ? time : -Infinity)));
  // A copy that was made again, or verified by its address, has no earlier findings.
  const renewed = record ? Date.parse(record.checked ?? record.made) : -Infinity;
  const current = (finding: KnownCopy['damage']) =>
    finding !== undefined && finding.at >= renewed ? finding : undefined;
  return {
    path,
    id,
    bytes,
    created: Date.parse(manifest.created),
    ...(verified !== -Infinity && { verified }),
    ...defined({ damage: current(before?.damage), problem: current(before?.problem) }),
  };
}

/** Marks the damaged copies of pruned backups. Neither the backup folder's manifests nor a locked bucket can record that. */
export function withKnownDamage(
  copies: readonly StoredCopy[],
  checks: CopyChecks,
  inFolder: readonly BackupFile[],
): StoredCopy[] {
  const ids = new Set(inFolder.map(({ manifest }) => manifest.id));
  const known = new Map(checks.copies.map((copy) => [copy.path, copy]));
  return copies.map((copy) => {
    const { path, manifest } = copy.backup;
    const { id, damage } = known.get(path) ?? {};
    if (damage === undefined || damage.isRepairable === true || id !== manifest.id || ids.has(id))
      return copy;
    const verification = damagedVerification(new Date(damage.at).toISOString(), damage);
    return { ...copy, backup: { ...copy.backup, manifest: { ...manifest, verification } } };
  });
}

function recordOf({ manifest }: BackupFile, to: string) {
  return manifest.copies?.find(({ at }) => at === to);
}
