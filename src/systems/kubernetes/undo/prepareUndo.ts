import type {
  PreparedUndo,
  RunContext,
  UndoNote,
  UndoOutcome,
  UndoRequest,
} from '../../../core/ports';
import { applicableEntries } from '../../../core/model/sheet';
import { defined } from '../../../core/util/defined';
import { counted, truncatedListText } from '../../../text/figures';
import { safetyScopeOf } from '../backup/safety';
import type { KubernetesClient } from '../connection/client';
import { parsePath } from '../objects/paths';
import { Cluster, isBeingDeleted, Refusal } from '../cluster/cluster';
import { differingFields, isSame } from '../cluster/differences';
import { type Found, readAll } from '../cluster/readAll';
import { planSteps } from '../restore/plan/planSteps';
import { endOf, JOBS_ANSWER } from '../restore/resources/jobs';
import { isOpen, isWritten, type Step } from '../restore/step';
import { type Outcome, writeSteps } from '../restore/write/writeSteps';
import type { KubernetesConnections } from '../connections';
import { guardStarts, unknownMarkLines } from '../restore/data/startGuard';
import { heldVersion } from '../data/site/holding';
import { DeletionRun } from './deleteObjects';
import { interruptionOf } from './interruption';
import { undoLines } from './lines';
import { type Deletion, planDeletions } from './planDeletions';
import { headerOf, isUnchanged, sourceOf } from './stored';
import { planDeletedData } from './deletedData';
import { asHeld } from '../objects/marks';

/** Creates and replaces as a restore does, and then deletes, so that nothing that is kept still needs a deleted object. */
export async function prepareUndo(
  connections: KubernetesConnections,
  request: UndoRequest,
  context: RunContext,
): Promise<PreparedUndo> {
  const { writes, now, isEncrypted } = request;
  const client = await connections.client();
  const dryRun = new Cluster(client, context.signal, 'dryRun');
  const { steps, items, changed } = await planUnchanged(client, request, context);
  await guardStarts(dryRun, connections.records, steps, { places: [], users: [] });
  const planned = await planDeletions(
    dryRun,
    writes.flatMap((one) => (one.from === undefined && one.now ? sourceOf(one.now) : [])),
    steps.filter(isWritten),
  );
  const chosen = steps.filter(({ isDependency }) => isDependency !== true);
  const notes = new Map(chosen.map((step) => [step.id, noteOfStep(step)]));
  for (const one of planned.deletions) notes.set(one.id, noteOfDeletion(one));
  for (const [path, reason] of planned.refused) notes.set(path, { cannot: true, reason });

  const deleted = new Set(planned.deletions.flatMap(({ id, cascade }) => [id, ...cascade.objects]));
  // Saving files needs restic and its image, which only incremental backups show to be there.
  const savesFiles =
    Boolean(connections.settings.incremental) ||
    (isEncrypted && request.reports.some(({ incremental }) => incremental));
  const data = await planDeletedData(dryRun, savesFiles ? deleted : []);
  const saved = [...data.places.map(({ id }) => id), ...data.running.keys()];
  const isUser = ({ id }: { id: string }) => data.users.some((user) => user.id === id);
  for (const step of steps.filter(isWritten).filter(isUser)) step.wanted = asHeld(step.wanted);
  const lost = [...chosen.flatMap((one) => (isWritten(one) && one.live ? one.id : [])), ...deleted];
  const isSaved = (path: string) => isEncrypted || parsePath(path)?.resource !== 'secrets';
  const overwritten = lost.filter(isSaved);
  const created = chosen.flatMap(({ id, action }) => (action === 'create' ? id : []));
  const unsaved = lost.filter((path) => !isSaved(path));
  const asWritten = new Map<string, Found>(chosen.map(({ id, wanted }) => [id, wanted]));
  const { uid, ca, server } = headerOf(now).cluster;
  return {
    items: [...items, ...unknownMarkLines(steps), ...undoLines(request, planned, unsaved, data)],
    notes,
    clusterId: uid ?? ca ?? server,
    safetyScopes: {
      before: safetyScopeOf({ created: [...created, ...unsaved], overwritten }),
      after: safetyScopeOf({ created: [...created, ...lost], overwritten: [] }),
    },
    ...(saved.length > 0 && {
      deletedData: safetyScopeOf({ created: [], overwritten: saved }),
      data: {
        places: data.places,
        users: data.users,
        records: (await connections.records.find(context.signal)).records,
      },
    }),
    async write(report, writing, stop) {
      for (const path of changed) report({ path, result: 'conflict' });
      const cluster = new Cluster(client, writing.signal, 'write');
      for (const step of steps.filter(isUser))
        step.live &&= await heldVersion(cluster, step, step.live);
      for (const one of planned.deletions.filter(isUser))
        one.object = await heldVersion(cluster, one, one.object);
      await writeAndReport(client, steps, report, writing, stop);
      // The cluster gives these a new address or volume.
      const adapted = chosen.filter((step) =>
        step.notes.some(({ topic }) => topic === 'address' || topic === 'newVolume'),
      );
      for (const [path, found] of await readAll(cluster, adapted)) asWritten.set(path, found);
      await new DeletionRun(cluster, planned, report, writing, stop).run();
    },
    isAsWritten(path, after) {
      if (after === undefined) return Promise.resolve(deleted.has(path));
      const { ref, object } = sourceOf(after);
      const written = asWritten.get(path);
      return Promise.resolve(
        written !== undefined && !(written instanceof Refusal) && isSame(ref, written, object),
      );
    },
  };
}

