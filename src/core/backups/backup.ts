import type { BackupFile, HostedBackup, Manifest } from '../model/model';
import { isUsable, isVerified, type PolicyBackup, toPolicyBackup } from './policyBackup';
import { olderFirst } from './order';
import { isDataDamage } from '../incremental/dataDamage';
import { applicableEntries } from '../model/sheet';
import { defined } from '../util/defined';

/** One state of a cluster. */
export type Backup = StoredBackup | PlatformBackup;

/**
 * A state that is stored in files. Its facts are those of its files in the backup folder, or of its copies if it has no
 * file there.
 */
export interface StoredBackup extends PolicyBackup {
  /** All IDs that the backup has had. `id` is that of its first file. */
  ids: string[];
  /** Those in the backup folder first, then the copies. Within each, intact files come first. */
  files: [BackupFile, ...BackupFile[]];
  /** Another backup of the cluster is from the same minute. Only set in the editor, which names backups by their time. */
  sharesMinute?: true;
}

/** A state that the cluster's platform stores. */
export interface PlatformBackup extends PolicyBackup {
  onPlatform: HostedBackup;
  sharesMinute?: true;
}

export function isStored(backup: Backup): backup is StoredBackup {
  return 'files' in backup;
}

/** Returns what the platform reports about a backup, if the platform stores it. */
export function platformPartOf(backup: Backup): HostedBackup | undefined {
  return isStored(backup) ? undefined : backup.onPlatform;
}

/** Returns a backup without its manifests, which is cheap to send to another process. */
export function factsOfBackup(backup: Backup): PolicyBackup {
  if (isStored(backup)) {
    const { files: _, ids: __, ...facts } = backup;
    return facts;
  }
  const { onPlatform: _, ...facts } = backup;
  return facts;
}

/** Whether a file exists and was not found damaged. */
export function isUsableFile({ state, manifest }: BackupFile): boolean {
  return state === 'present' && manifest.verification?.result !== 'damaged';
}

/**
 * Returns a file that was listed at a location as a copy. Its damage may be recorded only in the backup folder, because
 * a location can be read-only.
 */
export function asCopyAt(
  location: string,
  file: BackupFile,
  inFolder: readonly BackupFile[],
): BackupFile {
  const { manifest } = file;
  const isOfThisCopy = ({ at, damaged }: NonNullable<Manifest['copies']>[number]) =>
    at === location && damaged?.id === manifest.id;
  const damaged = inFolder
    .find((one) => one.manifest.copies?.some(isOfThisCopy))
    ?.manifest.copies?.find(isOfThisCopy)?.damaged;
  if (damaged === undefined) return { ...file, location };
  const { at, code, message } = damaged;
  const verification = { at, by: '', result: 'damaged', code, message } as const;
  return { ...file, location, manifest: { ...manifest, verification } };
}

/** Returns a backup's files in the backup folder. */
export function filesInFolder({ files }: StoredBackup): BackupFile[] {
  return files.filter(({ location }) => location === undefined);
}

/**
 * Whether a copy can replace a damaged file of the backup folder: it has the checksum that the file's own manifest
 * records. An imported file is never replaced, because another program may have overwritten it on purpose.
 */
export function replacesFile(copy: BackupFile, file: BackupFile): boolean {
  const { verification, sha256 } = file.manifest;
  return (
    file.location === undefined &&
    file.state === 'present' &&
    verification?.result === 'damaged' &&
    !isDataDamage(verification) &&
    !isImported(file) &&
    copy.location !== undefined &&
    isUsableFile(copy) &&
    copy.manifest.sha256.stored === sha256.stored
  );
}

/**
 * Returns the backups that were made into this backup folder and deleted from it, as far as copies are left. Those of
 * another backup folder, such as a lost machine's, are not among them.
 */
export function deletedFromFolder(backups: readonly StoredBackup[]): StoredBackup[] {
  const foldersOf = ({ files }: StoredBackup) =>
    files.flatMap(({ manifest }) => manifest.vault ?? []);
  const own = new Set(backups.filter(({ copyOnly }) => copyOnly === undefined).flatMap(foldersOf));
  return backups.filter(
    (one) => one.copyOnly === 'deleted' && foldersOf(one).some((id) => own.has(id)),
  );
}

/**
 * Returns the backups that are stored in these files of one cluster. Re-encrypted, copied and renamed files belong to
 * the backup that they were made from.
 *
 * @returns newest first; those without a known time last
 */
export function backupsOf(files: readonly BackupFile[]): StoredBackup[] {
  const states = new States();
  for (const file of importsLast(files)) states.add(file);
  return states.all().map(toBackup).sort(newerFirst);
}

/** Returns a file as a backup of its own. */
export function backupOfFile(file: BackupFile): StoredBackup {
  return toBackup([file]);
}

/** Compares backups by age. One without a known time never comes before another one. */
export function newerFirst(a: PolicyBackup, b: PolicyBackup): number {
  return Number(a.undated ?? false) - Number(b.undated ?? false) || olderFirst(b, a);
}

type Files = StoredBackup['files'];

