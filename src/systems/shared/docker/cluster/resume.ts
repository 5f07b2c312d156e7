import { isCancellation, messageOf } from '../../../../core/errors';
import type { RunContext } from '../../../../core/ports';
import type { ClusterEngines } from './engines';
import { removeLeftovers } from './helperContainers';
import { readJournals, removeJournal } from './journal';
import type { RunKind } from './journal';
import { releaseService } from './heldServices';
import { listText } from '../../../../text/figures';

const NAMES: Readonly<Record<RunKind, string>> = {
  backup: 'a backup',
  restore: 'a restore',
  plan: 'a look at volumes',
};

/** Describes what interrupted runs left behind, using only their journals. */
export async function interruptedRuns(connections: ClusterEngines): Promise<string[]> {
  const left = (await readJournals(connections.journals)).filter(({ alive }) => !alive);
  return left.map(({ kind, since, services }) =>
    services.length === 0
      ? `${NAMES[kind]} of ${since} was interrupted and left temporary objects on the engines`
      : `${NAMES[kind]} of ${since} was interrupted and left ${listText(services.map(({ name }) => name))} scaled to zero`,
  );
}

/**
 * Restarts the services that interrupted runs stopped, and removes the objects they created. What fails stays in the
 * journal for the next attempt. Returns messages for both.
 */
export async function resumeRuns(
  connections: ClusterEngines,
  context: RunContext,
): Promise<string[]> {
  const journals = (await readJournals(connections.journals)).filter(({ alive }) => !alive);
  if (journals.length === 0) return [];
  const { signal, log } = context;
  const { all, manager, unreached } = await connections.reach(signal, log);
  const said: string[] = [];
  for (const journal of journals) {
    const left: string[] = [];
    for (const entry of journal.services) {
      context.progress({ phase: `Starting service ${entry.name}` });
      try {
        if (manager === undefined) throw new Error('no manager of the swarm was reached');
        const changed = await releaseService(manager.engine, entry, journal.run, signal);
        said.push(
          changed
            ? `Service ${entry.name} was started again${entry.replicas === null ? '' : ` with ${entry.replicas} replicas`}.`
            : `Service ${entry.name} is no longer scaled to zero.`,
        );
      } catch (error) {
        if (isCancellation(error)) throw error;
        left.push(`Service ${entry.name} can't be started now: ${messageOf(error)}`);
      }
    }
    for (const { engine, node } of all) {
      try {
        const { containers, images } = await removeLeftovers(engine, journal.run, log);
        if (containers + images > 0)
          said.push(`Removed temporary objects of ${NAMES[journal.kind]} on ${node}.`);
      } catch (error) {
        if (isCancellation(error)) throw error;
        left.push(
          `Temporary objects of ${NAMES[journal.kind]} on ${node} can't be removed now: ${messageOf(error)}`,
        );
      }
    }
    if (left.length === 0) await removeJournal(journal.path, connections.journals);
    said.push(...left);
  }
  for (const { where, node } of unreached) {
    said.push(
      `The engine of ${node ?? where} could not be reached; an empty container may remain there.`,
    );
  }
  return said;
}
