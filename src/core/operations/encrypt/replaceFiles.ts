import { isVerifiedFile, withPreviousIds } from '../../backups/reencrypted';
import { throwIfCancelled, toErrorInfo } from '../../errors';
import type { BackupFile } from '../../model/model';
import type { RunContext, StoredCopy } from '../../ports';
import { reencryptBackup, writeReencrypted } from './reencrypt';
import { hasChecksum, putCopy } from '../copy/copyFiles';
import { copySource } from '../copy/copySource';
import type { OpenLocation } from '../copy/copyTypes';
import { deleteReplaced } from '../copy/replaceOutdated';
import { sha256Of } from '../streams';
import { recordDamage } from '../verify/recordDamage';
import { isDamageCode, verifyErrors } from '../verifySource';
import type { EncryptionTester } from './encryptionTester';
import type { EncryptionDependencies } from './encryptionTypes';
import {
  repositoriesOf,
  type SurveyedBackup,
  type SurveyedCopies,
  type SurveyedFile,
} from './survey';

/** A way to get a file with the configured encryption. Undefined if it does not apply. */
type Way<T> = () => Promise<T | undefined>;

/**
 * Gives a backup a file with the configured encryption in the backup folder, and then deletes its other files there.
 * The caller has the cluster's lock.
 */
export async function replaceInFolder(
  deps: EncryptionDependencies,
  surveyed: SurveyedBackup,
  tester: EncryptionTester,
  context: RunContext,
): Promise<void> {
  const { backupFolder } = deps;
  const { ids, current, outdated } = surveyed;
  // A crash may have left the new file next to the old one.
  const confirm = async (file: BackupFile) => {
    const { file: name, sha256 } = file.manifest;
    if ((await sha256Of(await backupFolder.read(file), context.signal)) === sha256.stored)
      return file;
    const message = `The SHA-256 of ${name} does not match its manifest.`;
    await recordDamage(
      backupFolder,
      file,
      toErrorInfo(verifyErrors.storedHash({ message })),
      context,
    );
    return undefined;
  };
  let others = outdated.map(({ backup }) => backup.manifest);
  const reencrypt = async ({ backup }: SurveyedFile) => {
    for (const name of repositoriesOf([backup])) await deps.passwords?.store(name, context);
    const ending = deps.endingOf(backup.manifest);
    const file = await reencryptBackup(backup, { ...deps, otherIds: ids, ending }, context);
    tester.current.add(file.manifest.sha256.stored);
    others = others.filter((one) => one !== backup.manifest);
    return file;
  };
  const replacement = await firstIntact(surveyed, context, [
    ...current.map((file) => () => confirm(file)),
    ...readableFiles(surveyed).map((old) => () => reencrypt(old)),
  ]);
  for (const old of others) {
    await backupFolder.update(replacement.manifest.id, (manifest) => ({
      ...withPreviousIds(manifest, [old.id, ...(old.previousIds ?? [])]),
      ...(old.neededBy && { neededBy: old.neededBy }),
      ...(old.pin === true && { pin: true }),
    }));
    await backupFolder.remove(old.id);
  }
}

/**
 * Gives a backup a copy with the configured encryption, and then deletes its other copies at that location. If the
 * backup folder has no such file, a copy is re-encrypted through a temporary folder. The caller has the location's lock.
 */
export async function replaceAtLocation(
  deps: EncryptionDependencies,
  location: OpenLocation,
  surveyed: SurveyedCopies,
  tester: EncryptionTester,
  context: RunContext,
): Promise<void> {
  const { ids, current, outdated, located } = surveyed;
  const copiesOf = (files: BackupFile[]) =>
    located.copies.filter(({ backup }) => files.includes(backup));
  const fromFolder = async () =>
    (await hasCurrentSource(deps, surveyed, tester))
      ? copySource(location, located, context)
      : undefined;
  const fromCopy = ({ backup, open }: SurveyedFile) =>
    deps.withTemporaryFolder(location.to, async (backupFolder) => {
      const target = {
        ...deps,
        backupFolder,
        otherIds: ids,
        ending: deps.endingOf(backup.manifest),
      };
      const old = { ...backup, manifest: { ...backup.manifest, cluster: deps.cluster } };
      const file = await writeReencrypted(old, open, target, context);
      for (const name of repositoriesOf([backup]))
        await deps.passwords?.storeAt(location, name, backupFolder.location, context);
      return (await putCopy(location, file, context)).copy;
    });
  const replacement = await firstIntact<StoredCopy>(surveyed, context, [
    ...copiesOf(current).map(
      (copy) => async () =>
        (await hasChecksum(location.store, copy, context.signal)) ? copy : undefined,
    ),
    fromFolder,
    ...readableFiles(surveyed).map((old) => () => fromCopy(old)),
  ]);
  // A damaged copy that has just been overwritten is not deleted.
  const old = copiesOf(outdated.map(({ backup }) => backup)).filter(
    ({ name }) => name !== replacement.name,
  );
  await deleteReplaced(location, located, replacement, old, context);
}

/** Whether the backup folder has a file of a backup that can replace its copies. */
export async function hasCurrentSource(
  { backupFolder }: EncryptionDependencies,
  { located: { source } }: SurveyedCopies,
  tester: EncryptionTester,
): Promise<boolean> {
  if (source === undefined || !isVerifiedFile(source)) return false;
  return (await tester.test(source, () => backupFolder.read(source))) === undefined;
}

/** Returns the outdated files that can be re-encrypted. Imported ones come last, because their manifests say less. */
export function readableFiles({ outdated }: SurveyedBackup): SurveyedFile[] {
  const isImported = ({ backup }: SurveyedFile) => backup.manifest.origin.kind === 'adopted';
  return outdated
    .filter(({ obstacle }) => obstacle === undefined)
    .sort((a, b) => Number(isImported(a)) - Number(isImported(b)));
}

/** Tries the ways in their order, and skips those that meet a damaged file. @throws why none gave a file */
async function firstIntact<T>(
  { outdated }: SurveyedBackup,
  { signal }: RunContext,
  ways: readonly Way<T>[],
): Promise<T> {
  let damage: unknown;
  for (const way of ways) {
    try {
      const found = await way();
      if (found !== undefined) return found;
    } catch (error) {
      throwIfCancelled(signal);
      if (!isDamageCode(toErrorInfo(error).code)) throw error;
      damage = error;
    }
  }
  throw damage ?? outdated[0]?.obstacle;
}
