import * as z from 'zod';
import { isCancellation, messageOf, rewordError } from '../../../../core/errors';
import type { Log, RunContext } from '../../../../core/ports';
import { listText } from '../../../../text/figures';
import { callEngine, type EngineCall } from '../../engine/callEngine';
import type { ClusterEngines } from '../../cluster/engines';
import { removeEngineObject } from '../../helperContainers/helperContainers';
import {
  Journal,
  journalFields,
  readInterruptedJournals,
  removeJournal,
} from '../../../shared/journal';
import type { DockerEngine } from '../../engine/engine';
import { isStatus, unlessNotFound } from '../../engine/errors';
import { objectAt, type JsonObject } from '../../../shared/jsonValues';
import { containerNameOf } from '../../objects/containers/order';
import { takenPortIn } from '../../objects/containers/ports';

/** The time limit for steps that must run even after a cancel. A container can take long to stop. */
const UNCANCELLABLE_TIMEOUT_MS = 120_000;
/** The time that a container gets to stop, unless it sets its own. */
const DEFAULT_STOP_SECONDS = 10;

const retiredName = (name: string) => `${name}-before-restore`;

/** @param extraSeconds added to the usual time limit */
async function callUncancellable(
  engine: DockerEngine,
  call: EngineCall,
  purpose: string,
  extraSeconds = 0,
): Promise<void> {
  const signal = AbortSignal.timeout(UNCANCELLABLE_TIMEOUT_MS + extraSeconds * 1000);
  const timeout = UNCANCELLABLE_TIMEOUT_MS / 1000 + extraSeconds;
  await callEngine(engine, call, { purpose, signal, timeout });
}

function rename(engine: DockerEngine, id: string, name: string, purpose: string): Promise<void> {
  return callUncancellable(engine, (docker) => docker.getContainer(id).rename({ name }), purpose);
}

/** Starts a container. It is no error if it is already running. */
export async function startContainer(engine: DockerEngine, id: string, name: string) {
  try {
    await callUncancellable(
      engine,
      (docker) => docker.getContainer(id).start(),
      `start the container ${name}`,
    );
  } catch (error) {
    const port = isStatus(error, 500) ? takenPortIn(error.engineMessage) : undefined;
    if (port === undefined) throw error;
    // The result of a change shows only the message.
    throw rewordError(error, () => ({
      message: `Port ${port} is in use, so ${name} can't start. Stop the program that \`ss -lntup\` shows for it.`,
    }));
  }
}

export function isContainerPaused(container: unknown): boolean {
  return objectAt(container, 'State').Status === 'paused';
}

/** Pauses a container. It is no error if it is paused already, or does not run. */
export async function pauseContainer(engine: DockerEngine, id: string, name: string) {
  if (objectAt(await inspectContainer(engine, id), 'State').Status !== 'running') return;
  await callUncancellable(
    engine,
    (docker) => docker.getContainer(id).pause(),
    `pause the container ${name}`,
  );
}

export async function inspectContainer(
  engine: DockerEngine,
  id: string,
): Promise<JsonObject | undefined> {
  const request = {
    purpose: 'look at a container',
    signal: AbortSignal.timeout(UNCANCELLABLE_TIMEOUT_MS),
  };
  return unlessNotFound(
    callEngine<JsonObject>(engine, (docker) => docker.getContainer(id).inspect(), request),
  );
}

/**
 * Replaces an existing container with a new one. The new one was created under a temporary name, so nothing is stopped
 * if it can't be created. On failure, the existing one is put back.
 *
 * @param entry already in the journal
 * @param start whether to start the new container
 */
export async function replaceContainer(
  engine: DockerEngine,
  entry: ReplacedEntry,
  start: boolean,
  journal: ReplaceJournal,
): Promise<void> {
  const { id, name, made } = entry;
  try {
    await rename(engine, id, retiredName(name), `rename the container ${name}`);
    await stopContainer(engine, id, name);
    await rename(engine, made, name, `name ${name}`);
    if (start) await startContainer(engine, made, name);
  } catch (error) {
    await rollBackReplacement(engine, entry);
    await journal.drop(id);
    throw error;
  }
  await journal.add({ ...entry, done: true });
  await removeEngineObject(engine, 'container', id, { force: true, v: false });
  await journal.drop(id);
}