/** Planning reads each object again, and must not take a later version for the compared one. */
async function planUnchanged(
  client: KubernetesClient,
  { writes, now, choices }: UndoRequest,
  context: RunContext,
) {
  const changed = new Set<string>();
  for (;;) {
    const sources = writes.flatMap(({ path, from }) =>
      from && !changed.has(path) ? sourceOf(from) : [],
    );
    const plan = await planSteps(client, sources, { ...choices, conflict: 'replace' }, context);
    const late = plan.steps.filter((step) => {
      if (step.isDependency === true || !isOpen(step)) return false;
      const compared = now.find(step.id);
      return !isUnchanged(compared && sourceOf(compared), step.live);
    });
    if (late.length === 0) return { ...plan, changed };
    for (const { id } of late) changed.add(id);
  }
}

/** The steps that planning has added for this one, such as binding a volume again. */
function addedFor({ needs }: Step): Step[] {
  return needs.filter((one) => one.isDependency === true && isWritten(one));
}

function noteOfStep(step: Step): UndoNote {
  const { action, code, acceptable } = step;
  if (action === 'leave') return { cannot: true, reason: unwrittenReason(step) };
  const reason = step.notes.flatMap(({ text }) => text || []).join(' ');
  const affects = addedFor(step).map(({ id }) => id);
  return {
    ...defined({ reason: reason || undefined, blocker: code, acceptable }),
    ...(isWritten(step) ? interruptionOf(step) : { cannot: true }),
    ...(affects.length > 0 && { affects }),
  };
}

/** Why an object differs from the backup, although it is already as a restore would write it. */
function unwrittenReason({ ref, object, wanted }: Step): string {
  const fields = differingFields(ref, object, wanted).map(({ path }) => path);
  if (ref.resource === 'jobs.batch' && fields.includes('spec.suspend')) {
    return endOf(object) === undefined
      ? `It stays suspended. To run it, add --answer ${JOBS_ANSWER}=run.`
      : 'It stays suspended, because it had ended and would run again.';
  }
  return fields.length === 0
    ? 'It differs only in what an undo does not write, such as its API version.'
    : `It differs only in values that it keeps in this cluster: ${truncatedListText(fields)}.`;
}

function noteOfDeletion({ object, cascade: { objects }, losses }: Deletion): UndoNote {
  const reason = applicableEntries([
    isBeingDeleted(object) && 'It is already being deleted, and the undo waits for that.',
    objects.length > 0 && `The cluster deletes ${counted(objects.length, 'object')} with it.`,
  ]).join(' ');
  return {
    ...(reason !== '' && { reason }),
    ...(losses.length > 0 && { deletes: losses }),
  };
}

/** A change is done only when the steps that were added for it are done too. */
async function writeAndReport(
  client: KubernetesClient,
  steps: readonly Step[],
  report: (outcome: UndoOutcome) => void,
  context: RunContext,
  stop: AbortSignal,
): Promise<void> {
  const outcomes = new Map<Step, Outcome>();
  const waiting = new Map<Step, Outcome>();
  const take = (ended: Step, outcome: Outcome) => {
    (ended.isDependency === true ? outcomes : waiting).set(ended, outcome);
    for (const [step, { result, message, isUnknown }] of waiting) {
      const added = addedFor(step);
      if (added.some((one) => !outcomes.has(one))) continue;
      waiting.delete(step);
      const path = step.id;
      const failed = added.find((one) => outcomes.get(one)?.result !== 'done');
      if (result === 'left') report({ path, result: 'conflict' });
      else if (result === 'done' && failed !== undefined) {
        const why = `${failed.id}: ${outcomes.get(failed)?.message ?? ''}`;
        report({ ...outcomes.get(failed), path, result: 'failed', message: why, written: [path] });
      } else report({ path, result, ...defined({ message, isUnknown }) });
    }
  };
  await writeSteps(client, steps, take, context, { stop });
}
