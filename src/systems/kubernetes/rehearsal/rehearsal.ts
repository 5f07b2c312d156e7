import * as z from 'zod';
import { coreErrors } from '../../../core/errors';
import type {
  RehearsalResult,
  RunContext,
  SelfRestoringSystem,
  StartRehearsalSystem,
} from '../../../core/ports';
import { counted, truncatedListText } from '../../../text/figures';
import { getJson } from '../api/responses';
import type { KubernetesClient } from '../connection/client';
import { kubernetesErrors } from '../errors';
import type { Header, Summary } from '../archive/layout';
import { type ChosenObjects, readChosen } from '../restore/chosenObjects';
import { Cluster, orRefusal } from '../cluster/cluster';
import { readAll } from '../cluster/readAll';
import { planSteps } from '../restore/plan/planSteps';
import { VOLUMES } from '../objects/known';
import type { SourceObject, Step } from '../restore/step';
import { type Outcome, writeSteps } from '../restore/write/writeSteps';
import { startControlPlane } from './controlPlane';
import { missingParents, needingConversion, serviceRangesFor } from './needs';
import { checkPrograms } from './programs';
import { lacksApi, problemOf, resultOf } from './result';
import { archiveSource } from '../restore/sources';

const versionSchema = z.object({ gitVersion: z.string() });

/** Starts a control plane without controllers, nodes or network, from the programs on the PATH. */
export const startRehearsalSystem: StartRehearsalSystem<SelfRestoringSystem> = async (
  { folder, env, open },
  context,
) => {
  await checkPrograms(env);
  const backup = await readChosen(archiveSource(await open()), undefined);
  const ranges = serviceRangesFor(backup.objects);
  const { client, stop } = await startControlPlane(folder, ranges, env, context.signal);
  return {
    title: 'a temporary control plane on this machine',
    restoreAndCompare: () => rehearse(client, backup, context),
    stop,
  };
};

async function rehearse(
  client: KubernetesClient,
  { header, summary, objects }: ChosenObjects & { header: Header; summary: Summary },
  context: RunContext,
): Promise<RehearsalResult> {
  const request = { path: '/version', signal: context.signal };
  const here = minorOf((await getJson(client, request, versionSchema)).gitVersion);
  const original = minorOf(header.kubernetesVersion);
  const versions = `The rehearsal used Kubernetes ${here}, and the backup is from ${original}.`;
  const unconverted = needingConversion(objects);
  const watched = watchFailures(client);
  const sources = objects.filter((one) => !unconverted.has(one));
  const { steps, problems } = await restoreAndCompare(watched, sources, context);
  if (problems.length === 0) {
    const { restored, notes } = resultOf(steps, [...unconverted], summary);
    return { restored, notes: here === original ? notes : [...notes, versions] };
  }
  const message = `${counted(problems.length, 'object')} did not come back: ${truncatedListText(problems)}.`;
  if (here !== original) throw kubernetesErrors.inconclusive({ message: `${message} ${versions}` });
  if (!watched.hasFailed()) throw coreErrors.checkAfterRestore({ message });
  throw kubernetesErrors.inconclusive({
    message: `The control plane of the rehearsal failed. ${message}`,
    next: 'Check that this machine has enough free memory, and rehearse again.',
  });
}

async function restoreAndCompare(
  client: KubernetesClient,
  sources: readonly SourceObject[],
  context: RunContext,
): Promise<{ steps: Step[]; problems: string[] }> {
  const cluster = new Cluster(client, context.signal, 'write');
  for (const parent of missingParents(sources))
    await orRefusal(cluster.create(parent, { metadata: { name: parent.ref.name } }));
  const choices = { conflict: 'replace' as const, accept: ['immutable'] };
  const { steps } = await planSteps(client, sources, choices, context);
  // No controller binds or deletes a volume here, so it gets its reclaim policy at once.
  for (const step of steps) if (step.ref.resource === VOLUMES.id) step.meanwhile = undefined;
  // Nor does one put a quota in force.
  for (const step of steps) step.awaitsEnforcement = false;
  const failures = new Map<Step, string>();
  const report = (step: Step, { result, message = 'it was not written' }: Outcome) => {
    if (result !== 'done' && result !== 'left') failures.set(step, message);
  };
  await writeSteps(client, steps, report, context);

  context.progress({ phase: 'Comparing the result with the backup' });
  const expected = steps.filter((step) => step.action !== 'omit' && !lacksApi(step));
  const found = await readAll(cluster, expected);
  const problems = expected.flatMap((step) => {
    const problem = failures.get(step) ?? problemOf(step, found.get(step.id));
    return problem === undefined ? [] : `${step.id} (${problem})`;
  });
  return { steps, problems };
}

/** A restore reports a failing server as failed objects, which must not count against the backup. */
function watchFailures(client: KubernetesClient): KubernetesClient & { hasFailed(): boolean } {
  let unserved = 0;
  const watch = async <T extends { status: number }>(sending: Promise<T>) => {
    unserved++;
    const response = await sending;
    if (response.status < 500) unserved--;
    return response;
  };
  return {
    ...client,
    send: (request) => watch(client.send(request)),
    open: (request) => watch(client.open(request)),
    hasFailed: () => unserved > 0,
  };
}

function minorOf(version: string): string {
  return /\d+\.\d+/.exec(version)?.[0] ?? version;
}
