import { finished } from 'node:stream/promises';
import { messageOf } from '../../../core/errors';
import type { ChangeResult, RestoreChoices } from '../../../core/model/model';
import { blocker, warning } from '../../../core/model/planLines';
import type {
  EncryptedTempFile,
  ItemisedPlan,
  ItemisedRequest,
  RunContext,
} from '../../../core/ports';
import { REPLACE_BY_DEFAULT } from '../../../core/model/restoreChoices';
import { readKeys } from '../database/keyReader';
import { type KeyValue, pathOfKey } from '../database/keyValue';
import { compareCodeUnits } from '../../shared/jsonValues';
import { type ComparedObject, impossibleChange, plannedChange } from '../../shared/objects/changes';
import { carryOut, type ObjectStep, stepByStep } from '../../shared/objects/steps';
import { Selection } from '../../shared/objects/selection';
import type { EtcdCluster } from '../api/cluster';
import { alarmText, findWriteProblem } from '../status';
import { KeyWriter, OF_KUBERNETES } from './keyWriter';

/** Plans the restore of the selected keys. */
export async function planKeys(
  cluster: EtcdCluster,
  openTempFile: () => EncryptedTempFile,
  { open, content, choices }: ItemisedRequest,
  { signal }: RunContext,
): Promise<ItemisedPlan> {
  const selection = new Selection(choices);
  const chosen = new Map<string, KeyValue>();
  for await (const stored of readKeys(await open(), openTempFile())) {
    const path = pathOfKey(stored.key);
    if (!selection.has(path)) continue;
    selection.addBytes(stored.key.length + stored.value.length);
    chosen.set(path, stored);
  }
  const writer = await KeyWriter.open(cluster, [content], signal);
  const steps: ObjectStep[] = (choices.only ?? [])
    .filter(({ kind }) => ['namespace', 'cluster', 'release'].includes(kind))
    .map(({ kind, name }) => ({
      change: impossibleChange(`${kind}/${name}`, OF_KUBERNETES, choices),
    }));
  for (const [path, stored] of [...chosen].sort(([a], [b]) => compareCodeUnits(a, b)))
    steps.push(await planKey(writer, path, stored, choices, signal));
  const { alarms, clusterId, revision } = writer.member;
  return {
    items: alarms.map((alarm) =>
      (alarm === 'NOSPACE' ? blocker : warning)(
        'etcd.alarm',
        'The cluster has an alarm',
        alarmText(alarm, revision),
      ),
    ),
    changes: steps.map(({ change }) => change),
    conflictPolicies: REPLACE_BY_DEFAULT,
    clusterId: clusterId.toString(16),
    async apply(_, context) {
      // It fails if the backup is no longer the planned one.
      await finished((await open('verified')).resume());
      return withWriteProblem(
        await carryOut([stepByStep(steps)], context),
        cluster,
        context.signal,
      );
    },
  };
}

async function planKey(
  writer: KeyWriter,
  path: string,
  { value, lease }: KeyValue,
  choices: RestoreChoices,
  signal: AbortSignal,
): Promise<ObjectStep> {
  const compare = async (inner: AbortSignal): Promise<ComparedObject> => {
    const now = await writer.read(path, inner);
    const differences = now?.lease === lease ? ['value'] : ['value', 'lease'];
    return { index: now?.modRevision ?? 0, same: now?.value.equals(value) === true, differences };
  };
  const live = await compare(signal);
  const { reason, code } =
    (live.same ? undefined : await writer.obstacleOf(path, lease, signal)) ?? {};
  const written = { value, lease: code === 'leaseEnded' ? 0n : lease };
  const write = (inner: AbortSignal) => writer.write(path, written, live.index, inner);
  const object = { write, compare };
  const change = plannedChange(path, live, choices);
  if (reason === undefined) return { change, object };
  const refused = impossibleChange(path, reason, choices);
  if (code === undefined) return { change: refused };
  const decided = choices.accept?.includes(code) ? change : refused;
  return { change: { ...decided, reason, code, acceptable: true }, object };
}

/** Adds to the last written key whether etcd still accepts writes. */
async function withWriteProblem(
  results: ChangeResult[],
  cluster: EtcdCluster,
  signal: AbortSignal,
): Promise<ChangeResult[]> {
  const last = results.findLast(({ result }) => result === 'done');
  if (last === undefined) return results;
  try {
    const problem = await findWriteProblem(cluster, signal);
    if (problem !== undefined) last.problem = problem;
  } catch (error) {
    last.warning = `It is not known whether etcd accepts further writes. ${messageOf(error)}`;
  }
  return results;
}
