import { createHash } from 'node:crypto';
import type { IncrementalData } from '../../../core/model/incrementalData';
import { snapshotErrors } from '../../../archives/snapshotErrors';
import { dataOf, type ContentSummary, type SwarmManifest, type SwarmSummary } from './layout';
import { isIncremental } from './versions';

/** Describes the contents in repositories like those in the file. `sha256` identifies a content, but no tar has it. */
export function dataSummaries(
  manifest: SwarmManifest,
  data: IncrementalData | undefined,
): ContentSummary[] {
  const stored = new Map(data?.contents.map((one) => [one.id, one]));
  return dataOf(manifest).flatMap(({ id, folder }) => {
    const content = stored.get(id);
    if (content === undefined) return [];
    const { snapshot, path, bytes, files, directories, links, special } = content;
    const sha256 = createHash('sha256')
      .update(snapshot + path)
      .digest('hex');
    return {
      folder,
      sha256,
      bytes,
      pieces: 0,
      files,
      directories,
      links,
      special,
      fileBytes: bytes,
    };
  });
}

/** @throws `snapshot.badSummary` unless an incremental backup has a snapshot or a reason for each of its contents */
export function assertDataListed(
  manifest: SwarmManifest,
  { incremental, incomplete }: SwarmSummary,
): void {
  if (isIncremental(manifest) !== (incremental !== undefined))
    throw snapshotErrors.badSummary({ message: 'summary.json is that of another version.' });
  if (incremental === undefined) return;
  const stored = new Set(incremental.contents.map(({ id }) => id));
  const failed = new Set(incomplete?.map(({ folder }) => folder));
  const lacking = dataOf(manifest).find(({ id, folder }) => !stored.has(id) && !failed.has(folder));
  if (lacking !== undefined)
    throw snapshotErrors.badSummary({
      message: `summary.json names no snapshot for ${lacking.id}.`,
    });
}
