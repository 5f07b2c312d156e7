import { countDifferences } from '../core/contents/compare';
import { liveContents } from '../core/contents/liveContents';
import { openReader } from '../core/contents/openReader';
import { fromErrorInfo, isClusterBackupError, throwIfCancelled, toErrorInfo } from '../core/errors';
import type { ClusterParts } from '../core/operations/context';
import { planRestore } from '../core/operations/planRestore';
import type { PlanOptions } from '../core/operations/planRestore';
import type { StoredSource } from '../core/operations/source';
import { isDamageCode } from '../core/operations/verifySource';
import type { RestorePlan } from '../core/plan';
import { isItemised } from '../core/ports';
import type { Contents, PlainBytes, RunContext, Scratch } from '../core/ports';
import { plainBytes } from './plainBytes';
import { readThrough } from './readThrough';
import { scratchFiles } from './state/scratch';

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
  { reads, folder }: { reads: (scratch: () => Scratch) => PlainBytes; folder: string },
  context: RunContext,
): Promise<RestorePlan> {
  const { adapter, definition, format } = parts;
  const { choices, known } = options;
  const isAsked = definition.capabilities.inside?.live !== undefined;
  const isWhole = known === undefined && !isItemised(adapter, choices);
  const newest = isWhole && !isAsked ? await newestOther(parts, source) : undefined;
  if (!isWhole || !format.reader || (!isAsked && newest === undefined)) {
    const plan = await planRestore(source, parts, options, context);
    const { differences, comparedWith } = known ?? {};
    return {
      ...plan,
      ...(differences && { differences }),
      ...(comparedWith && { comparedWith }),
    };
  }
  const { scratch, close } = scratchFiles(folder);
  try {
    const reader = await format.reader(scratch(), reads(scratch));
    const reading = { ...parts, format: { ...format, checker: () => reader } };
    const plan = await planRestore(source, reading, options, context);
    if (plan.items.some(({ code }) => isDamageCode(code))) return plan;
    context.progress({ phase: 'Comparing the cluster with the backup' });
    const held = newest
      ? contentsOf(newest, parts, scratch, context)
      : liveContents(parts, scratch, context);
    const live = await held.catch((error: unknown) => {
      throwIfCancelled(context.signal);
      // The plan is valid without the comparison, for example for a cluster that has lost its leader.
      context.log.info(`The cluster could not be compared: ${toErrorInfo(error).message}`);
    });
    if (live === undefined) return plan;
    const differences = await countDifferences(live, reader.contents(), context.signal);
    const { created } = newest?.backup?.manifest ?? {};
    return { ...plan, differences, ...(created !== undefined && { comparedWith: created }) };
  } catch (error) {
    if (!isClusterBackupError(error) || error.code !== 'contents.noScratch') throw error;
    return await planRestore(source, parts, options, context);
  } finally {
    close();
  }
}

/** Comparing a larger backup would keep the user waiting. */
const MOST_COMPARED = 1e9;

/**
 * Returns the cluster's newest verified backup, unless that is the source. It represents a cluster whose live contents
 * can't be read.
 */
async function newestOther(
  { vault, name }: ClusterParts,
  { backup }: StoredSource,
): Promise<StoredSource | undefined> {
  const backups = await vault.list(name).catch(() => []);
  const newest = backups.find(
    ({ state, manifest }) => state === 'present' && manifest.verification?.result === 'ok',
  );
  if (newest === undefined || newest.manifest.id === backup?.manifest.id) return undefined;
  const { file, bytes } = newest.manifest;
  if (bytes > MOST_COMPARED) return undefined;
  return { name: file, size: bytes, backup: newest, open: () => vault.read(newest) };
}

async function contentsOf(
  source: StoredSource,
  { format, decryption, vault }: ClusterParts,
  scratch: () => Scratch,
  context: RunContext,
): Promise<Contents> {
  const ref = {
    kind: 'backup',
    vault: vault.location,
    id: source.backup?.manifest.id ?? '',
  } as const;
  const reads = plainBytes(source, ref, decryption, scratch, context);
  const reader = await openReader(format, scratch(), reads);
  const { error } = await readThrough(source, decryption, reader, context);
  if (error !== undefined) throw fromErrorInfo(error);
  return reader.contents();
}
