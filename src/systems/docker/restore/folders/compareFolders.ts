import pLimit from 'p-limit';
import { isCancellation, messageOf } from '../../../../core/errors';
import type { CachedReads, PlannedChange } from '../../../../core/model/plan';
import type { RunContext } from '../../../../core/ports';
import type { FolderFacts, SourceContent } from '../../changes/model';
import type { VolumeRecords } from '../volumes/volumeState';
import type { TargetFolder } from '../../data/folders/write/targetFolder';
import type { TargetFolders } from './targetFolders';
import { engineId } from '../../cluster/engines';
import {
  type Candidate,
  compareRoots,
  type Comparing,
  MAX_EMPTY_BYTES,
  PARALLEL_COMPARISONS,
} from '../contents/compareRoots';
import { folderRoot, lookAtFolder } from '../contents/root';

/** Looks at the places of the backup's folders, and compares them within the same limit as volumes. */
export async function compareFolders(
  changes: readonly PlannedChange[],
  from: Comparing & { targets: TargetFolders; records: VolumeRecords },
  context: RunContext,
): Promise<{ folders: Map<string, FolderFacts>; cachedReads: CachedReads }> {
  const { targets, records } = from;
  const { source } = targets.input;
  const folders = new Map<string, FolderFacts>();
  const candidates: Candidate[] = [];
  const limit = pLimit(PARALLEL_COMPARISONS);
  const places = changes.flatMap(({ id, chosen, action }) => {
    const content = source.contents.get(id);
    if (content === undefined || !targets.has(id)) return [];
    if (action === 'cannot' && id.startsWith('folder/')) return [];
    const examined = limit(async () => {
      const target = await targets.find(id);
      return { target, facts: await examine(target, content, records, context) };
    });
    return { id, chosen, content, examined };
  });
  await Promise.allSettled(places.map(({ examined }) => examined));
  for (const { id, chosen, content, examined } of places) {
    try {
      const { target, facts } = await examined;
      folders.set(id, facts);
      const { bytes = Infinity, sha256 } = content;
      const isOpen = facts.state === 'empty' ? bytes <= MAX_EMPTY_BYTES : facts.state !== 'missing';
      if (content.loads !== undefined && facts.state === 'unknown') facts.state = 'differs';
      if (!chosen || !isOpen || content.loads !== undefined || facts.otherKind !== undefined)
        continue;
      const key = [engineId(target.machine.on), target.realPath, sha256].join(' ');
      candidates.push({ id, root: folderRoot(target), content, facts, key });
    } catch (error) {
      if (context.signal.aborted || isCancellation(error)) throw error;
      folders.set(id, { state: 'unknown', refusal: messageOf(error) });
    }
  }
  return { folders, cachedReads: await compareRoots(candidates, from, context) };
}

/** Finds out what exists at the path, without comparing it. */
async function examine(
  target: TargetFolder,
  { sha256 }: SourceContent,
  records: VolumeRecords,
  { signal }: RunContext,
): Promise<FolderFacts> {
  const { status, realPath, isExcluded, folder, machine } = target;
  if (status.state === 'unknown') throw status.error;
  const place = { realPath, isExcluded };
  if (status.state === 'missing') return { ...place, state: 'missing' };
  if (status.type === 'special')
    throw new Error(`${target.path} is a socket or a device. Restore it to another folder.`);
  const facts = { ...place, ...(status.type !== folder.Type && { otherKind: status.type }) };
  if ((await lookAtFolder(target, signal)) === 'empty') return { ...facts, state: 'empty' };
  const record = await records.read(engineId(machine.on), realPath);
  if (facts.otherKind !== undefined) return { ...facts, state: 'differs' };
  const isRestored = record?.sha256 === sha256;
  return { ...facts, state: isRestored ? 'restored' : 'unknown' };
}
