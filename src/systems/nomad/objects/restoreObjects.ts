import type { Readable } from 'node:stream';
import type { RestoreChoices } from '../../../core/model/model';
import type { ObjectChange } from '../../../core/model/changeTypes';
import { info } from '../../../core/model/planLines';
import type { ItemisedPlan, ItemisedRequest, ObjectVisitor, RunContext } from '../../../core/ports';
import { isActiveChange, REPLACE_BY_DEFAULT } from '../../../core/model/restoreChoices';
import { changeAt, impossibleChange, plannedChange } from '../../shared/objects/changes';
import { carryOut, type ObjectStep, stepByStep } from '../../shared/objects/steps';
import { Selection, walkObjects } from '../../shared/objects/selection';
import type { NomadClient } from '../api/client';
import { NomadWalker } from '../contents/walker';
import { type CheckedObject, ObjectChecks, type PlannedWrite } from './checks';
import { leaveReason, notAloneReason, parseObject, rankOf } from './kinds';
import { MISSING, type NomadObject } from './object';
import { variableLines } from './readers';
import { ObjectWriter } from './writer';

/** Plans a restore of the selected objects, and of their namespaces if those are missing. */
export async function planObjects(
  client: NomadClient,
  { content, choices, open }: ItemisedRequest,
  context: RunContext,
): Promise<ItemisedPlan> {
  context.progress({ phase: 'Reading the selected objects from the backup' });
  const { kinds, objects } = await readSelected(await open('verified'), choices);
  const access = { client, signal: context.signal };
  const checks = new ObjectChecks(access, (path) => objects.get(path), choices.accept);
  const changes = new Map<string, ObjectChange>();
  const writes: PlannedWrite[] = [];
  for (const [path, kind] of kinds) {
    context.progress({
      phase: 'Comparing with the cluster',
      done: changes.size,
      total: kinds.size,
    });
    const object = objects.get(path);
    const checked = object && (await checks.check(object));
    const change = checked
      ? changeOf(path, checked, choices)
      : otherChange(path, kind, kinds, choices);
    changes.set(path, change);
    const namespace = change.chosen ? checked?.missingNamespace : undefined;
    if (namespace !== undefined) {
      const reason = 'Selected objects need it.';
      changes.set(namespace, plannedChange(namespace, { ...MISSING, reason }, choices));
    }
    if (isActiveChange(change))
      writes.push({
        path,
        kind,
        unplaced: checked?.unplaced ?? [],
        lacksClaims: checked?.lacksClaims,
      });
  }
  const writer = new ObjectWriter(access);
  const steps = [...changes.values()]
    .sort((a, b) => rankOf(a.kind) - rankOf(b.kind))
    .map((change): ObjectStep => {
      const object = objects.get(change.id);
      if (object === undefined) return { change };
      const write = () => writer.write(change.id, object, Number(change.version ?? 0));
      return { change, object: { write, compare: () => object.compare(access, true) } };
    });
  return {
    changes: steps.map(({ change }) => change),
    conflictPolicies: REPLACE_BY_DEFAULT,
    items: [
      ...(await checks.planLines(writes, [content])),
      ...(await variableLines(
        access,
        writes.map(({ path }) => path),
        objects,
      )),
      info(
        'nomad.rest',
        'Everything else in the cluster stays as it is',
        "A job's variables are restored only if you select them too.",
      ),
    ],
    apply: (_, applying) => carryOut([stepByStep(steps)], applying),
  };
}

function changeOf(path: string, checked: CheckedObject, choices: RestoreChoices): ObjectChange {
  const { same, cannot, obstacle, missingNamespace, reason = '' } = checked;
  if (same) return { ...changeAt(path, choices), action: 'leave' };
  if (missingNamespace !== undefined && !changeAt(missingNamespace, choices).chosen)
    return impossibleChange(
      path,
      `Its namespace is missing. Select ${missingNamespace} too.`,
      choices,
    );
  return {
    ...(cannot ? impossibleChange(path, reason, choices) : plannedChange(path, checked, choices)),
    ...(obstacle?.code !== undefined && { code: obstacle.code, acceptable: true }),
  };
}

function otherChange(
  path: string,
  kind: string,
  selected: ReadonlyMap<string, string>,
  choices: RestoreChoices,
): ObjectChange {
  const job = path.replace(/^source\//, 'job/');
  if (kind === 'source' && !selected.has(job))
    return impossibleChange(path, `A source is restored with its job. Select ${job}.`, choices);
  const reason = leaveReason(kind);
  return reason === undefined
    ? impossibleChange(path, notAloneReason(kind), choices)
    : { ...changeAt(path, choices), action: 'leave', reason };
}

/** `kinds` has the selected paths. `objects` has those that can be written, all namespaces, and the variables that selected jobs read. */
async function readSelected(snapshot: Readable, choices: RestoreChoices) {
  const selection = new Selection(choices);
  const kinds = new Map<string, string>();
  const objects = new Map<string, NomadObject>();
  // A snapshot has its jobs before its variables.
  const read = new Set<string>();
  const createWalker = (visitor: ObjectVisitor) => new NomadWalker(visitor);
  await walkObjects(snapshot, createWalker, ({ path, kind, original }) => {
    if (selection.has(path)) kinds.set(path, kind);
    else if (kind !== 'namespace' && !read.has(path)) return;
    const object = parseObject(kind, original);
    selection.addBytes(path.length + (object && original ? original.length : 0));
    if (object !== undefined) objects.set(path, object);
    for (const variable of object?.variables ?? []) read.add(variable);
  });
  return { kinds, objects };
}
