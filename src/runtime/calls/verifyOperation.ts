import { throwIfCancelled, toErrorInfo } from '../../core/errors';
import type { StoredSource } from '../../core/operations/storedSource';
import { verifyBackup } from '../../core/operations/verify/verifyBackup';
import { type VerifyResult, verifySource } from '../../core/operations/verifySource';
import type { BackupFolder, DecryptionSecrets, RunContext } from '../../core/ports';
import { loadEncryptor } from '../cluster/createClusterDependencies';
import type { SourceRef } from '../storage/sourceRef';
import { formatOfSource } from '../cluster/sourceFormat';
import { verifyAndIndex } from '../indexing/verifyAndIndex';
import { type BackupFiles, type BackupSource, findBackupFiles } from '../reading/backupFiles';
import { recordCopyResult, recordInSourceFolder } from '../reading/copyResults';
import { otherFileText, readFiles, readSource } from '../reading/readSource';
import type { ActivityParams, Runtime } from './runtime';
import { withVerifiedData } from '../../core/operations/verify/dataResult';
import { sharedReadingSince } from '../../core/schedule/verificationDue';
import { dataVerifier } from '../reading/dataVerifier';

type VerifyParams = ActivityParams & { source: SourceRef; decryption: DecryptionSecrets };

/**
 * Returns the operation that verifies the file that a reference names, also if it is known to be damaged. If it is
 * damaged, the error says whether the backup has an intact copy. If it is missing, a copy is verified instead.
 */
export function createVerifyOperation({ record, threaded }: Runtime) {
  return async function verify(
    { activityId, source, decryption }: VerifyParams,
    context: RunContext,
  ): Promise<VerifyResult> {
    const depsFor = async (stored: StoredSource) =>
      threaded({
        encryptor: await loadEncryptor(),
        decryption,
        format: await formatOfSource(stored),
      });
    function verifierOf(
      { backup, manifest = backup?.manifest, name }: StoredSource,
      c: RunContext,
    ) {
      const path = source.kind === 'file' ? source.path : (backup?.path ?? name);
      const since = sharedReadingSince(undefined, manifest?.verification, context.clock.now());
      return dataVerifier(path, decryption, { since, ...(backup && { backup }) }, c);
    }
    async function read(stored: StoredSource): Promise<VerifyResult> {
      const ofFile = await verifySource(stored, await depsFor(stored), context);
      const { incremental } = ofFile.report;
      const result = await withVerifiedData(
        ofFile,
        incremental,
        verifierOf(stored, context),
        context,
      );
      if (result.error !== undefined && ofFile.error === undefined)
        await stored.onDamage?.(result.error);
      return result;
    }
    if (source.kind !== 'backup') return readSource(source, context, read);

    const files = await findBackupFiles(source, context);
    const { backupFolder, named } = files;
    async function verifyOther(stored: BackupSource): Promise<VerifyResult> {
      const result = await read(stored);
      const { copy } = stored;
      if (copy !== undefined && result.error === undefined && result.verification.of === undefined)
        await recordCopyResult({ ...stored, copy }, result.verification, backupFolder, context);
      return result;
    }
    // `verifyBackup` saves the result itself, after it has imported an overwritten file again.
    async function verifyInFolder({ onDamage: _, ...stored }: BackupSource, folder: BackupFolder) {
      const { backup, name: subject } = stored;
      const deps = { ...(await depsFor(stored)), backupFolder: folder };
      const result = await record(
        { kind: 'verify', id: activityId, cluster: backup.manifest.cluster, subject },
        context,
        (c) =>
          verifyAndIndex(backup, deps, c.log, (indexing) =>
            verifyBackup(stored, { ...indexing, verifyData: verifierOf(stored, c) }, c),
          ),
        () => backup.manifest.id,
        ({ error }) => error,
      );
      await recordInSourceFolder(backup, result.verification, context);
      return result;
    }

    if (named?.backup.state !== 'present') return readFiles(files, context, verifyOther);
    const result = await (backupFolder !== undefined && named.copy === undefined
      ? verifyInFolder(named, backupFolder)
      : verifyOther(named));
    // The address of a copy does not lead to the backup's other files.
    if (result.error === undefined || named.copy !== undefined) return result;
    const intact = await findIntactFile(files, verifyOther, context);
    const next =
      intact === undefined
        ? `${result.error.next} No intact copy was found.`
        : `The backup can still be restored: ${otherFileText(intact)} is intact, and is used instead. Check the disk or share of the damaged file.`;
    return { ...result, error: { ...result.error, next } };
  };
}

/** Verifies a backup's other files until one is intact. */
async function findIntactFile(
  files: BackupFiles,
  verify: (stored: BackupSource) => Promise<VerifyResult>,
  { signal, log }: RunContext,
): Promise<BackupSource | undefined> {
  for await (const other of files.usable()) {
    if (other.backup.path === files.named?.backup.path) continue;
    const { error } = await verify(other).catch((failure: unknown) => {
      throwIfCancelled(signal);
      return { error: toErrorInfo(failure) };
    });
    if (error === undefined) return other;
    log.warn(`The backup can't be read from ${otherFileText(other)}: ${error.message}`);
  }
  return undefined;
}
