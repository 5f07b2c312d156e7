import { finished } from 'node:stream/promises';
import { messageOf } from '../../../core/errors';
import type { RestoreChoices } from '../../../core/model/model';
import type { ObjectChange } from '../../../core/model/changeTypes';
import type { PlannedChange } from '../../../core/model/plan';
import { blocker, warning } from '../../../core/model/planLines';
import type { EncryptedTempFile, ItemisedAdapter } from '../../../core/ports';
import { REPLACE_BY_DEFAULT } from '../../../core/model/restoreChoices';
import { readKeys } from '../database/keyReader';
import { type KeyValue, pathOfKey } from '../database/keyValue';
import { compareCodeUnits } from '../../shared/jsonValues';
import { impossibleChange, plannedChange, writeChanges } from '../../shared/objects/changes';
import { Selection } from '../../shared/objects/selection';
import type { EtcdCluster } from '../api/cluster';
import { alarmText, findWriteProblem } from '../status';
import { KeyWriter, OF_KUBERNETES } from './keyWriter';

/** The core plans again under the lock, with the same adapter that then writes. */
export function keyRestore(
  cluster: EtcdCluster,
  openTempFile: () => EncryptedTempFile,
): Pick<ItemisedAdapter, 'planChanges' | 'applyChanges'> {
  const chosen = new Map<string, KeyValue>();
  return {
    async planChanges({ open, content, choices }, { signal }) {
      const selection = new Selection(choices.only);
      chosen.clear();
      for await (const stored of readKeys(await open(), openTempFile())) {
        const path = pathOfKey(stored.key);
        if (!selection.has(path)) continue;
        selection.addBytes(stored.key.length + stored.value.length);
        chosen.set(path, stored);
      }
      const writer = await KeyWriter.open(cluster, [content], signal);
      const changes = (choices.only ?? [])
        .filter(({ kind }) => ['namespace', 'cluster', 'release'].includes(kind))
        .map(({ kind, name }) => impossibleChange(`${kind}/${name}`, OF_KUBERNETES, choices));
      for (const [path, stored] of [...chosen].sort(([a], [b]) => compareCodeUnits(a, b)))
        changes.push(await planKey(writer, path, stored, choices, signal));
      const { alarms, clusterId, revision } = writer.member;
      const items = alarms.map((alarm) =>
        (alarm === 'NOSPACE' ? blocker : warning)(
          'etcd.alarm',
          'The cluster has an alarm',
          alarmText(alarm, revision),
        ),
      );
      return {
        items,
        changes,
        conflictPolicies: REPLACE_BY_DEFAULT,
        clusterId: clusterId.toString(16),
      };
    },

    async applyChanges({ stream, content, changes }, context) {
      const { signal } = context;
      // It fails if the backup is no longer the planned one.
      await finished(stream.resume());
      const writer = await KeyWriter.open(cluster, [content], signal);
      const write = ({ value, lease }: KeyValue, { id, version = '0', code }: PlannedChange) =>
        writer.write(
          id,
          { value, lease: code === 'leaseEnded' ? 0n : lease },
          Number(version),
          signal,
        );
      const results = await writeChanges(changes, chosen, write, context);
      const last = results.findLast(({ result }) => result === 'done');
      if (last === undefined) return results;
      try {
        const problem = await findWriteProblem(cluster, signal);
        if (problem !== undefined) last.problem = problem;
      } catch (error) {
        last.warning = `It is not known whether etcd accepts further writes. ${messageOf(error)}`;
      }
      return results;
    },
  };
}

async function planKey(
  writer: KeyWriter,
  path: string,
  { value, lease }: KeyValue,
  choices: RestoreChoices,
  signal: AbortSignal,
): Promise<ObjectChange> {
  const live = await writer.read(path, signal);
  const same = live?.value.equals(value) === true;
  const differences = live?.lease === lease ? ['value'] : ['value', 'lease'];
  const change = plannedChange(path, { index: live?.modRevision ?? 0, same, differences }, choices);
  const { reason, code } = (same ? undefined : await writer.obstacleOf(path, lease, signal)) ?? {};
  if (reason === undefined) return change;
  const refused = impossibleChange(path, reason, choices);
  if (code === undefined) return refused;
  return { ...(choices.accept?.includes(code) ? change : refused), reason, code, acceptable: true };
}
