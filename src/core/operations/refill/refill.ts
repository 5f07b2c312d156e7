import { createHash } from 'node:crypto';
import type { Readable } from 'node:stream';
import { advise, commandPart } from '../../advice';
import { filesInFolder, type StoredBackup } from '../../backups/backup';
import { locationText } from '../../copies/copyAddress';
import { coreErrors, type ErrorInfo, throwIfCancelled, toErrorInfo } from '../../errors';
import type { BackupFile, Manifest, Verification } from '../../model/model';
import type { BackupFolder, RunContext } from '../../ports';
import { runWithLock } from '../optionalWrite';
import { folderSource } from '../storedSource';
import { findStoredDamage, isDamageCode, verifyErrors } from '../verifySource';
import {
  type Copy,
  dataStateOf,
  intactCopiesOf,
  refillBytes,
  type RefillData,
  type RefillPlan,
  replacementsOf,
} from './refillPlan';

export interface RefillDependencies {
  backupFolder: BackupFolder;
  cluster: string;
  open(copy: Copy): Promise<Readable>;
  /** Replaces a damaged file in one step. If `chunks` throws, the file stays as it is. */
  replace(id: string, chunks: AsyncIterable<Uint8Array>): Promise<void>;
  data: RefillData;
  onDamage(copy: Copy, damage: ErrorInfo): Promise<void>;
  /** Verifies a file of the backup folder, and records the result. Undefined if that is not possible now. */
  verify(id: string, context: RunContext): Promise<Verification | undefined>;
}

export interface RefillReport {
  /** The IDs of the backups that are in the backup folder again. */
  refilled: string[];
  failed: { id: string; error: ErrorInfo }[];
}

/**
 * Downloads backups from their copies, newest first. Each keeps its ID, name and encryption. A backup that can't be
 * downloaded does not stop the others.
 *
 * @throws `vault.locked`, `core.cancelled`
 */
export async function refill(
  deps: RefillDependencies,
  plan: RefillPlan,
  outer: RunContext,
): Promise<RefillReport> {
  const { backupFolder, cluster } = deps;
  const report: RefillReport = { refilled: [], failed: [] };
  const total = refillBytes({ ...plan, dataBytes: 0 });
  const unreachable = new Map<string, ErrorInfo>();
  let done = 0;

  /** @returns why the backup folder has no intact file of the backup now */
  async function fromAnyCopy(backup: StoredBackup, context: RunContext) {
    let failure: ErrorInfo | undefined;
    const onBytes = (bytes: number) =>
      context.progress({ phase: 'Downloading copies', done: done + bytes, total, unit: 'bytes' });
    const replacements = replacementsOf(backup);
    const isReplaced = replacements.length > 0;
    for (const copy of isReplaced ? replacements : intactCopiesOf(backup)) {
      let error = unreachable.get(copy.location);
      try {
        if (error === undefined) {
          const own = filesInFolder(backup).find(({ state }) => state === 'present');
          await withData(deps, backup, copy, context, async (inner) => {
            if (own === undefined) await download(deps, backup, copy, onBytes, inner);
            else if (isReplaced) await replace(deps, own, copy, onBytes, inner);
            else return;
            done += copy.manifest.bytes;
          });
          return await damageOf(deps, own ?? copy, context);
        }
      } catch (cause) {
        throwIfCancelled(context.signal);
        error = toErrorInfo(cause);
        if (error.code === 'copies.unreachable') unreachable.set(copy.location, error);
        if (isDamageCode(error.code)) await deps.onDamage(copy, error);
      }
      failure ??= error;
    }
    return failure;
  }

  // A lock for copying, so that new backups are still made.
  const lock = await backupFolder.lock(cluster, 'refill', 'copy', backupFolder.location);
  await runWithLock(lock, outer, async (context) => {
    // Until they are back, they count as vanished: their copies are kept, and the next refill continues with them.
    await backupFolder.records.knownIds.expect(
      cluster,
      plan.wanted.map(({ id }) => id),
    );
    for (const backup of plan.wanted) {
      const error = await fromAnyCopy(backup, context);
      if (error === undefined) report.refilled.push(backup.id);
      else report.failed.push({ id: backup.id, error });
    }
  });
  return report;
}

