import * as z from 'zod';
import { isCancellation, messageOf } from '../../../../core/errors';
import type { Log, RunContext } from '../../../../core/ports';
import { callEngine } from '../../engine/callEngine';
import type { SwarmObjectKind } from '../../engine/dockerode';
import type { ClusterEngines } from '../../cluster/engines';
import {
  Journal,
  journalFields,
  readInterruptedJournals,
  removeJournal,
} from '../../../shared/journal';
import type { DockerEngine } from '../../engine/engine';
import { swarmErrors } from '../../errors';
import { isStatus, unlessNotFound } from '../../engine/errors';
import { objectAt, omitKeys, textAt, type JsonObject } from '../../../shared/jsonValues';
import type { Definition } from '../../archive/layout';
import { nameByContent } from '../../changes/model';
import { idOf } from './swarmState';

/*
 * Docker can neither rename a config nor change its data, so a name is briefly without a config. For that time, a spare
 * config has the value, and a journal tells the next run to put it back.
 */

/** The label of a spare config, with the name of the config that is being replaced. */
export const SPARE_LABEL = 'cluster-backup.spare-of';
/** The time limit for a step that must run even after a cancel. */
const UNCANCELLABLE_TIMEOUT_MS = 60_000;

const uncancellable = () => AbortSignal.timeout(UNCANCELLABLE_TIMEOUT_MS);

const createdSchema = z.object({ ID: z.string() });

/** @returns the ID */
export async function createConfig(
  manager: DockerEngine,
  body: JsonObject,
  signal = uncancellable(),
): Promise<string> {
  const purpose = `create the config ${textAt(body, 'Name') ?? ''}`;
  const request = { purpose, signal };
  return (await callEngine(manager, (docker) => docker.createConfig(body), request, createdSchema))
    .ID;
}

export async function deleteObject(
  manager: DockerEngine,
  { kind, name }: Pick<Definition, 'kind' | 'name'>,
  id: string,
  signal = uncancellable(),
): Promise<void> {
  const request = { purpose: `delete the ${kind} ${name}`, signal };
  await callEngine(
    manager,
    (docker) => docker.getObject(kind as SwarmObjectKind, id).remove(),
    request,
  );
}

/** Finds a config by its exact name. The engine's own lookup also accepts the beginning of an ID. */
async function findConfig(manager: DockerEngine, name: string): Promise<JsonObject | undefined> {
  const query = { filters: { name: [name] } };
  const request = { purpose: 'list its configs', signal: uncancellable() };
  const configs = await callEngine<JsonObject[] | null>(
    manager,
    (docker) => docker.listConfigs(query),
    request,
  );
  return configs?.find((one) => textAt(one, 'Spec', 'Name') === name);
}

/**
 * Replaces a config that no service uses. If that fails, the config has its current value again.
 *
 * @param assertUnchanged is called just before the config is deleted
 * @returns the ID of the new config
 */
export async function replaceConfig(
  { journals }: Pick<ClusterEngines, 'journals'>,
  manager: DockerEngine,
  { now, body }: { now: Definition; body: JsonObject },
  assertUnchanged: () => Promise<unknown>,
  log: Pick<Log, 'warn'>,
): Promise<string> {
  const { name } = now;
  const journal = await Journal.begin<Entry>(folderOf(journals), (configs) => ({ configs }), log);
  const entry = { id: name, spare: nameByContent(name, journal.run) };
  // If somebody else has deleted the config, it must not come back from the spare.
  let mayBeDeleted = false;
  try {
    await journal.add(entry);
    const spec = objectAt(now.value, 'Spec');
    const labels = { ...objectAt(spec, 'Labels'), [SPARE_LABEL]: name };
    await createConfig(manager, { ...spec, Name: entry.spare, Labels: labels });
    await assertUnchanged();
    mayBeDeleted = true;
    await deleteObject(manager, now, idOf(now) ?? '');
    return await createConfig(manager, body);
  } finally {
    try {
      await settle(manager, entry, mayBeDeleted);
      await journal.clear();
    } catch (error) {
      journal.leaveForCleanup();
      log.warn(`${notSettledText(entry, error)} The next backup, restore or undo tries again.`);
    }
  }
}

/**
 * Creates the config from its spare if it is missing, and deletes the spare.
 *
 * @returns whether the config was missing
 */
async function settle(
  manager: DockerEngine,
  { id: name, spare }: Entry,
  putBack = true,
): Promise<boolean> {
  const found = await findConfig(manager, spare);
  if (found === undefined) return false;
  const isMissing = putBack && (await findConfig(manager, name)) === undefined;
  if (isMissing) {
    const spec = objectAt(found, 'Spec');
    const labels = omitKeys(objectAt(spec, 'Labels'), SPARE_LABEL);
    await createConfig(manager, { ...spec, Name: name, Labels: labels }).catch((error: unknown) => {
      if (!isStatus(error, 409)) throw error;
    });
  }
  const id = textAt(found, 'ID') ?? '';
  await unlessNotFound(deleteObject(manager, { kind: 'config', name: spare }, id));
  return isMissing;
}

function notSettledText({ id, spare }: Entry, error: unknown): string {
  return `The config ${id} may be missing, and its value is in the config ${spare}. ${messageOf(error)}`;
}

/** Lists the configs that interrupted undos were replacing. */
export async function interruptedConfigs({ journals }: ClusterEngines): Promise<string[]> {
  return (await readInterrupted(journals)).map(({ since, configs: [config] }) =>
    config === undefined
      ? `an undo of ${since} was interrupted`
      : `an undo of ${since} was interrupted while it replaced the config ${config.id}`,
  );
}

/** Puts those configs back if they are missing. What fails is tried again by the next run. */
export async function resumeConfigs(
  connections: ClusterEngines,
  context: RunContext,
): Promise<string[]> {
  const messages: string[] = [];
  for (const { path, configs } of await readInterrupted(connections.journals)) {
    const [entry] = configs;
    try {
      if (entry !== undefined) {
        const wasMissing = await settle(await reachManager(connections, context), entry);
        messages.push(
          wasMissing
            ? `Config ${entry.id} is as it was before the undo. Run the undo again.`
            : `Config ${entry.id} was not lost. Run the undo again.`,
        );
      }
      await removeJournal(path);
    } catch (error) {
      if (isCancellation(error) || entry === undefined) throw error;
      messages.push(notSettledText(entry, error));
    }
  }
  return messages;
}

/** @throws `swarm.noManager` */
export async function reachManager(
  connections: ClusterEngines,
  { signal, log }: RunContext,
): Promise<DockerEngine> {
  const { main, manager } = await connections.reach(signal, log);
  if (manager !== undefined) return manager.engine;
  throw swarmErrors.noManager({ message: `The engine on ${main.node} is not a manager.` });
}

const entrySchema = z.object({
  /** The name of the config. */
  id: z.string(),
  /** The name of its spare. */
  spare: z.string(),
});
type Entry = z.infer<typeof entrySchema>;

const journalSchema = z.object({ ...journalFields, configs: z.array(entrySchema).max(1) });

const folderOf = (journals: string) => `${journals}-configs`;

function readInterrupted(journals: string) {
  return readInterruptedJournals(folderOf(journals), journalSchema);
}
