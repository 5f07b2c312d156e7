import type {
  ContentsObject,
  PreparedUndo,
  Undoer,
  UndoNote,
  UndoOutcome,
  UndoRequest,
} from '../../../core/ports';
import { defined } from '../../../core/util/defined';
import type { NomadConnections } from '../adapter';
import { type CheckedObject, ObjectChecks, type PlannedWrite } from './checks';
import { leaveReason, notAloneReason, parseObject, rankOf } from './kinds';
import { type Access, MISSING, type NomadObject } from './object';
import { ObjectWriter } from './writer';

interface Step extends PlannedWrite, Pick<CheckedObject, 'missingNamespace'> {
  object: NomadObject;
  /** The index that the object must have in the cluster. */
  index: number;
}

/** Undoes changes to jobs, variables and ACL policies, and the deletion of namespaces. */
export function createNomadUndoer(connections: NomadConnections): Undoer {
  return {
    version: (now) => String(indexOf(now)),
    wasRewritten: (to, now) => indexOf(to) !== indexOf(now),
    leaveReason: ({ kind }) => leaveReason(kind),
    otherKindReason: ({ kind, from, now }) => (from && !now ? notAloneReason(kind) : undefined),
    prepare: async (request, { signal }) =>
      prepare({ client: await connections.client(), signal }, request),
  };
}

function objectOf(stored: ContentsObject | undefined): NomadObject | undefined {
  return stored && parseObject(stored.kind, stored.original?.());
}

function indexOf(stored: ContentsObject | undefined): number {
  return objectOf(stored)?.index ?? 0;
}

async function prepare(access: Access, request: UndoRequest): Promise<PreparedUndo> {
  const namespaceAt = (path: string) => objectOf(request.from.find(path));
  const checks = new ObjectChecks(access, namespaceAt, request.choices.accept);
  const notes = new Map<string, UndoNote>();
  const steps: Step[] = [];
  for (const { path, kind, from, now } of request.writes) {
    const object = objectOf(from ?? now);
    if (object === undefined) {
      notes.set(path, { cannot: true, reason: notAloneReason(kind) });
      continue;
    }
    const checked = from ? await checks.check(object) : checkDeletion(object);
    notes.set(path, noteOf(path, checked));
    if (!checked.cannot)
      steps.push({ ...checked, path, kind, object, index: indexOf(now), isDeleted: !from });
  }
  steps.sort((a, b) => stepRank(a) - stepRank(b));
  return {
    notes,
    items: await checks.planLines(steps, request.reports),
    async write(report, { signal, log }, stop) {
      const writer = new ObjectWriter({ ...access, signal });
      const handled = new Set(steps.map(({ path }) => path));
      const createOnce = async (path: string | undefined): Promise<UndoOutcome | undefined> => {
        if (path === undefined || handled.has(path)) return undefined;
        handled.add(path);
        const namespace = namespaceAt(path);
        return namespace && writer.write(path, namespace, 0);
      };
      for (const { path, object, index, isDeleted, missingNamespace } of steps) {
        if (stop.aborted) return;
        const namespace = await createOnce(missingNamespace);
        if (namespace?.result === 'failed') {
          report(
            namespace.isUnknown
              ? {
                  path,
                  result: 'notReached',
                  message: `Its namespace may have been created. ${namespace.message ?? ''}`,
                  written: [namespace.path],
                }
              : { ...namespace, path },
          );
          continue;
        }
        const { warning, problem, difference, ...outcome } = await (isDeleted
          ? writer.delete(path, object)
          : writer.write(path, object, index));
        const message = [problem, difference, warning].filter(Boolean).join(' ') || undefined;
        if (message !== undefined) log.warn(`${path}: ${message}`);
        report({ ...outcome, ...defined({ message }) });
      }
    },
  };
}

function checkDeletion({ deletion: { reason, obstacle } }: NomadObject): CheckedObject {
  return { ...MISSING, reason: obstacle?.reason ?? reason, cannot: obstacle !== undefined };
}

function noteOf(path: string, checked: CheckedObject): UndoNote {
  const { reason, cannot, obstacle, missingNamespace, interruption } = checked;
  return {
    ...defined({ reason }),
    ...(cannot ? { cannot } : interruption && { [interruption]: [path] }),
    ...(obstacle?.code !== undefined && { blocker: obstacle.code, acceptable: true }),
    ...(missingNamespace !== undefined && {
      reason: `Its namespace is created first. ${reason ?? ''}`.trim(),
      affects: [missingNamespace],
    }),
  };
}

/** Jobs are purged first, to free their resources. What jobs read is deleted last. */
function stepRank({ kind, isDeleted }: Step): number {
  if (!isDeleted) return rankOf(kind);
  return kind === 'job' ? -1 : rankOf('job') + 1;
}