/** Stops a container within its own time limit. It is no error if it does not run, or is gone. */
export async function stopContainer(engine: DockerEngine, id: string, name: string): Promise<void> {
  const now = await inspectContainer(engine, id);
  if (objectAt(now, 'State').Running !== true) return;
  const seconds = Number(objectAt(now, 'Config').StopTimeout ?? DEFAULT_STOP_SECONDS);
  await callUncancellable(
    engine,
    (docker) => docker.getContainer(id).stop(),
    `stop the container ${name}`,
    seconds,
  );
}

/** Puts the existing container back, and deletes its replacement. @returns false if the existing one is gone */
async function rollBackReplacement(
  engine: DockerEngine,
  { id, name, running, made }: ReplacedEntry,
): Promise<boolean> {
  await removeEngineObject(engine, 'container', made, {
    force: true,
    v: false,
  });
  const old = await inspectContainer(engine, id);
  if (old === undefined) return false;
  if (containerNameOf(old) !== name) {
    // If another container has taken the name meanwhile, the engine refuses and both are kept.
    await rename(engine, id, name, `name ${name} again`);
  }
  if (running && objectAt(old, 'State').Running !== true) await startContainer(engine, id, name);
  return true;
}

/** Lists the containers that interrupted restores left stopped or renamed. */
export async function interruptedReplacements({ journals }: ClusterEngines): Promise<string[]> {
  const interrupted = await readInterrupted(journals);
  return interrupted.map(({ since, replaced }) =>
    replaced.length === 0
      ? `a restore of ${since} was cut off`
      : `a restore of ${since} was cut off while it replaced ${listText(replaced.map(({ name }) => name))}`,
  );
}

/** Puts those containers back, or deletes them if their replacements work. What fails is retried on the next run. */
export async function resumeReplacements(
  connections: ClusterEngines,
  { signal, log }: Pick<RunContext, 'signal'> & { log: Log },
): Promise<string[]> {
  const interrupted = await readInterrupted(connections.journals);
  if (interrupted.length === 0) return [];
  const { all } = await connections.reach(signal, log);
  const messages: string[] = [];
  for (const { path, replaced } of interrupted) {
    let isClean = true;
    for (const entry of replaced) {
      const { id, name, node, done } = entry;
      try {
        const on = all.find((one) => one.node === node);
        if (on === undefined) throw new Error(`the engine of ${node} was not reached`);
        if (done) {
          await removeEngineObject(on.engine, 'container', id, { force: true, v: false });
          messages.push(`Container ${name} had been replaced; the previous one was removed.`);
        } else if (await rollBackReplacement(on.engine, entry)) {
          messages.push(`Container ${name} is as it was before the restore.`);
        }
      } catch (error) {
        if (isCancellation(error)) throw error;
        isClean = false;
        messages.push(`Container ${name} can't be put back now: ${messageOf(error)}`);
      }
    }
    if (isClean) await removeJournal(path);
  }
  return messages;
}

const entrySchema = z.object({
  /** The ID of the existing container. */
  id: z.string(),
  name: z.string(),
  /** Host name of the node. */
  node: z.string(),
  running: z.boolean(),
  /** The new container: its temporary name at first, then its ID. */
  made: z.string(),
  /** The new container works, and only the old one remains to be deleted. */
  done: z.boolean(),
});
/** A container that a restore is about to replace. */
export type ReplacedEntry = z.infer<typeof entrySchema>;

const journalSchema = z.object({ ...journalFields, replaced: z.array(entrySchema) });

/** Records the containers that a restore is replacing, so that the next run can put them back after a crash. */
export type ReplaceJournal = Journal<ReplacedEntry>;

const folderOf = (journals: string) => `${journals}-containers`;

export function beginReplaceJournal(
  journals: string,
  log: Pick<Log, 'warn'>,
): Promise<ReplaceJournal> {
  return Journal.begin(folderOf(journals), (replaced) => ({ replaced }), log);
}

function readInterrupted(journals: string) {
  return readInterruptedJournals(folderOf(journals), journalSchema);
}
