import { isUtf8 } from 'node:buffer';
import {
  type RawName,
  rawToBytes,
  rawToShown,
  type ShownPath,
  shownToRaw,
} from '../../../../core/util/fileName';
import type { DataContent } from '../../../../core/model/incrementalData';
import {
  databaseFolderLines,
  mainFileOf,
  relatedFiles,
} from '../../../../core/operations/replace/relatedFiles';
import type { PlannedChange } from '../../../../core/model/plan';
import { info } from '../../../../core/model/planLines';
import { StepError } from '../../cluster/waitFor';
import { leftOutTest } from '../../../shared/excludedPaths';
import { volumeId } from '../../archive/storedData';
import type { DataPlanning, Fill } from './fill';
import { findSaved } from './savedFiles';

/** As in `Fill.paths`. Empty for the whole volume. */
export function pathIn(content: DataContent, { id }: PlannedChange): RawName {
  return shownToRaw(id.slice(content.id.length + 1));
}

/** @throws StepError if the snapshot lacks the path, which a restore would then delete */
export async function bytesOf(
  { content, excluded }: Fill,
  change: PlannedChange,
  planning: DataPlanning,
): Promise<number> {
  const name = rawToBytes(pathIn(content, change));
  if (name.length === 0) return content.bytes;
  if (!isUtf8(name)) throw new StepError('Its name is not UTF-8. Restore the folder above it.');
  const { signal } = planning.cluster;
  const saved = await findSaved(content, pathIn(content, change), planning, signal);
  // A folder that was left out may be stored empty.
  if (leftOutTest(excluded)(name.toString(), saved?.type === 'directory'))
    throw new StepError('The backup left it out, because of "claims.excludePaths".');
  if (saved === undefined) throw new StepError('The backup does not contain it. Check the path.');
  if (saved.type !== 'directory') return saved.type === 'file' ? saved.size : 0;
  const path = `${content.path}/${name.toString()}`;
  let bytes = 0;
  for await (const { type, size } of planning.data.entries({ ...content, path }, signal))
    if (type === 'file') bytes += size;
  return bytes;
}

/** Sets the paths of a fill: the chosen ones, and those that belong with them. */
export async function planFiles(
  fill: Fill,
  changes: readonly PlannedChange[],
  planning: DataPlanning,
): Promise<void> {
  const chosen = changes.map((change) => pathIn(fill.content, change));
  const mains = new Set(chosen.map(mainFileOf));
  const typeOf = async (path: RawName) =>
    (await findSaved(fill.content, path, planning, planning.cluster.signal))?.type;
  const paths = [...chosen];
  for (const main of mains) if ((await typeOf(main)) === 'file') paths.push(...relatedFiles(main));
  fill.paths = [...new Set(paths)];
  const written: ShownPath[] = [];
  for (const path of chosen)
    written.push(rawToShown(path) + ((await typeOf(path)) === 'directory' ? '/' : ''));
  fill.lines = await databaseFolderLines(
    volumeId(fill),
    written,
    planning.choices,
    async (path) => (await typeOf(shownToRaw(path))) !== undefined,
  );
  if (fill.paths.length > chosen.length)
    fill.lines.push(
      info(
        'kubernetes.relatedFiles',
        `If a selected file of ${volumeId(fill)} has a -wal, -shm or -journal, that is replaced or deleted too`,
      ),
    );
}
