import { setTimeout as sleep } from 'node:timers/promises';
import type { PlannedChange } from '../../../core/plan';
import type { RunContext } from '../../../core/ports';
import type { NodeEngine } from '../../shared/docker/cluster/engines';
import { remove } from '../../shared/docker/cluster/helperContainers';
import { createdSchema } from '../../shared/docker/cluster/wire';
import type { DockerEngine } from '../../shared/docker/engine/engine';
import { isStatus } from '../../shared/docker/engine/errors';
import { responseText } from '../../shared/docker/engine/responseText';
import { isObject, listAt, objectAt, textAt, type JsonObject } from '../archive/jsonValues';
import { definitionId, type Definition, type DefinitionKind } from '../archive/layout';
import { replayBody } from '../archive/replayBody';
import { NO_IDS } from '../restore/decideSwarm';
import { CODES } from '../restore/model';
import type { Work } from '../restore/work';
import type { ReplacedEntry, ReplaceJournal } from './replace';
import type { Naming } from './references';
import { replaceContainer, startContainer } from './replace';
import { isRunning, replayContainer } from './replay';

/** A change to an object that belongs to a single engine. */
export interface NodeWork extends Omit<Work, 'manager' | 'payload'> {
  on: NodeEngine;
  /** All changes of the restore, to look up renamed objects. */
  changes: readonly PlannedChange[];
  /** Opened when the first container is replaced. */
  journal: () => Promise<ReplaceJournal>;
}

/** The time that a registry gets to deliver an image. */
const PULL = 3600;
/** The maximum total size (bytes) and duration (milliseconds) of a pull's progress messages. */
const PULL_LIMITS = { size: 128 << 20, time: 6 * 3_600_000 };
/** Most containers that can't start have exited after this time. */
const LOOK = 500;

/** Creates a network on one engine, replacing the existing one if the plan says so. */
export async function applyLocalNetwork(work: NodeWork): Promise<string> {
  const { change, definition, source, on, context } = work;
  const name = change.target ?? change.name;
  if (change.action === 'update') {
    const there = existing(work);
    await remove(on.engine, `/networks/${textAt(there?.value, 'Id') ?? name}`);
  }
  const freeAddresses = change.code === CODES.subnetTaken;
  const { body } = replayBody(definition, source.names, NO_IDS, { name, freeAddresses });
  await on.engine.json('/networks/create', {
    method: 'POST',
    // Without this, engines before 25 create a second network with the same name.
    body: { ...body, CheckDuplicate: true },
    purpose: `create the network ${name}`,
    signal: context.signal,
  });
  return 'Created.';
}

/** Maps the names that the backup's containers refer to onto the target's names. */
function namingOf({ changes, definition: { node } }: NodeWork): Naming {
  const targets = new Map(
    changes.flatMap(({ id, chosen, action, target }) =>
      chosen && target !== undefined && action !== 'conflict' && action !== 'cannot'
        ? [[id, target] as const]
        : [],
    ),
  );
  const find = (kind: DefinitionKind) => (name: string) =>
    targets.get(definitionId(kind, name, node)) ?? targets.get(definitionId(kind, name)) ?? name;
  return { network: find('network'), volume: find('volume'), container: find('container') };
}

/** Recreates a container, and starts it if it was running. An existing one is replaced only if the new one starts. */
export async function applyContainer(work: NodeWork): Promise<string> {
  const { change, definition, source, on, context } = work;
  const name = change.target ?? change.name;
  const names = source.names.container ?? new Map<string, string>();
  const { body, further } = replayContainer(definition.value as JsonObject, names, namingOf(work));
  if (change.code === CODES.pathMissing) allowMissingPaths(body);
  const starts = isRunning(definition.value);
  const { engine } = on;
  if (change.action === 'create') {
    const id = await create(engine, name, body, further, context);
    if (!starts) return 'Created, and not started: it was stopped.';
    try {
      await startContainer(engine, id, name);
    } catch (error) {
      // Delete the container, so that the next run recreates it instead of finding one that never ran.
      await remove(engine, `/containers/${id}`, { force: true, v: false });
      throw error;
    }
    return `Created and started.${await endOf(engine, id, context)}`;
  }
  const there = existing(work);
  const journal = await work.journal();
  const entry: ReplacedEntry = {
    id: textAt(there?.value, 'Id') ?? '',
    name,
    node: on.node,
    running: isRunning(there?.value),
    made: `${name}-${journal.run}`,
    done: false,
  };
  await journal.add(entry);
  let id: string;
  try {
    id = await create(engine, entry.made, body, further, context);
  } catch (error) {
    await remove(engine, `/containers/${encodeURIComponent(entry.made)}`, { force: true });
    await journal.drop(entry.id);
    throw error;
  }
  const made = { ...entry, made: id };
  await journal.add(made);
  await replaceContainer(engine, made, starts, journal);
  return starts ? `Replaced and started.${await endOf(engine, id, context)}` : 'Replaced.';
}

