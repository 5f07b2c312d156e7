import type { SnapshotReport } from '../../../core/ports';
import { defined } from '../../../core/util/defined';
import type { SwarmManifest, SwarmSummary } from './layout';

/** Returns the scope and the missing objects that an archive records, or undefined if it lacks nothing. */
export function leftOutOf(
  { parts, only, left, volumes, dumps = [] }: SwarmManifest,
  summary: SwarmSummary | undefined,
): SnapshotReport['leftOut'] {
  // An archive does not list the part `dumps` if no service has a dump command.
  const hasDefaultParts = parts.includes('definitions') && parts.includes('volumes');
  const scope = defined({ parts: hasDefaultParts ? undefined : parts, only });
  const ids = new Map([...volumes, ...dumps].map(({ folder, id }) => [folder, id]));
  const incomplete = [
    ...left
      .filter(({ reason }) => reason === 'notKept')
      .map(({ kind, node, name }) =>
        [kind, node, name].filter((one) => one !== undefined).join('/'),
      ),
    ...(summary?.incomplete ?? []).map(({ folder }) => ids.get(folder) ?? folder),
  ];
  const isPartial = Object.keys(scope).length > 0;
  if (!isPartial && incomplete.length === 0) return undefined;
  return { ...(isPartial && { scope }), ...(incomplete.length > 0 && { incomplete }) };
}
