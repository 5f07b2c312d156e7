import { readFile } from 'node:fs/promises';
import { parse } from 'jsonc-parser';
import { canPlace } from '../../core/backupQuestions';
import { isCancellation, toErrorInfo } from '../../core/errors';
import type { ContentsItem } from '../../core/model';
import type { BackupModeInfo, SystemDefinition } from '../../core/ports';
import { commands } from '../../ids';
import { systemById } from '../../systems/registry';
import { runCommand, tellError } from '../run';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { keepOutsideContainer } from '../store/containerVault';
import { askBackup } from './askBackup';
import type { BackupStart } from './askBackup';
import { nameProblem } from './askCluster';
import { chooseCluster, chooseItem } from './choose';
import type { ClusterArgument, KindsOf } from './choose';
import { writeEntry } from './draftCluster';
import { runBackup } from './runBackup';
import type { BackupRun } from './runBackup';

/** *Back Up Now…* of a cluster. */
export async function createBackup(
  services: Services,
  argument?: ClusterArgument & { kind?: string },
): Promise<void> {
  const entry = await chooseCluster(services, argument, 'Select a cluster to back up');
  if (entry === undefined) return;
  const modes = entry.definition.capabilities.modes.filter(modesOf(argument));
  await backUp(services, { entry, of: entry.config.name, modes });
}

/** *Back Up…* of one object of a cluster: a stack, a service, a volume. */
export async function backUpItem(
  services: Services,
  argument?: ClusterArgument & { item?: ContentsItem },
): Promise<void> {
  const kindsOf: KindsOf = ({ contents }) => contents?.scopes ?? [];
  const chosen = await chooseItem(services, argument, kindsOf, 'Select an object to back up');
  if (chosen === undefined) return;
  const { entry, item } = chosen;
  const of = `${item.kind} ${item.name} of ${entry.config.name}`;
  const { modes } = entry.definition.capabilities;
  await backUp(services, { entry, of, modes, choices: { scope: { only: [selectorOf(item)] } } });
}

/** *Back Up Here*: on the server it was called on, where the system lets one be chosen. */
export async function backUpHere(
  services: Services,
  argument?: ClusterArgument & { item?: ContentsItem },
): Promise<void> {
  const kindsOf: KindsOf = ({ takenOn }) => (takenOn === undefined ? [] : [takenOn.kind]);
  const chosen = await chooseItem(
    services,
    argument,
    kindsOf,
    'Select a manager or environment to back up from',
  );
  if (chosen === undefined) return;
  const { entry, item } = chosen;
  const { name } = entry.config;
  const { capabilities } = entry.definition;
  const modes = capabilities.modes.filter(({ id }) => canPlace(capabilities, id));
  const on = selectorOf(item).name;
  const of = capabilities.takenOn?.equal === true ? name : `${on} of ${name}`;
  await backUp(services, { entry, of, modes, choices: { on } });
}

/** An object as a scope names it: the id's name tells volumes of two nodes apart. */
export function selectorOf({ id, kind }: Pick<ContentsItem, 'id' | 'kind'>) {
  return { kind, name: id.slice(id.indexOf('/') + 1) };
}

async function backUp(services: Services, asked: BackupStart): Promise<void> {
  const isStored = asked.modes.some(({ hosted }) => hosted !== true);
  const entry = isStored ? await keepOutsideContainer(services, asked.entry) : asked.entry;
  const start = { ...asked, entry };
  const companion = companionOf(entry);
  const agreed = await askBackup(services, start, companion?.title);
  if (agreed === undefined) return;
  if (companion === undefined) return runBackup(services, agreed);
  const askCompanion = () => companionRun(services, start, companion, agreed.choices.label);
  const first = agreed.withCompanion ? await askCompanion() : undefined;
  if (agreed.withCompanion && first === undefined) return;
  // Restored in this order, so backed up in it.
  if (first !== undefined) await runOrTell(services, first);
  const later = () =>
    runCommand(services, commands.createBackup, async () => {
      const other = await askCompanion();
      if (other !== undefined) await runBackup(services, other);
    });
  await runBackup(services, { ...agreed, companion: { title: companion.title, start: later } });
}

