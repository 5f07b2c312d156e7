import { countDifferences } from '../../core/contents/compare';
import type { Difference } from '../../core/contents/compare';
import { readLiveContents } from '../../core/contents/liveContents';
import { openContentsReader } from '../../core/contents/openReader';
import {
  fromErrorInfo,
  isClusterBackupError,
  throwIfCancelled,
  toErrorInfo,
} from '../../core/errors';
import type { ClusterParts } from '../../core/operations/clusterParts';
import { planRestore } from '../../core/operations/restore/planRestore';
import type { PlanOptions } from '../../core/operations/restore/planRestore';
import type { StoredSource } from '../../core/operations/storedSource';
import { isDamageCode } from '../../core/operations/verify/verifySource';
import type { DifferingPaths, RestorePlan } from '../../core/plan';
import { isItemised } from '../../core/ports';
import type { Contents, ReadPlainRanges, RunContext, EncryptedTempFile } from '../../core/ports';
import { createPlainBytesReader } from '../decryptedBytes';
import { readToEnd } from '../readToEnd';
import { createTempFileSet } from '../state/encryptedTempFile';

/**
 * Plans a restore. If it replaces a whole cluster whose contents can be listed, the plan also counts the differences by
 * object. The backup is still read only once.
 *
 * @param reads creates the function that reads byte ranges of the backup
 * @param folder for temporary files
 */
export async function planWithDifferences(
  source: StoredSource,
  parts: ClusterParts,
  options: PlanOptions,
  {
    reads,
    folder,
  }: { reads: (openTempFile: () => EncryptedTempFile) => ReadPlainRanges; folder: string },
  context: RunContext,
): Promise<RestorePlan> {
  const { adapter, definition, format } = parts;
  const { choices, known } = options;
  const canReadLive = definition.capabilities.inside?.live !== undefined;
  const isFullRestore = known === undefined && !isItemised(adapter, choices);
  const newest =
    isFullRestore && !canReadLive ? await findNewestOtherBackup(parts, source) : undefined;
  if (!isFullRestore || !format.reader || (!canReadLive && newest === undefined)) {
    const plan = await planRestore(source, parts, options, context);
    const { differences, differingPaths, comparedWith } = known ?? {};
    return {
      ...plan,
      ...(differences && { differences }),
      ...(differingPaths && { differingPaths }),
      ...(comparedWith && { comparedWith }),
    };
  }
  const { openTempFile, close } = createTempFileSet(folder);
  try {
    const reader = await format.reader(openTempFile(), reads(openTempFile));
    const reading = { ...parts, format: { ...format, checker: () => reader } };
    const plan = await planRestore(source, reading, options, context);
    if (plan.items.some(({ code }) => isDamageCode(code))) return plan;
    context.progress({ phase: 'Comparing the cluster with the backup' });
    const currentContents = newest
      ? readBackupContents(newest, parts, openTempFile, context)
      : readLiveContents(parts, openTempFile, context);
    const live = await currentContents.catch((error: unknown) => {
      throwIfCancelled(context.signal);
      // The plan is valid without the comparison, for example for a cluster that has lost its leader.
      context.log.info(`The cluster could not be compared: ${toErrorInfo(error).message}`);
    });
    if (live === undefined) return plan;
    const differingPaths: DifferingPaths = { added: [], removed: [], changed: [] };
    const addPath = ({ change, path }: Difference) => {
      if (differingPaths[change].length < MAX_PATHS) differingPaths[change].push(path);
    };
    const differences = await countDifferences(live, reader.contents(), context.signal, addPath);
    const { created } = newest?.backup?.manifest ?? {};
    return {
      ...plan,
      differences,
      differingPaths,
      ...(created !== undefined && { comparedWith: created }),
    };
  } catch (error) {
    if (!isClusterBackupError(error) || error.code !== 'contents.noScratch') throw error;
    return await planRestore(source, parts, options, context);
  } finally {
    close();
  }
}

/** A plan names up to this many added, removed and changed objects each. */
const MAX_PATHS = 200;

/** Comparing a larger backup would keep the user waiting. */
const MAX_COMPARED_BYTES = 1e9;

/**
 * Returns the cluster's newest verified backup, unless that is the source. It represents a cluster whose live contents
 * can't be read.
 */
async function findNewestOtherBackup(
  { vault, name }: ClusterParts,
  { backup }: StoredSource,
): Promise<StoredSource | undefined> {
  const backups = await vault.list(name).catch(() => []);
  const newest = backups.find(
    ({ state, manifest }) => state === 'present' && manifest.verification?.result === 'ok',
  );
  if (newest === undefined || newest.manifest.id === backup?.manifest.id) return undefined;
  const { file, bytes } = newest.manifest;
  if (bytes > MAX_COMPARED_BYTES) return undefined;
  return { name: file, size: bytes, backup: newest, open: () => vault.read(newest) };
}

async function readBackupContents(
  source: StoredSource,
  { format, decryption, vault }: ClusterParts,
  openTempFile: () => EncryptedTempFile,
  context: RunContext,
): Promise<Contents> {
  const ref = {
    kind: 'backup',
    vault: vault.location,
    id: source.backup?.manifest.id ?? '',
  } as const;
  const reads = createPlainBytesReader(source, ref, decryption, openTempFile, context);
  const reader = await openContentsReader(format, openTempFile(), reads);
  const { error } = await readToEnd(source, decryption, reader, context);
  if (error !== undefined) throw fromErrorInfo(error);
  return reader.contents();
}
