import * as z from 'zod';
import { isCancellation, messageOf } from '../../../../core/errors';
import type { RunContext } from '../../../../core/ports';
import { listText } from '../../../../text/figures';
import type { ClusterEngines } from '../../cluster/engines';
import {
  Journal,
  journalFields,
  readInterruptedJournals,
  removeJournal,
} from '../../../shared/journal';
import { isContainerRunning } from '../../containers/createRequest';
import { sortByDependencies } from '../../containers/order';
import { startContainer } from '../../containers/replace';
import { readTarget } from '../../restore/target';
import { StartConditions } from './conditions';
import { liveMembers } from './members';

const entrySchema = z.object({
  /** The ID of its definition on the target. */
  id: z.string(),
  name: z.string(),
  /** The volumes, folders and files that may be half restored, by their IDs on the target. */
  unfinished: z.array(z.string()),
});
/** A container that a restore has stopped, and has to start again. */
export type StoppedContainer = z.infer<typeof entrySchema>;

const journalSchema = z.object({ ...journalFields, stopped: z.array(entrySchema) });

const folderOf = (journals: string) => `${journals}-stopped`;
const readInterrupted = (journals: string) =>
  readInterruptedJournals(folderOf(journals), journalSchema);

/** Records the containers that a restore has stopped, so that the next run can deal with them after a crash. */
export class StoppedContainers {
  #journal: Journal<StoppedContainer> | undefined;

  constructor(
    private readonly journals: string,
    private readonly log: RunContext['log'],
  ) {}

  get entries(): readonly StoppedContainer[] {
    return this.#journal?.entries ?? [];
  }

  find(id: string): StoppedContainer | undefined {
    return this.entries.find((one) => one.id === id);
  }

  /** Takes over the containers that interrupted restores left stopped. */
  async adoptInterrupted(): Promise<void> {
    for (const { path, stopped } of await readInterrupted(this.journals)) {
      await this.record(stopped);
      await removeJournal(path);
    }
  }

  async record(entries: readonly StoppedContainer[]): Promise<void> {
    if (entries.length === 0) return;
    const content = (stopped: readonly StoppedContainer[]) => ({ stopped });
    this.#journal ??= await Journal.begin(folderOf(this.journals), content, this.log);
    await this.#journal.add(...entries);
  }

  async drop(id: string): Promise<void> {
    if (this.find(id) !== undefined) await this.#journal?.drop(id);
  }

  async close(): Promise<void> {
    if (this.entries.length === 0) await this.#journal?.clear();
    else this.#journal?.leaveForCleanup();
  }
}

/** Says which containers stay stopped because their data may be half restored, and what to do. */
export function halfRestoredText(entries: readonly StoppedContainer[]): string | undefined {
  const waiting = entries.filter(({ unfinished }) => unfinished.length > 0);
  if (waiting.length === 0) return undefined;
  const data = new Set(waiting.flatMap(({ unfinished }) => unfinished));
  const [stay, them] = waiting.length === 1 ? ['stays', 'it'] : ['stay', 'them'];
  return `${listText(waiting.map(({ name }) => name))} ${stay} stopped, because ${listText([...data])} may be half restored. To start ${them}, restore this backup or the safety backup with "replace".`;
}

/** Lists the containers that interrupted restores left stopped. */
export async function interruptedStops({ journals }: ClusterEngines): Promise<string[]> {
  return (await readInterrupted(journals)).map(({ since, stopped }) => {
    const names = listText(stopped.map(({ name }) => name)) || 'containers';
    return `a restore of ${since} stopped ${names}, and did not finish`;
  });
}

/** Starts these containers again, except those whose data may be half restored. They wait for the next restore. */
export async function resumeStops(swarm: ClusterEngines, context: RunContext): Promise<string[]> {
  if ((await readInterrupted(swarm.journals)).length === 0) return [];
  const live = await readTarget(await swarm.reach(context.signal, context.log), context);
  const stopped = new StoppedContainers(swarm.journals, context.log);
  const messages: string[] = [];
  try {
    await stopped.adoptInterrupted();
    const existing = liveMembers(live, live.target.names.container);
    for (const { id } of stopped.entries) {
      const found = existing.find((one) => one.id === id);
      const isSettled =
        found === undefined ? live.target.unreached.length === 0 : isContainerRunning(found.value);
      if (isSettled) await stopped.drop(id);
    }
    const members = existing
      .filter(({ id }) => stopped.find(id)?.unfinished.length === 0)
      .map((one) => ({ ...one, value: { ...one.value, State: { Running: true } } }));
    const conditions = new StartConditions(members, context);
    for (const member of sortByDependencies(members)) {
      const { id, name, on } = member;
      try {
        const obstacle = await conditions.obstacleOf(member);
        if (obstacle !== undefined) throw new Error(obstacle);
        await startContainer(on.engine, name, name);
        await stopped.drop(id);
        messages.push(`Container ${name} was started again.`);
      } catch (error) {
        if (context.signal.aborted || isCancellation(error)) throw error;
        conditions.markUnstarted(member);
        messages.push(`Container ${name} can't be started now: ${messageOf(error)}`);
      }
    }
    const advice = halfRestoredText(stopped.entries);
    return advice === undefined ? messages : [...messages, advice];
  } finally {
    await stopped.close();
  }
}