/** Downloads the data of an incremental backup first. Until its file is back, only the lock keeps a prune from deleting it. */
async function withData(
  { backupFolder, cluster, data }: RefillDependencies,
  backup: StoredBackup,
  copy: Copy,
  context: RunContext,
  downloadFile: (context: RunContext) => Promise<void>,
): Promise<void> {
  if (copy.manifest.incremental === undefined) return downloadFile(context);
  await runWithLock(await backupFolder.lock(cluster, 'refill'), context, async (locked) => {
    await data.download(copy, dataStateOf(backup), locked);
    await downloadFile(locked);
  });
}

/** A copy's manifest may claim anything, so the file is verified before the verdict or a prune relies on it. */
async function damageOf(deps: RefillDependencies, { manifest }: BackupFile, context: RunContext) {
  const verification = await deps.verify(manifest.id, context);
  if (verification?.result !== 'damaged') return undefined;
  return toErrorInfo(
    coreErrors.notRestorable({
      message: `${manifest.file} matches its manifest, but is no intact backup: ${verification.message ?? ''}`,
      next: advise`It is marked as damaged. To delete it, run ${commandPart({ type: 'delete', id: manifest.id })}.`,
    }),
  );
}

/** @throws `verify.storedHash` if the copy differs from its manifest; nothing is left in the backup folder then */
async function download(
  deps: RefillDependencies,
  backup: StoredBackup,
  copy: Copy,
  onBytes: (bytes: number) => void,
  context: RunContext,
): Promise<void> {
  const manifest = manifestInFolder(deps.cluster, backup, copy, context.clock.now());
  const writer = await deps.backupFolder.create({
    cluster: deps.cluster,
    finalName: manifest.file,
  });
  try {
    for await (const chunk of checkedChunks(deps, copy, manifest, onBytes, context))
      await writer.write(chunk);
    await writer.commit(manifest);
  } catch (error) {
    await writer.abort();
    throw error;
  }
}

/** @throws `verify.storedHash` if the copy differs from the file's manifest; the file is unchanged then */
async function replace(
  deps: RefillDependencies,
  file: BackupFile,
  copy: Copy,
  onBytes: (bytes: number) => void,
  context: RunContext,
): Promise<void> {
  // Someone may have put the right file back since it was found damaged.
  const source = folderSource(deps.backupFolder, file);
  const isIntact = await findStoredDamage(source, 'Verifying the checksum', context).then(
    (damage) => damage === undefined,
    () => false,
  );
  throwIfCancelled(context.signal);
  if (isIntact) return;
  await deps.replace(file.manifest.id, checkedChunks(deps, copy, file.manifest, onBytes, context));
}

/** Yields a copy's bytes. @throws `verify.storedHash` at their end, if they differ from the manifest */
async function* checkedChunks(
  deps: RefillDependencies,
  copy: Copy,
  manifest: Manifest,
  onBytes: (bytes: number) => void,
  { signal }: RunContext,
): AsyncGenerator<Buffer> {
  const hash = createHash('sha256');
  let bytes = 0;
  for await (const chunk of (await deps.open(copy)) as AsyncIterable<Buffer>) {
    throwIfCancelled(signal);
    bytes += chunk.length;
    if (bytes > manifest.bytes) break;
    hash.update(chunk);
    yield chunk;
    onBytes(bytes);
  }
  if (bytes !== manifest.bytes || hash.digest('hex') !== manifest.sha256.stored) {
    throw verifyErrors.storedHash({
      message: `The copy of ${manifest.file} at ${locationText(copy.location)} does not match its manifest.`,
    });
  }
}

/** The manifest of a missing file stays, because it has the newer label and pin. */
function manifestInFolder(cluster: string, backup: StoredBackup, copy: Copy, now: Date): Manifest {
  const isSameFile = ({ manifest }: BackupFile) =>
    manifest.id === copy.manifest.id && manifest.sha256.stored === copy.manifest.sha256.stored;
  const left = filesInFolder(backup).find(isSameFile);
  if (left !== undefined) return left.manifest;
  const { vault: _, takenOver: __, ...manifest } = copy.manifest;
  const locations = new Set(
    intactCopiesOf(backup)
      .filter((one) => isSameFile(one) && one.hidden === undefined)
      .map(({ location }) => location),
  );
  const copies = Array.from(locations, (at) => ({
    at,
    made: manifest.finished,
    ...(at === copy.location && { checked: now.toISOString() }),
  }));
  return { ...manifest, cluster, copies };
}
