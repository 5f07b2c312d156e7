import { isDeepStrictEqual } from 'node:util';
import { coreErrors, isCancellation } from '../../../core/errors';
import type { ChangeResult } from '../../../core/model/model';
import type { ItemisedPlan, ItemisedRequest, OpenedRestore, RunContext } from '../../../core/ports';
import { defined } from '../../../core/util/defined';
import { cancelledAfter, unknownResults } from '../../shared/objects/outcomes';
import { withSharePaths } from '../changes/shares';
import { buildRestoreSource } from '../changes/source';
import type { DockerConnections } from '../cluster/connections';
import { openSavedBackup, type SavedBackup } from '../data/incremental/restore/walkBackup';
import { KeptSelections } from '../data/keptSelections';
import { withCloneLines } from './clone/cloneLines';
import { StackClone } from './clone/stackClone';
import { applyDatabases } from './databases/applyDatabases';
import { planDatabases, selectsDatabases } from './databases/planDatabases';
import { applyDumps, planDumps, selectsOnlyDumps } from './dumps/restoreDumps';
import { moveBlockers, moveFolders } from './folders/moveFolders';
import { withTargetPaths } from './folders/targetNames';
import { assertDataPresent } from './plan/neededData';
import { planSelection } from './planChanges';
import { prepareData } from './prepareData';
import type { ApplyRequest, ResolvedRequest, WriteRequest } from './request';
import { applyObjects } from './restoreRun';
import { withSavedFiles } from './singleFiles/fromSafetyBackup';
import { applyFiles, planFiles, selectsVolumeFiles } from './singleFiles/restoreFiles';

/** A plan, with the writer for its changes. */
type PlanWithWriter = ItemisedPlan & {
  write: (request: WriteRequest, context: RunContext) => Promise<ChangeResult[]>;
};

/**
 * Resolves the backup and the selection for the target, with its paths, and with the folders and the stack that the user has moved or renamed.
 *
 * @throws `core.planChanged` if the backup is not the one that was verified; `docker.*`, `restic.*`
 */
export async function openRestore(
  swarm: DockerConnections,
  given: ItemisedRequest,
  context: RunContext,
): Promise<OpenedRestore> {
  const backup = await openSavedBackup(given, context);
  const clone = StackClone.of(backup, given.choices);
  if (clone === undefined) return resolveRestore(swarm, given, backup, context);
  const choices = clone.choices(given.choices);
  const content = clone.backup.report;
  const request = { ...given, content, choices, payloads: clone.withClonedKeys(given.payloads) };
  const opened = await resolveRestore(swarm, request, clone.backup, context);
  const { source } = opened;
  if (source.manifest.files !== undefined || selectsVolumeFiles(choices.only, source))
    throw coreErrors.unsupported({
      message: "Single files can't be restored into a renamed stack.",
      next: 'Restore the whole volume or folder from a backup that has all its files.',
    });
  return {
    ...opened,
    content,
    async plan(planning) {
      const plan = await opened.plan(planning);
      const changes = clone.withOrigins(plan.changes);
      return {
        choices,
        ...plan,
        ...withCloneLines(plan.items, { clone, source, changes, choices }),
      };
    },
  };
}

async function resolveRestore(
  swarm: DockerConnections,
  given: ItemisedRequest,
  backup: SavedBackup,
  context: RunContext,
): Promise<OpenedRestore & Pick<ResolvedRequest, 'source'>> {
  const inBackup = buildRestoreSource(backup.head, given.content, given.choices);
  const [saved, named] = await withTargetPaths(swarm, inBackup, given.choices, context);
  const choices = withSavedFiles(withSharePaths(named, saved), saved);
  const kept = new KeptSelections(swarm.state, given.listings);
  const request = { ...given, choices, backup, kept, saved, source: moveFolders(saved, choices) };
  const { only, except, conflicts } = choices;
  const respelled = { ...given.choices, ...defined({ only, except, conflicts }) };
  return {
    source: request.source,
    verifyData: (changes, verifying) => prepareData(swarm, { ...request, changes }, verifying),
    async plan(planning) {
      await kept.verify();
      const { write, ...plan } = await planWithWriter(swarm, request, planning);
      const { changes } = plan;
      await assertDataPresent(changes, backup);
      return {
        ...plan,
        listings: { ...backup.listings.kept, ...kept.listings },
        ...(!isDeepStrictEqual(respelled, given.choices) && { choices: respelled }),
        async apply(access, applying) {
          const stream = await given.open('compared');
          const writing = { ...request, ...access, choices: respelled, changes, stream };
          return write(writing, applying);
        },
      };
    },
  };
}

async function planWithWriter(
  swarm: DockerConnections,
  request: ResolvedRequest,
  context: RunContext,
): Promise<PlanWithWriter> {
  const { saved, source, choices } = request;
  if (selectsOnlyDumps(choices.only) && selectsDatabases(source, choices)) {
    return {
      ...(await planDatabases(swarm, source, request, context)),
      write: (writing, applying) =>
        applyDatabases(swarm, replacing(writing), applying).catch((error: unknown) => {
          throw isCancellation(error) ? cancelledAfter(unknownResults(writing.changes)) : error;
        }),
    };
  }
  if (selectsOnlyDumps(choices.only)) {
    return {
      ...(await planDumps(swarm, source, request, context)),
      write: (writing, applying) => applyDumps(swarm, writing, applying),
    };
  }
  if (selectsVolumeFiles(choices.only, source)) {
    const { changes, items, ...plan } = await planFiles(swarm, source, request, context);
    return {
      ...plan,
      changes,
      items: [...moveBlockers(saved, choices), ...items],
      write: (writing, applying) => applyFiles(swarm, { ...replacing(writing), changes }, applying),
    };
  }
  return {
    ...(await planSelection(swarm, request, context)),
    write: (writing, applying) => applyObjects(swarm, replacing(writing), applying),
  };
}

function replacing({ replacement, ...request }: WriteRequest): ApplyRequest {
  if (replacement === undefined) throw new Error('Data is written only through a replacement');
  return { ...request, replacement };
}
