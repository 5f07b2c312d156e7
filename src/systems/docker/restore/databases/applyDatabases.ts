import { coreErrors, messageOf, throwIfCancelled } from '../../../../core/errors';
import type { ChangeResult } from '../../../../core/model/model';
import type { PlannedChange } from '../../../../core/model/plan';
import type { PlaceWrite, RunContext } from '../../../../core/ports';
import { isActiveChange } from '../../../../core/model/restoreChoices';
import { databaseDumpsOf, type DatabaseDump } from '../../archive/layout';
import type { ContentSink } from '../../archive/walkArchive';
import type { Planning } from '../../changes/model';
import { readTarget, type LiveTarget } from '../../changes/target';
import type { DockerConnections } from '../../cluster/connections';
import { ensureDatabaseImage } from '../../data/databases/databaseContainer';
import { walkBackup } from '../../data/incremental/restore/walkBackup';
import { RunHelpers } from '../../helperContainers/runHelpers';
import { RestoreResults } from '../apply/results';
import type { ApplyRequest } from '../request';
import { runningUsers } from '../places/runningUsers';
import { loadSink, type LoadTarget } from './loadSink';
import { locate, planningFor, singleDatabaseOf } from './planDatabases';

/** Carries out the changes of `planDatabases`. The servers are stopped by then. */
export async function applyDatabases(
  swarm: DockerConnections,
  request: ApplyRequest,
  context: RunContext,
): Promise<ChangeResult[]> {
  const { changes, choices, source, replacement } = request;
  const results = new RestoreResults(changes);
  const helpers = new RunHelpers(swarm.journals, 'restore', context.log);
  const live = await readTarget(await swarm.reach(context.signal, context.log), context);
  /** Several servers can share a place, which is complete only with all of them. */
  const writes = new Map<string, { write: PlaceWrite; ids: string[] }>();
  const planning = planningFor(source, live, choices);

  const begin = async (dump: DatabaseDump, own: PlannedChange[]) => {
    const { on, place, ...found } = locateAgain(dump, planning, live);
    const image = await ensureDatabaseImage(on.engine, found.image, context);
    const beforeWriting = async () => {
      const write = await replacement.begin(place.id, {
        look: () => Promise.resolve('hasData'),
        runningUsers: () =>
          runningUsers(on, place.id, { action: 'update' }, live.target.definitions),
      });
      const ids = [...(writes.get(place.id)?.ids ?? []), ...own.map(({ id }) => id)];
      writes.set(place.id, { write, ids });
    };
    const singles = own.flatMap((change) => singleDatabaseOf(change, dump) ?? []);
    const host = { engine: on.engine, helpers: await helpers.on(on.engine), image };
    return {
      ...found,
      host,
      beforeWriting,
      only: singles.length > 0 ? singles : undefined,
    } satisfies LoadTarget;
  };

  const openSink = (folder: string): ContentSink | undefined => {
    const dump = databaseDumpsOf(source.manifest).find((one) => one.folder === folder);
    const own = changes.filter(
      (one) => isActiveChange(one) && `${one.id}/`.startsWith(`${dump?.id}/`),
    );
    if (dump === undefined || own.length === 0) return undefined;
    const from = { source, choices, context };
    return loadSink(
      dump,
      () => begin(dump, own),
      from,
      (outcome) => {
        throwIfCancelled(context.signal);
        for (const { id } of own) {
          if (Array.isArray(outcome)) {
            results.done(id, 'Loaded.');
            for (const problem of outcome) results.addProblem(id, problem);
          } else results.writeFailed(id, outcome);
        }
      },
    );
  };

  try {
    await walkBackup(request, context, { content: openSink });
  } catch (error) {
    throwIfCancelled(context.signal);
    if (writes.size === 0) throw error;
    results.markRestNotReached(messageOf(error));
  } finally {
    await helpers.close();
    for (const { write, ids } of writes.values()) {
      if (!ids.every((id) => results.isDone(id))) continue;
      await write.complete().catch((error: unknown) => {
        for (const id of ids) results.failed(id, messageOf(error));
      });
    }
  }
  return results.all();
}

function locateAgain(dump: DatabaseDump, planning: Planning, live: LiveTarget) {
  const found = locate(dump, planning);
  if (typeof found === 'string') throw coreErrors.planChanged({ message: found });
  const on = live.engines.get(found.node);
  if (on !== undefined) return { ...found, on };
  throw coreErrors.planChanged({ message: `The engine of ${found.node} is no longer connected.` });
}
