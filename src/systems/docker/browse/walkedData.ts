import { textToShown } from '../../../core/util/fileName';
import type { DataContent, IncrementalData } from '../../../core/model/incrementalData';
import type { WalkedContent, WalkedData } from '../../../core/ports';
import { filesOfTar } from '../../../archives/tar/filesOfTar';
import { dataOf, imagesOf, type Definition, type SwarmManifest } from '../archive/layout';
import { folderSchema } from '../objects/folders/folder';
import { isLeftOutOf } from '../objects/folders/pathRules';
import { leftOutTest } from '../../shared/excludedPaths';

/** Says how the contents in repositories become the objects that they are in a backup in one file. */
export function walkedDataOf(
  manifest: SwarmManifest,
  { contents }: IncrementalData,
  definitions: readonly Definition[],
): WalkedData {
  const listed = new Set(dataOf(manifest).map(({ id }) => id));
  for (const { id } of [...imagesOf(manifest), ...(manifest.logs ?? [])]) listed.delete(id);
  const dumps = new Set(manifest.dumps?.map(({ id }) => id));
  const byId = new Map(definitions.map((one) => [one.id, one]));
  const walked = (stored: DataContent): WalkedContent => {
    const name = textToShown(stored.id);
    const definition = byId.get(stored.id);
    if (dumps.has(stored.id)) return { stored, name, form: 'stream' };
    const excluded = manifest.volumes.find(({ id }) => id === stored.id)?.excluded;
    if (excluded !== undefined) {
      const isExcluded = leftOutTest(excluded);
      const isLeftOut: WalkedContent['isLeftOut'] = ({ path, type }) =>
        type === 'block' || isExcluded(path.slice(stored.path.length + 1), type === 'directory');
      return { stored, name, form: 'folder', isLeftOut };
    }
    if (definition?.kind !== 'folder') return { stored, name, form: 'folder' };
    const folder = folderSchema.parse(definition.value);
    const isLeftOut = isLeftOutOf(folder);
    return {
      stored,
      name,
      form: folder.Type,
      isLeftOut: ({ path, type }) =>
        type === 'block' ||
        isLeftOut(`/${folder.Name}${path.slice(stored.path.length)}`, type === 'directory'),
    };
  };
  return {
    contents: contents.filter(({ id }) => listed.has(id)).map(walked),
    filesOfTar: (tar) => filesOfTar(tar, 'The tar from restic'),
  };
}