/** Creates a container and connects it to all its networks. Pulls the image if the engine lacks it. */
async function create(
  engine: DockerEngine,
  name: string,
  body: JsonObject,
  further: ReadonlyMap<string, JsonObject>,
  context: RunContext,
): Promise<string> {
  const { signal } = context;
  const purpose = `create the container ${name}`;
  const ask = () =>
    engine.json(
      '/containers/create',
      { method: 'POST', query: { name }, body, purpose, signal },
      createdSchema,
    );
  const { Id } = await ask().catch(async (error: unknown) => {
    if (!isStatus(error, 404) || !/no such image/i.test(String(error))) throw error;
    await pull(engine, textAt(body, 'Image') ?? '', context);
    return ask();
  });
  try {
    for (const [network, endpoint] of further) {
      await engine.json(`/networks/${encodeURIComponent(network)}/connect`, {
        method: 'POST',
        body: { Container: Id, ...endpoint },
        purpose: `connect the container ${name} to ${network}`,
        signal,
      });
    }
  } catch (error) {
    await remove(engine, `/containers/${Id}`, { force: true, v: false });
    throw error;
  }
  return Id;
}

/** Makes an engine pull an image. @throws `docker.*`, or the reason that the engine reports */
export async function pull(
  engine: DockerEngine,
  image: string,
  { signal, progress }: Pick<RunContext, 'signal' | 'progress'>,
): Promise<void> {
  progress({ phase: `Fetching the image ${image}` });
  // Without a tag, the engine pulls all tags.
  const isExact = /@|:[^/]+$/.test(image);
  const purpose = `fetch the image ${image}`;
  const { body } = await engine.stream('/images/create', {
    method: 'POST',
    query: { fromImage: isExact ? image : `${image}:latest` },
    purpose,
    signal,
    timeout: PULL,
    idle: PULL,
  });
  const said = await responseText(body, { where: engine.where, purpose, ...PULL_LIMITS });
  const problem = /"error"\s*:\s*"([^"]*)"/.exec(said.slice(-65_536))?.[1];
  if (problem !== undefined) throw new Error(`The image ${image} can't be fetched: ${problem}`);
}

/** Lets the engine create missing bind folders, which the user accepted with the plan. */
function allowMissingPaths(body: JsonObject): void {
  for (const mount of listAt(body, 'HostConfig', 'Mounts')) {
    if (!isObject(mount) || mount.Type !== 'bind') continue;
    mount.BindOptions = { ...objectAt(mount, 'BindOptions'), CreateMountpoint: true };
  }
}

/** Returns a note if the container exited right after its start. */
async function endOf(engine: DockerEngine, id: string, { signal }: RunContext): Promise<string> {
  await sleep(LOOK, undefined, { signal });
  const request = { purpose: 'see whether a container runs', signal };
  const state = objectAt(await engine.json<JsonObject>(`/containers/${id}/json`, request), 'State');
  if (state.Running === true && state.Restarting !== true) return '';
  return ` It ended with exit code ${Number(state.ExitCode)}: see its log.`;
}

/** Finds the object that a change replaces. */
function existing({ change, definition, on, live }: NodeWork): Definition | undefined {
  const wanted = definitionId(definition.kind, change.target ?? change.name, on.node);
  return live.target.definitions.find(({ id }) => id === wanted);
}
