import { basename, dirname, join } from 'node:path';
import type { Readable } from 'node:stream';
import { backupsOf, isUsableFile } from '../../backups/backup';
import { copyName } from '../../copies/copyNames';
import { ENCRYPTED_ENDING } from '../../copies/encryptedCopies';
import { fromErrorInfo } from '../../errors';
import type { BackupFile } from '../../model/model';
import type { CopyStore, RunContext } from '../../ports';
import { MANIFEST_SUFFIX, readCopy } from '../copy/copyFiles';
import type { OpenLocation } from '../copy/copyTypes';
import { type LocatedBackup, type LocationState, readLocation } from '../copy/locationState';
import type { EncryptionTester, Outdated } from './encryptionTester';
import type { EncryptionDependencies, LeftFile, OutdatedFile } from './encryptionTypes';
import { encryptErrors, leftFile } from './leftFiles';
import { REPOSITORIES_FOLDER } from '../../model/incrementalData';

/** The files of one backup, in the backup folder or at one location. */
export interface SurveyedBackup {
  /** All IDs that the backup has had. */
  ids: readonly string[];
  /** The usable files that have the configured encryption. */
  current: BackupFile[];
  /** Never empty. */
  outdated: SurveyedFile[];
}

export interface SurveyedFile extends Pick<Outdated, 'obstacle'> {
  backup: BackupFile;
  shown: OutdatedFile;
  open: () => Promise<Readable>;
}

export interface SurveyedCopies extends SurveyedBackup {
  located: LocatedBackup;
}

/** The backups that have an outdated file, and the outdated files that belong to no backup. */
export interface Survey<B> {
  backups: B[];
  /** The repositories of all backups, also of those without an outdated file. */
  repositories: string[];
  left: LeftFile[];
}

export async function surveyFolder(
  { backupFolder, cluster, allFiles, locations }: EncryptionDependencies,
  tester: EncryptionTester,
  { signal, progress }: RunContext,
): Promise<Survey<SurveyedBackup>> {
  const at = backupFolder.location;
  const files = await backupFolder.list(cluster);
  const all = backupsOf(files);
  const backups: SurveyedBackup[] = [];
  for (const [done, { ids, files: own }] of all.entries()) {
    progress({ phase: 'Testing the encryption', done, total: all.length });
    const tested = await testFiles(own, at, tester, (file) => backupFolder.read(file));
    if (tested.outdated.length > 0) backups.push({ ids, ...tested });
  }
  const known = files.map(({ manifest }) => `${cluster}/${manifest.file}`);
  const problems = new Map(
    (await backupFolder.waitingFiles(cluster)).map(({ path, error }) => [
      dirname(path) === join(at, cluster) ? `${cluster}/${basename(path)}` : basename(path),
      fromErrorInfo(error),
    ]),
  );
  const left = await unknownFiles(
    { store: allFiles, at, cluster },
    known,
    problems,
    tester,
    signal,
  );
  const outdated = backups.flatMap((one) => one.outdated);
  return {
    backups,
    repositories: repositoriesOf(files),
    left: [...left, ...unconfiguredCopies(outdated, locations)],
  };
}

export function repositoriesOf(files: readonly BackupFile[]): string[] {
  const refs = files.flatMap(({ manifest }) => manifest.incremental?.repositories ?? []);
  return [...new Set(refs.map(({ name }) => name))];
}

/** An address that only a manifest names is never written to, because others may be able to change manifests. */
function unconfiguredCopies(
  files: readonly SurveyedFile[],
  configured: readonly string[],
): LeftFile[] {
  const error = encryptErrors.notConfigured({
    message: 'The location is not in the configuration.',
  });
  return files.flatMap(({ backup: { manifest }, shown }) =>
    (manifest.copies ?? [])
      .filter(({ at }) => !configured.includes(at))
      .map(({ at }) => leftFile({ ...shown, file: copyName(manifest), at }, error)),
  );
}

