import { canPlace } from '../../core/backupQuestions';
import { isCancellation, toErrorInfo } from '../../core/errors';
import type { ContentsItem } from '../../core/model';
import type { BackupModeInfo } from '../../core/ports';
import { commands } from '../../ids';
import { runCommand, tellError } from '../run';
import type { Services } from '../services';
import { keepOutsideContainer } from '../store/containerVault';
import { askBackup } from './askBackup';
import type { BackupStart } from './askBackup';
import { chooseCluster, chooseItem } from './choose';
import type { ClusterArgument, KindsOf } from './choose';
import { companionEntry, companionOf } from './companion';
import type { Companion } from './companion';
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
