import { finished } from 'node:stream/promises';
import { isCancellation, rewordError } from '../../../core/errors';
import type { ChangeResult } from '../../../core/model/model';
import type { PlannedChange } from '../../../core/model/plan';
import type { ItemisedRequest, RunContext, WriteAccess } from '../../../core/ports';
import { cancelledAfter, unknownResults } from '../../shared/objects/outcomes';
import type { KubernetesConnections } from '../connections';
import { DataRun } from '../data/dataRun';
import { unwrittenResults } from './changes';
import { checkRestored, type Restored } from './check/checkRestored';
import type { DataPlan } from './data/planData';
import { DataWriter } from './data/writeData';
import type { HelmReleases } from './helmReleases';
import type { Step } from './step';
import { writeSteps } from './write/writeSteps';

interface Planned extends ItemisedRequest {
  steps: Step[];
  changes: readonly PlannedChange[];
  dataPlan: DataPlan | undefined;
  helm: HelmReleases;
  expected: Pick<Restored, 'restarted' | 'missingData'>;
}

/** Writes the objects and the data of a plan, and checks the result. */
export async function applyPlan(
  connections: KubernetesConnections,
  { open, choices, data, steps, changes, dataPlan, helm, expected }: Planned,
  { replacement, reportProgram }: WriteAccess,
  context: RunContext,
): Promise<ChangeResult[]> {
  // The stream fails if the backup is no longer the planned one, so it is read to its end before any write.
  await finished((await open('verified')).resume());
  const client = await connections.client();
  const results = unwrittenResults(changes);
  const seconds = connections.settings.claims?.startSeconds;
  const writer =
    dataPlan &&
    data &&
    replacement &&
    new DataWriter(dataPlan, {
      run: await DataRun.open(connections, context),
      choices,
      data,
      replacement,
    });
  await writer?.checkStopped();
  await writer?.adoptHeld(steps);
  const soFar = () => [...results, ...(writer?.results ?? [])];
  try {
    await writeSteps(
      client,
      steps,
      ({ id }, { result, ...rest }) =>
        results.push({ id, result: result === 'conflict' ? 'failed' : result, ...rest }),
      context,
      { data: writer, seconds },
    );
    await writer?.finish();
    const restored = { ...expected, steps, seconds, reportProgram };
    const started = await checkRestored(client, restored, soFar(), context);
    return helm.addWarnings((await writer?.check(started)) ?? started);
  } catch (error) {
    // Each object has its result by now, but data gets a result only when its write ends.
    const reported = new Set(soFar().map(({ id }) => id));
    const all = [...soFar(), ...unknownResults(changes.filter(({ id }) => !reported.has(id)))];
    throw isCancellation(error)
      ? cancelledAfter(all)
      : rewordError(error, () => ({ changes: all }));
  }
}
