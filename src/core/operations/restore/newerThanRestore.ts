// Going back from a restore is an undo until now, or a restore of the safety backup. Neither has a later backup that
// would show conflicts, so both compare the cluster with the backup that was restored.
import { truncatedListText } from '../../../text/figures';
import { throwIfCancelled } from '../../errors';
import { featuresOf } from '../../model/formatVersions';
import type { BackupScope, Manifest } from '../../model/model';
import type { PlanLine } from '../../model/plan';
import { warning } from '../../model/planLines';
import type { ClusterDependencies, Contents, RunContext } from '../../ports';
import { findWayBack } from './recordDetails';
import { areSame } from '../sameVersion';

const CODE = 'core.undoNewer';

export const isNewerThanRestoreLine = ({ code }: PlanLine): boolean => code === CODE;

export interface ContentsReaders {
  readCluster: (scope?: BackupScope) => Promise<Contents>;
  openBackup: (id: string) => Promise<Contents>;
}

interface GoingBack extends ContentsReaders {
  /** Of the backup that the plan goes back to. */
  manifest: Manifest | undefined;
  /** The objects that the plan writes or deletes. */
  paths: readonly string[];
}

/** Warns of the objects that no longer have the values that the restore gave them. */
export async function newerThanRestoreLine(
  { manifest, paths, readCluster, openBackup }: GoingBack,
  deps: ClusterDependencies,
  { signal }: RunContext,
): Promise<PlanLine | undefined> {
  const { name, adapter, definition } = deps;
  const { undo } = definition.capabilities;
  if (manifest?.cluster !== name || undo === undefined || paths.length === 0) return undefined;
  const record = await findWayBack(deps, manifest);
  if (record === undefined) return undefined;
  const undoer = await undo.undoer(adapter.connections);
  if (undoer.restoresExactly !== true) return undefined;

  // A failure must not keep the user from going back.
  const ignoreFailure = () => throwIfCancelled(signal);
  const restored =
    record.restored === undefined
      ? undefined
      : await openBackup(record.restored).catch(ignoreFailure);
  if (restored === undefined) return notKnownLine("the restored backup can't be read here");
  const scope =
    featuresOf(manifest.version).savedPart === 'objects' ? { objects: [...paths] } : undefined;
  const now = await readCluster(scope).catch(ignoreFailure);
  if (now === undefined) return notKnownLine("the contents of the cluster can't be read");

  const written = new Set(record.revert?.by === 'undo' ? record.revert.paths : paths);
  const newer: string[] = [];
  for (const path of paths.filter((planned) => written.has(planned))) {
    const current = now.find(path);
    const asRestored = restored.find(record.renamed?.[path] ?? path);
    // `undoer` can't compare other kinds, and the cluster changes some of them by itself, such as health checks.
    const kind = (current ?? asRestored)?.kind ?? '';
    if (undo.kinds.includes(kind) && !(await areSame(undoer, current, asRestored)))
      newer.push(path);
  }
  if (newer.length === 0) return undefined;
  return warning(
    CODE,
    'Going back also discards changes that are newer than the restore',
    `Changed after the restore: ${truncatedListText(newer)}. Check whether you still need these values.`,
    { prominent: true },
  );
}

function notKnownLine(reason: string): PlanLine {
  return warning(
    CODE,
    'Values that were written after the restore are lost too',
    `It is not known whether there are any, because ${reason}. Check the objects first.`,
  );
}
