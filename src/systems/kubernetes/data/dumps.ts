import { Readable } from 'node:stream';
import { maskSharePasswords } from '../../../core/util/redact';
import { isUnchecked, userCommand } from '../../../databases/userCommand';
import { listAt, objectAt, textAt } from '../../shared/jsonValues';
import type { KubernetesObject } from '../objects/object';
import { kubernetesErrors } from '../errors';
import { isBeingDeleted } from '../cluster/cluster';
import type { DataRun } from './dataRun';
import { shellIn } from './helper/exec';
import { isRunning, lastingNameOf, PODS } from '../objects/pods';
import { dumpId, type StoredDump } from '../archive/storedData';

const DUMP = /^cluster-backup\.dump(\.(\w.*))?$/;
const STALL_MINUTES = 30;

export type Dump = StoredDump & { command: string };

/** The container in which the commands of a pod's annotations run. */
export function commandContainerOf(pod: KubernetesObject): string {
  const annotations = objectAt(pod.metadata, 'annotations');
  return (
    textAt(annotations, 'cluster-backup.container') ??
    textAt(annotations, 'kubectl.kubernetes.io/default-container') ??
    textAt(listAt(pod, 'spec', 'containers')[0], 'name') ??
    ''
  );
}

/** The dumps that a pod's annotations name. */
export function dumpsOf(pod: KubernetesObject): Dump[] {
  const annotations = objectAt(pod.metadata, 'annotations');
  return Object.entries(annotations).flatMap(([key, command]) => {
    const [found, suffix = '', name = 'dump'] = DUMP.exec(key) ?? [];
    if (found === undefined || typeof command !== 'string') return [];
    const load = textAt(annotations, `cluster-backup.load${suffix}`);
    return {
      namespace: pod.metadata.namespace ?? '',
      workload: lastingNameOf(pod),
      name,
      container: commandContainerOf(pod),
      command,
      load,
    };
  });
}

/** The names that the workload of a dump may have. The pod of a StatefulSet comes before the StatefulSet. */
export function workloadNamesOf({ workload }: Pick<StoredDump, 'workload'>): string[] {
  return [...new Set([workload, workload.replace(/-\d+$/, '')])];
}

/** The keys that the field `databases` can have for it. */
export function databaseKeysOf(dump: Pick<StoredDump, 'namespace' | 'workload'>): string[] {
  return workloadNamesOf(dump).map((name) => `${dump.namespace}/${name}`);
}

export async function runningPodOf(
  { cluster }: Pick<DataRun, 'cluster'>,
  { namespace, workload }: StoredDump,
): Promise<KubernetesObject | undefined> {
  return (
    await cluster.list(
      PODS,
      namespace,
      (pod) => lastingNameOf(pod) === workload && isRunning(pod) && !isBeingDeleted(pod),
    )
  )[0];
}

const failure = (message: string) => kubernetesErrors.commandFailed({ message });

/**
 * Ends only if the command has succeeded, and all of its output has arrived.
 *
 * @param onUnchecked called at the end, if a failure inside the command's pipe would not have been noticed
 */
export async function* annotatedOutput(
  run: DataRun,
  dump: Dump,
  onUnchecked: () => void,
): AsyncGenerator<Buffer> {
  const pod = (await runningPodOf(run, dump))?.metadata.name;
  if (pod === undefined) throw failure(`No pod of ${dump.workload} is running.`);
  const command = ['sh', '-c', 'exec "$@" </dev/null', 'sh', ...userCommand(dump.command)];
  const { signal, progress } = run.context;
  const shell = shellIn(run.cluster.client, { ...dump, pod }, 'confirmed');
  const running = await shell({ command, input: Readable.from([]), signal });
  const stall = setTimeout(
    () =>
      running.output.destroy(failure(`Its command printed nothing for ${STALL_MINUTES} minutes.`)),
    STALL_MINUTES * 60_000,
  );
  let done = 0;
  try {
    for await (const chunk of running.output as AsyncIterable<Buffer>) {
      stall.refresh();
      progress({ phase: `Reading ${dumpId(dump)}`, done: (done += chunk.length), unit: 'bytes' });
      yield chunk;
    }
  } finally {
    clearTimeout(stall);
  }
  const { code, errors } = await running.end();
  // The error's message goes into the unencrypted manifest, so the command's error output is only logged.
  if (code !== 0 && errors !== '')
    run.context.log.warn(`${dumpId(dump)}: ${maskSharePasswords(errors)}`);
  if (code !== 0 || done === 0)
    throw failure(code === 0 ? 'Its command printed nothing.' : `Its command exited with ${code}.`);
  if (isUnchecked(errors)) onUnchecked();
}