/** A backup of the companion, all of it in its usual mode; undefined when the person gives up. */
async function companionRun(
  services: Services,
  { entry: of }: BackupStart,
  companion: Companion,
  label: string | undefined,
): Promise<BackupRun | undefined> {
  const found = await companionEntry(services, of, companion);
  if (found === undefined) return undefined;
  const entry = await keepOutsideContainer(services, found);
  const { modes } = entry.definition.capabilities;
  const start = { entry, of: entry.config.name, modes, choices: { label } };
  return askBackup(services, start, undefined, { quick: true });
}

/** One of two: that it failed is told, and the other is made all the same, unless it was cancelled. */
async function runOrTell(services: Services, run: BackupRun): Promise<void> {
  try {
    await runBackup(services, run);
  } catch (error) {
    if (isCancellation(error)) throw error;
    void tellError(services, commands.createBackup, toErrorInfo(error));
  }
}

/** Called on a heading, what comes to stand under it; all else. */
function modesOf(argument: { kind?: string } | undefined): (mode: BackupModeInfo) => boolean {
  if (argument?.kind === 'hostedGroup') return ({ hosted }) => hosted === true;
  if (argument?.kind === 'backups') return ({ hosted }) => hosted !== true;
  return () => true;
}

/** What of a cluster its own backup leaves to another system of ours. */
interface Companion {
  definition: SystemDefinition;
  /** "Back Up the Swarm Too". */
  title: string;
  fields: Record<string, unknown>;
}

function companionOf({ definition, config }: ClusterEntry): Companion | undefined {
  const found = definition.companion?.(config.connection);
  const system = found === undefined ? undefined : systemById(found.system);
  return found && system && { definition: system, title: found.title, fields: found.fields };
}

/**
 * The configured cluster that a companion is: of that system, at the same address. Where there is none, its entry is
 * written with a name that is asked for, beside the entry it goes with.
 *
 * @returns undefined when the person gives up
 */
async function companionEntry(
  services: Services,
  entry: ClusterEntry,
  companion: Companion,
): Promise<ClusterEntry | undefined> {
  const { store, ui } = services;
  const known = findCompanion(store.entries, entry, companion);
  if (known !== undefined) return known;
  const { file, name: of } = entry.config;
  const taken = store.entries.map(({ config }) => config.name);
  const name = await ui.input({
    title: companion.title,
    prompt: `The ${companion.definition.title} cluster of ${of} is not configured yet. Enter a name to add it to ${file}.`,
    value: `${of}-${companion.definition.id}`,
    validateInput: (value) => nameProblem(value, taken),
  });
  if (name === undefined) return undefined;
  await writeEntry({ file, name, entry: await entryText(file, of, companion) });
  await store.reload();
  return store.entries.find(({ config }) => config.file === file && config.name === name);
}

/** One of the same file is preferred: two files may name the same engine. */
function findCompanion(
  entries: readonly ClusterEntry[],
  { config: { file } }: Pick<ClusterEntry, 'config'>,
  { definition, fields }: Companion,
): ClusterEntry | undefined {
  const address = definition.secretBinding(definition.schema.parse(fields));
  const found = entries.filter(
    ({ config }) =>
      config.system === definition.id && definition.secretBinding(config.connection) === address,
  );
  return found.find(({ config }) => config.file === file) ?? found[0];
}

/** As the person wrote it for the cluster it goes with: relative paths stay relative, secrets references. */
async function entryText(
  file: string,
  of: string,
  { definition, fields }: Companion,
): Promise<Record<string, unknown>> {
  const whole = parse(await readFile(file, 'utf8')) as {
    clusters?: Record<string, Record<string, unknown>>;
  };
  const beside = whole.clusters?.[of] ?? {};
  const kept = (field: string, value: unknown): [string, unknown] => [
    field,
    beside[field] ?? value,
  ];
  const common = ['vault', 'encryption'].filter((field) => field in beside);
  return {
    system: definition.id,
    ...Object.fromEntries(Object.entries(fields).map(([field, value]) => kept(field, value))),
    ...Object.fromEntries(common.map((field) => kept(field, undefined))),
  };
}
