import { hasCode, isCancellation, messageOf } from '../../../core/errors';
import type { RunContext } from '../../../core/ports';
import type { ClusterEngines } from './engines';
import { assertNoHelperWrites } from '../helperContainers/busyHelpers';
import { removeLeftovers, removeTemporaryVolumes } from '../helperContainers/helperContainers';
import { removeJournal } from '../../shared/journal';
import { readInterruptedRuns, type RunKind } from '../helperContainers/runJournal';
import { restartService } from './stoppedServices';
import { listText } from '../../../text/figures';

const RUN_NAMES: Readonly<Record<RunKind, string>> = {
  backup: 'a backup',
  restore: 'a restore',
  plan: 'a look at volumes',
};

/** Describes what interrupted runs left behind, using only their journals. */
export async function describeInterruptedRuns(connections: ClusterEngines): Promise<string[]> {
  const left = await readInterruptedRuns(connections.journals);
  return left.map(({ kind, since, services }) =>
    services.length === 0
      ? `${RUN_NAMES[kind]} of ${since} left temporary objects on the engines`
      : `${RUN_NAMES[kind]} of ${since} left ${listText(services.map(({ name }) => name))} scaled to zero`,
  );
}

/**
 * Restarts the services that interrupted runs stopped, and removes the objects they created. What fails stays in the
 * journal for the next attempt. Returns messages for both.
 *
 * @param only `plan` leaves the runs that may have changed the cluster to a caller that has its lock
 * @throws `swarm.uploadOpen` if a helper of a restore could still write
 */
export async function resumeRuns(
  connections: ClusterEngines,
  context: RunContext,
  only?: 'plan',
): Promise<string[]> {
  const interrupted = await readInterruptedRuns(connections.journals);
  const journals = interrupted.filter(({ kind }) => only === undefined || kind === only);
  if (journals.length === 0) return [];
  const { signal, log } = context;
  const { all, manager, unreached } = await connections.reach(signal, log);
  const messages: string[] = [];
  for (const journal of journals) {
    const failures: string[] = [];
    for (const entry of journal.services) {
      context.progress({ phase: `Starting service ${entry.name}` });
      try {
        if (manager === undefined) throw new Error('no manager of the swarm was reached');
        const changed = await restartService(manager.engine, entry, journal.run, signal);
        messages.push(
          changed
            ? `Service ${entry.name} was started again${entry.replicas === null ? '' : ` with ${entry.replicas} replicas`}.`
            : `Service ${entry.name} is no longer scaled to zero.`,
        );
      } catch (error) {
        if (isCancellation(error)) throw error;
        failures.push(`Service ${entry.name} can't be started now: ${messageOf(error)}`);
      }
    }
    for (const { engine, node } of all) {
      try {
        const { containers, images } = await removeLeftovers(engine, journal.run, log);
        if (journal.kind === 'plan') await removeTemporaryVolumes(engine, journal.run);
        if (containers + images > 0)
          messages.push(`Removed temporary objects of ${RUN_NAMES[journal.kind]} on ${node}.`);
      } catch (error) {
        if (isCancellation(error)) throw error;
        if (journal.kind === 'restore' && hasCode(error, /\.timeout$/))
          await assertNoHelperWrites(engine, journal.run, signal);
        failures.push(
          `Temporary objects of ${RUN_NAMES[journal.kind]} on ${node} can't be removed now: ${messageOf(error)}`,
        );
      }
    }
    if (failures.length === 0) await removeJournal(journal.path);
    messages.push(...failures);
  }
  for (const { where, node } of unreached) {
    messages.push(
      `The engine of ${node ?? where} could not be reached; an empty container may remain there.`,
    );
  }
  return messages;
}
