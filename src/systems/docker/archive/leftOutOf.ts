import type { SnapshotReport } from '../../../core/ports';
import { selectorOfId } from '../../../core/model/restoreChoices';
import { defined } from '../../../core/util/defined';
import { type SwarmManifest, type SwarmSummary, streamsOf } from './layout';

/** Returns the scope, the missing objects and the mounted folders that an archive records, if it has any. */
export function leftOutOf(
  manifest: SwarmManifest,
  summary: SwarmSummary | undefined,
): SnapshotReport['leftOut'] {
  const { parts, left, volumes, folders: mounted = [], halfRestored } = manifest;
  const only = manifest.files?.map(selectorOfId) ?? manifest.only;
  // An archive does not list the part `dumps` if no service has a dump command.
  const hasDefaultParts = parts.includes('definitions') && parts.includes('volumes');
  const scope = defined({ parts: hasDefaultParts ? undefined : parts, only });
  const ids = new Map(
    [...volumes, ...mounted, ...streamsOf(manifest)].map(({ folder, id }) => [folder, id]),
  );
  const incomplete = [
    ...left
      .filter(({ reason }) => reason === 'notKept')
      .map(({ kind, node, name }) =>
        [kind, node, name].filter((one) => one !== undefined).join('/'),
      ),
    ...(summary?.incomplete ?? [])
      .map(({ folder }) => ids.get(folder) ?? folder)
      .filter((id) => !summary?.unneeded?.includes(id)),
    ...(halfRestored ?? []),
  ];
  const isPartial = Object.keys(scope).length > 0;
  const folders = [
    ...mounted.map(({ node, name }) => ({ node, path: `/${name}` })),
    ...left.flatMap(({ node = '', name, undecided }) =>
      undecided === undefined ? [] : { node, path: `/${name}`, undecided },
    ),
  ];
  const found = {
    ...(isPartial && { scope }),
    ...(incomplete.length > 0 && { incomplete }),
    ...defined({ halfRestored }),
    ...(only === undefined && folders.length > 0 && { folders }),
  };
  return Object.keys(found).length === 0 ? undefined : found;
}