export async function surveyLocation(
  location: OpenLocation,
  tester: EncryptionTester,
  context: RunContext,
): Promise<Survey<SurveyedCopies> & { replacedIds: string[]; state: LocationState }> {
  const { store, cluster, to: at } = location;
  const { signal } = context;
  const state = await readLocation(location, context);
  const backups: SurveyedCopies[] = [];
  for (const located of state.backups) {
    // `keptVersions` reports the hidden ones.
    const visible = located.copies.filter(({ backup }) => !backup.hidden);
    const names = new Map(visible.map(({ backup, name }) => [backup, name]));
    const tested = await testFiles([...names.keys()], at, tester, (backup) =>
      readCopy(store, { backup, name: names.get(backup) ?? '' }, signal),
    );
    if (tested.outdated.length > 0) backups.push({ ids: located.backup.ids, located, ...tested });
  }
  const ownCopies = state.backups.flatMap(({ copies }) => copies);
  const known = [...ownCopies, ...state.ofOtherLines].map(({ name }) => name);
  const foreignError = encryptErrors.unknownFile({
    message: 'The copy was made from another backup folder, or for another cluster.',
    next: 'Re-encrypt the backups on the machine that made the copy, or delete the copy.',
  });
  const problems = new Map([
    ...state.foreign.flatMap(({ name, backup }) =>
      backup.state === 'present' ? [[name, foreignError] as const] : [],
    ),
    ...state.unreadable.flatMap(({ name, bytes, error }) =>
      bytes === undefined ? [] : [[name, fromErrorInfo(error)] as const],
    ),
  ]);
  const left = await unknownFiles({ store, at, cluster }, known, problems, tester, signal);
  for (const copy of state.leftBehind) {
    const error = encryptErrors.unknownFile({
      message: `The copy ${copy.name} is in the folder of the cluster's previous name.`,
      next: 'Delete it by hand.',
    });
    const { outdated } = await testFiles([copy.backup], at, tester, () =>
      readCopy(store, copy, signal),
    );
    left.push(...outdated.map(({ shown }) => leftFile(shown, error)));
  }
  const replacedIds = state.backups.flatMap(({ backup }) =>
    backup.files.flatMap(({ manifest }) => manifest.previousIds ?? []),
  );
  const files = ownCopies.map(({ backup }) => backup);
  return {
    backups,
    repositories: repositoriesOf(files),
    left,
    replacedIds,
    state,
  };
}

/**
 * Returns the deleted copies of which a bucket keeps a version that is unencrypted, or from before a re-encryption. Only
 * their names are known.
 */
export async function keptVersions(
  { store, cluster, to: at }: OpenLocation,
  replacedIds: readonly string[],
  signal: AbortSignal,
): Promise<LeftFile[]> {
  const idEnds = new Set(replacedIds.map((id) => id.slice(-6).toLowerCase()));
  const error = encryptErrors.keptVersion({
    message: 'The copy is deleted, but the bucket keeps a version of it.',
  });
  return ((await store.keptVersions?.(cluster, signal)) ?? []).flatMap((name) => {
    const file = name.slice(cluster.length + 1);
    if (file.endsWith(MANIFEST_SUFFIX) || OWN_FILE.test(name)) return [];
    if (!ENCRYPTED_ENDING.test(file)) return leftFile({ file, at, encryption: 'none' }, error);
    const isReplaced = file.split(/[-.]/).some((part) => idEnds.has(part));
    return isReplaced ? leftFile({ file, at, encryption: 'old' }, error) : [];
  });
}

async function testFiles(
  files: readonly BackupFile[],
  at: string,
  tester: EncryptionTester,
  read: (file: BackupFile) => Promise<Readable>,
): Promise<Omit<SurveyedBackup, 'ids'>> {
  const current: BackupFile[] = [];
  const outdated: SurveyedFile[] = [];
  for (const backup of files.filter(({ state }) => state === 'present')) {
    const open = () => read(backup);
    const result = await tester.test(backup, open);
    if (result !== undefined) {
      const shown = { file: backup.manifest.file, at, encryption: result.encryption };
      outdated.push({ backup, shown, open, obstacle: result.obstacle });
    } else if (isUsableFile(backup)) current.push(backup);
  }
  return { current, outdated };
}

/** Hidden files, those of repositories, and those that exist while a backup is written, changed or deleted. */
const OWN_FILE = new RegExp(
  String.raw`/\.|^[^/]+/${REPOSITORIES_FOLDER}/|\.(updating|deleting|dead|partial)$`,
);

/**
 * Returns the outdated files in a cluster's folder that belong to none of its backups.
 *
 * @param known the names of the backups' files
 * @param problems why a file is no backup, by its name, if that is known
 */
async function unknownFiles(
  { store, at, cluster }: { store: Pick<CopyStore, 'list' | 'read'>; at: string; cluster: string },
  known: readonly string[],
  problems: ReadonlyMap<string, unknown>,
  tester: EncryptionTester,
  signal: AbortSignal,
): Promise<LeftFile[]> {
  const listed = (await store.list(cluster, signal)).map(({ name }) => name);
  const names = new Set([...listed, ...problems.keys()]);
  for (const name of known) names.delete(name);
  const left: LeftFile[] = [];
  for (const name of names) {
    if (name.endsWith(MANIFEST_SUFFIX) || OWN_FILE.test(name)) continue;
    const outdated = await tester
      .testUnknown(() => store.read(name, signal))
      .catch(() => ({ encryption: 'unknown' }) as const);
    if (outdated === undefined) continue;
    const file = name.startsWith(`${cluster}/`) ? name.slice(cluster.length + 1) : name;
    const message = 'The file has no readable manifest, so it is not known as a backup.';
    const problem = problems.get(name) ?? encryptErrors.unknownFile({ message });
    left.push(leftFile({ file, at, encryption: outdated.encryption }, problem));
  }
  return left;
}
