import type { Amount } from '../../../core/inventory';
import { dataOf, imagesOf, type SwarmManifest, type SwarmSummary, databaseDumpsOf } from './layout';
import { withTables } from '../../shared/databases/dumpContents';

/** Returns how much each completely stored volume, folder, dump and image has, by its ID. */
export function amountsOf(manifest: SwarmManifest, summary: SwarmSummary): Record<string, Amount> {
  const images = imagesOf(manifest);
  // A task's volume without a name is deleted with the task.
  const ofTasks = manifest.volumes.filter(({ mountedBy }) => mountedBy !== undefined);
  const databases = databaseDumpsOf(manifest);
  // A database is missed through its place.
  const transient = new Set([...images, ...ofTasks, ...databases].map(({ id }) => id));
  const incomplete = new Set(summary.incomplete?.map(({ folder }) => folder));
  const inFile = new Map(summary.contents.map((one) => [one.folder, one]));
  const inRepository = new Map(summary.incremental?.contents.map((one) => [one.id, one]));
  const amounts: Record<string, Amount> = {};
  for (const { id, folder } of [...dataOf(manifest), ...images]) {
    const pieces = inFile.get(folder);
    const content = pieces ?? inRepository.get(id);
    if (content === undefined || incomplete.has(folder) || manifest.halfRestored?.includes(id))
      continue;
    const amount = /^(dump|image)\//.test(id)
      ? { files: 1, bytes: content.bytes }
      : { files: content.files + content.links, bytes: pieces?.fileBytes ?? content.bytes };
    amounts[id] = { ...amount, ...(transient.has(id) && { isTransient: true }) };
  }
  for (const { id, database } of databases) {
    const amount = amounts[database.place];
    const contents = summary.databases?.[id];
    if (amount === undefined || database.hasFiles) continue;
    if (contents === undefined) Reflect.deleteProperty(amounts, database.place);
    else amounts[database.place] = withTables(amount, contents);
  }
  return amounts;
}
