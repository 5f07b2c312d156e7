import { Readable } from 'node:stream';
import type { DataContent } from '../../../../core/model/incrementalData';
import type { ClaimDataChange } from '../../../../core/model/changeTypes';
import type { Place } from '../../../../core/ports';
import { maskSharePasswords } from '../../../../core/util/redact';
import { userCommand } from '../../../../databases/userCommand';
import { parsePath } from '../../objects/paths';
import { StepError, waitFor } from '../../cluster/waitFor';
import { dumpsOf, runningPodOf, workloadNamesOf } from '../../data/dumps';
import { runScript, shellIn } from '../../data/helper/exec';
import { claimsOf, isReady } from '../../objects/pods';
import { dumpId, volumeId, type StoredDump } from '../../archive/storedData';
import { dumpBytes } from './databaseLoad';
import type { DataPlanning, DataWriting } from './fill';
import { beginOwnLoad, ownLoadPlace } from '../../../../databases/load/ownLoad';

const READY_SECONDS = 300;

/** Loads a dump into a running pod. */
export interface Load {
  change: ClaimDataChange;
  content: DataContent;
  /** In the namespace that it goes to. */
  dump: StoredDump;
  /** This restore creates or restarts its pod. */
  isStarted: boolean;
  /** Set by `planLoad`, unless it can't be loaded. */
  place?: Place;
}

/** @param path of a workload or a pod */
export function isDumpOf(path: string, dump: StoredDump): boolean {
  const ref = parsePath(path);
  return ref?.namespace === dump.namespace && workloadNamesOf(dump).includes(ref.name ?? '');
}

export const loadAnswerOf = (id: string) => id.replace(/^dump\//, 'load:');

/** Completes the change, which shows the command, so that the user confirms it with the plan. */
export async function planLoad(load: Load, planning: DataPlanning): Promise<void> {
  const { change, content, dump, isStarted } = load;
  const answer = loadAnswerOf(change.id);
  const pod = await runningPodOf(planning, dump);
  const current = pod && dumpsOf(pod).find(({ name }) => name === dump.name);
  dump.load = planning.choices.answers?.[answer] ?? current?.load ?? dump.load;
  const refuse = (reason: string) =>
    Object.assign(change, { action: 'cannot', code: 'dataBlocked', reason });
  if (pod === undefined && !isStarted)
    refuse(`No pod of ${dump.workload} is running. Restore or start it first.`);
  else if (dump.load === undefined)
    refuse(
      `Nothing says how to load it. Add the annotation cluster-backup.load to the pod, or --answer '${answer}=COMMAND'.`,
    );
  else {
    await planning.data.assertPresent(content, planning.cluster.signal);
    const reason = `It is loaded ${pod ? `in the pod ${pod.metadata.name}` : 'when its pod is ready, without a safety backup,'} with: ${dump.load}`;
    Object.assign(change, {
      action: pod ? 'update' : 'create',
      destructive: true,
      bytes: content.bytes,
      version: dump.load,
      reason,
    });
    load.place = ownLoadPlace({
      id: dumpId(dump),
      change: change.id,
      storedIn: (pod ? claimsOf(pod) : []).map((claim) => volumeId({ ...dump, claim })),
      canGoBack: current?.load === dump.load,
    });
  }
}

export async function writeLoad(
  { run, data, replacement }: DataWriting,
  { content, dump, isStarted }: Load,
): Promise<void> {
  const { signal, progress } = run.context;
  progress({ phase: `Waiting for ${dump.workload}` });
  const readyPod = async () => {
    const found = await runningPodOf(run, dump);
    return found && (!isStarted || isReady(found)) && found.metadata.name;
  };
  const pod = await waitFor(`no pod of ${dump.workload} was ready`, readyPod, READY_SECONDS);
  let done = 0;
  async function* bytes() {
    for await (const chunk of dumpBytes(data, content, run.context)) {
      done += chunk.length;
      yield chunk;
    }
  }
  const script = `head -c ${content.bytes} | { "$@" >/dev/null && [ $(wc -c) = 0 ]; }`;
  const write = await beginOwnLoad(replacement, dumpId(dump));
  const { code, errors } = await runScript(
    shellIn(run.cluster.client, { ...dump, pod }),
    [script, 'sh', ...userCommand(dump.load ?? '')],
    signal,
    Readable.from(bytes()),
  );
  if (code !== 0 || done < content.bytes)
    throw new StepError(
      `its command failed or did not read all of it (exit code ${code}). ${maskSharePasswords(errors)}`.trim(),
    );
  await write.complete();
}
