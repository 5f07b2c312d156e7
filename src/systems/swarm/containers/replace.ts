import * as z from 'zod';
import { isCancellation, messageOf } from '../../../core/errors';
import type { Log, RunContext } from '../../../core/ports';
import { listText } from '../../../text/figures';
import type { ClusterEngines } from '../../shared/docker/cluster/engines';
import { remove } from '../../shared/docker/cluster/helperContainers';
import {
  removeJournal,
  journalFields,
  readRuns,
  RunJournal,
  type LeftRun,
} from '../../shared/docker/cluster/journal';
import type { DockerEngine } from '../../shared/docker/engine/engine';
import { unlessNotFound } from '../../shared/docker/engine/errors';
import { objectAt, type JsonObject } from '../archive/jsonValues';
import { nameOf } from './order';

/** Milliseconds for what must be done also after a cancel: a container may take long to stop. */
const MUST = 120_000;
/** Seconds that a container has to stop by itself, when it does not say. */
const STOP = 10;

const after = (name: string) => `${name}-before-restore`;

/** @param seconds that the request may take longer than others */
async function post(
  engine: DockerEngine,
  path: string,
  purpose: string,
  query: Record<string, string | number> = {},
  seconds = 0,
): Promise<void> {
  const signal = AbortSignal.timeout(MUST + seconds * 1000);
  const timeout = MUST / 1000 + seconds;
  const { body } = await engine.stream(path, { method: 'POST', query, purpose, signal, timeout });
  body.destroy();
}

/** Starts a container; one that runs already is as good. */
export async function startContainer(engine: DockerEngine, id: string, name: string) {
  await post(engine, `/containers/${id}/start`, `start the container ${name}`);
}

async function inspect(engine: DockerEngine, id: string): Promise<JsonObject | undefined> {
  const request = { purpose: 'look at a container', signal: AbortSignal.timeout(MUST) };
  return unlessNotFound(
    engine.json<JsonObject>(`/containers/${encodeURIComponent(id)}/json`, request),
  );
}

/**
 * Puts a new container in the place of an existing one. The new one has been made under another name, so that nothing is
 * stopped for one that can't be made. What fails puts the existing one back.
 *
 * @param entry in the journal already
 * @param start whether the new one is started
 */
export async function replaceContainer(
  engine: DockerEngine,
  entry: ReplacedEntry,
  start: boolean,
  journal: ReplaceJournal,
): Promise<void> {
  const { id, name, made } = entry;
  try {
    await post(engine, `/containers/${id}/rename`, `rename the container ${name}`, {
      name: after(name),
    });
    await stop(engine, id, name);
    await post(engine, `/containers/${made}/rename`, `name ${name}`, { name });
    if (start) await startContainer(engine, made, name);
  } catch (error) {
    await putBack(engine, entry);
    await journal.drop(id);
    throw error;
  }
  await journal.add({ ...entry, done: true });
  await remove(engine, `/containers/${id}`, { force: true, v: false });
  await journal.drop(id);
}

async function stop(engine: DockerEngine, id: string, name: string): Promise<void> {
  const now = await inspect(engine, id);
  const seconds = Number(objectAt(now, 'Config').StopTimeout ?? STOP);
  await post(engine, `/containers/${id}/stop`, `stop the container ${name}`, {}, seconds);
}

/** Brings an existing container back, and removes the one that was to take its place. @returns false when it is gone */
async function putBack(
  engine: DockerEngine,
  { id, name, running, made }: ReplacedEntry,
): Promise<boolean> {
  await remove(engine, `/containers/${encodeURIComponent(made)}`, { force: true, v: false });
  const old = await inspect(engine, id);
  if (old === undefined) return false;
  if (nameOf(old) !== name) {
    // Somebody may have made another one meanwhile: the engine refuses the name then, and both stay.
    await post(engine, `/containers/${id}/rename`, `name ${name} again`, { name });
  }
  if (running && objectAt(old, 'State').Running !== true) await startContainer(engine, id, name);
  return true;
}

/** Containers that restores which were cut off have left stopped, or under another name. */
export async function interruptedReplacements({ journals }: ClusterEngines): Promise<string[]> {
  const left = (await readReplacements(replaceFolder(journals))).filter(({ alive }) => !alive);
  return left.map(({ since, replaced }) =>
    replaced.length === 0
      ? `a restore of ${since} was cut off`
      : `a restore of ${since} was cut off while it replaced ${listText(replaced.map(({ name }) => name))}`,
  );
}

/** Puts them back, or removes those whose successors work. What can't be done now is left to the next time. */
export async function resumeReplacements(
  connections: ClusterEngines,
  { signal, log }: Pick<RunContext, 'signal'> & { log: Log },
): Promise<string[]> {
  const folder = replaceFolder(connections.journals);
  const left = (await readReplacements(folder)).filter(({ alive }) => !alive);
  if (left.length === 0) return [];
  const { all } = await connections.reach(signal, log);
  const said: string[] = [];
  for (const { path, replaced } of left) {
    let isClean = true;
    for (const entry of replaced) {
      const { id, name, node, done } = entry;
      try {
        const on = all.find((one) => one.node === node);
        if (on === undefined) throw new Error(`the engine of ${node} was not reached`);
        if (done) {
          await remove(on.engine, `/containers/${id}`, { force: true, v: false });
          said.push(`Container ${name} had been replaced; the previous one was removed.`);
        } else if (await putBack(on.engine, entry)) {
          said.push(`Container ${name} is as it was before the restore.`);
        }
      } catch (error) {
        if (isCancellation(error)) throw error;
        isClean = false;
        said.push(`Container ${name} can't be put back now: ${messageOf(error)}`);
      }
    }
    if (isClean) await removeJournal(path, folder);
  }
  return said;
}

const entrySchema = z.object({
  /** Id of the existing container. */
  id: z.string(),
  name: z.string(),
  /** Host name of the node. */
  node: z.string(),
  running: z.boolean(),
  /** The new one: the name under which it is made, then its id. */
  made: z.string(),
  /** The new one works, and the old one is only still to be removed. */
  done: z.boolean(),
});
/** A container that a restore is about to replace. */
export type ReplacedEntry = z.infer<typeof entrySchema>;

const journalSchema = z.object({ ...journalFields, replaced: z.array(entrySchema) });
export type LeftReplacement = LeftRun<z.infer<typeof journalSchema>>;

/** The containers that a restore is about to replace: what is cut off is put back by the next run. */
export class ReplaceJournal extends RunJournal<ReplacedEntry> {
  private constructor(folder: string) {
    super(folder);
  }

  /** Begins a run's journal; it is on the disk when this resolves. */
  static begin(folder: string, log: Pick<Log, 'warn'>): Promise<ReplaceJournal> {
    return new ReplaceJournal(folder).begun(log);
  }

  protected override content(replaced: readonly ReplacedEntry[]): Record<string, unknown> {
    return { replaced };
  }
}

/** Folder of these journals, next to that of a cluster's other ones. */
export function replaceFolder(journals: string): string {
  return `${journals}-containers`;
}

/** The journals there are, oldest first. */
function readReplacements(folder: string): Promise<LeftReplacement[]> {
  return readRuns(folder, journalSchema);
}