/** So that they join the backup that they were exported or renamed from. */
export function importsLast(files: readonly BackupFile[]): BackupFile[] {
  return [...files.filter((one) => !isImported(one)), ...files.filter(isImported)];
}

/** Groups files by the state that they contain. */
export class States {
  readonly #groups = new Set<Files>();
  readonly #byKey = new Map<string, Files>();
  readonly #positions = new Map<BackupFile, number>();

  add(file: BackupFile): void {
    this.#positions.set(file, this.#positions.size);
    const original = isImported(file) ? this.#groupsOf(byteKeys(file.manifest)).slice(0, 1) : [];
    const twins = new Set([...this.#groupsOf(stateKeys(file)), ...original]);
    for (const twin of twins) this.#groups.delete(twin);
    const group: Files = [file, ...[...twins].flat()];
    group.sort((a, b) => (this.#positions.get(a) ?? 0) - (this.#positions.get(b) ?? 0));
    this.#groups.add(group);
    for (const one of group) {
      for (const key of [...stateKeys(one), ...byteKeys(one.manifest)]) this.#byKey.set(key, group);
    }
  }

  /** The files of each state, in the order in which they were added. */
  all(): Files[] {
    return [...this.#groups];
  }

  #groupsOf(keys: string[]): Files[] {
    return keys.map((key) => this.#byKey.get(key)).filter((one) => one !== undefined);
  }
}

/** Files that share one of these keys contain the same state. */
export function stateKeys(file: BackupFile): string[] {
  const { created, sha256, snapshot } = file.manifest;
  // Earlier versions recorded no previous ID when they re-encrypted, but kept `created`. The content of an encrypted
  // import has no checksum, and its `created` is the time of the import.
  const wasImportedEncrypted = isImported(file) && (snapshot?.time ?? created) !== created;
  return applicableEntries([
    ...idsOf(file),
    sha256.content !== undefined && `${created} ${sha256.content}`,
    wasImportedEncrypted && `${created} ${snapshot?.time}`,
  ]);
}

/** Equal bytes alone prove the same state only for an import: two backups of an unchanged cluster can be equal. */
function byteKeys({ sha256 }: Manifest): string[] {
  return sha256.content === undefined ? [sha256.stored] : [sha256.stored, sha256.content];
}

/** Returns a file's ID, and the IDs that it had before it was re-encrypted or renamed. */
export function idsOf({ manifest }: Pick<BackupFile, 'manifest'>): string[] {
  return [manifest.id, ...(manifest.previousIds ?? [])];
}

function isImported({ manifest }: BackupFile): boolean {
  return manifest.origin.kind === 'adopted';
}

/** Returns the backup that is stored in the files of one state. */
export function toBackup(files: Files): StoredBackup {
  const [first] = files.sort(readingOrder);
  const isCopyOnly = first.location !== undefined;
  if (files.length === 1 && !isCopyOnly) {
    // The most common case has nothing to merge.
    const only = toPolicyBackup(first);
    if (only.copies) only.copies = [...new Set(only.copies)];
    return Object.assign(only, { ids: [...new Set(idsOf(first))], files });
  }
  const own = files.filter(({ location }) => (location !== undefined) === isCopyOnly);
  const facts = own.map(toPolicyBackup);
  const [firstFacts = toPolicyBackup(first)] = facts;
  const { id, check, checked, missing, bytes } = firstFacts;
  // The manifest of an import lacks the purpose, the scope and perhaps the time.
  const description =
    facts.find(({ imported }) => !imported) ?? facts.find(({ undated }) => !undated);
  const { checked: _, ...rest } = description ?? firstFacts;
  const copies = [...new Set(facts.flatMap((one) => one.copies ?? []))];
  const neededBy = [...new Set(facts.flatMap((one) => one.neededBy ?? []))];
  const intactCopy = files.find(
    (file) => file.location !== undefined && isVerified(toPolicyBackup(file)),
  );
  const canReplace = firstFacts.isDataDamaged
    ? !isCopyOnly && !missing && intactCopy !== undefined
    : files.some((copy) => replacesFile(copy, first));
  return {
    ...rest,
    id,
    check,
    missing,
    bytes,
    pinned: facts.some(({ pinned }) => pinned),
    ...defined({ checked, intactCopy: intactCopy?.location }),
    ...(copies.length > 0 && { copies }),
    ...(neededBy.length > 0 && { neededBy }),
    ...(canReplace && { canReplace }),
    ...(isCopyOnly && { copyOnly: 'deleted' }),
    ids: [...new Set(files.flatMap(idsOf))],
    files,
  };
}

/** Of equally good files, the result of a re-encryption comes first, because the other is about to be deleted. */
function readingOrder(a: BackupFile, b: BackupFile): number {
  const rank = (file: BackupFile) => {
    const facts = toPolicyBackup(file);
    return (
      (file.location === undefined ? 0 : 3) + (isVerified(facts) ? 0 : isUsable(facts) ? 1 : 2)
    );
  };
  return rank(a) - rank(b) || idsOf(b).length - idsOf(a).length;
}
