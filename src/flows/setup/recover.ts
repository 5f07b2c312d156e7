import type { ClusterConfig } from '../../core/config/parse';
import { rehearsalsOff } from '../../core/config/rehearsalsOff';
import { secretNeeds } from '../../core/config/secretNeeds';
import { ENCRYPTION_BINDING } from '../../core/config/secrets';
import { locationText } from '../../core/copies/copyAddress';
import { coreErrors, unlessCancelled } from '../../core/errors';
import { formatIntervalText } from '../../core/time/interval';
import type { ClusterAtLocation, FoundClusters } from '../../runtime/newMachine/findClusters';
import { needsRestic } from '../../runtime/newMachine/needsRestic';
import { proposeCluster, type ProposedCluster } from '../../runtime/newMachine/recoveredCluster';
import type { CallOptions } from '../../servers/workers/caller';
import { TURN_ON_REHEARSALS } from '../../sheets/policy';
import { fieldLines, furtherDownText } from '../../sheets/recoveredCluster';
import { loadSystem } from '../../systems/catalog';
import { shellWord } from '../../text/escape';
import { truncatedListText } from '../../text/figures';
import { askConnection } from './askConnection';
import {
  askFile,
  type Fields,
  readClusters,
  type SetupCaller,
  storeSecrets,
  type TypedSecrets,
} from './caller';
import { connectionFields } from './draft';
import { offerRestic } from './offerRestic';
import { type GivenSecrets, openAtLocation } from './openAtLocation';
import { Wizard } from './wizard';
import { chooseLostMachine, clustersOfMachine } from './chooseLostMachine';

export interface RecoveredCluster {
  proposed: ProposedCluster;
  config: ClusterConfig;
}

export type ListLocation = (at: string, options?: CallOptions) => Promise<FoundClusters>;

export interface RecoveringCaller extends SetupCaller {
  /** Gets the address and the keys of the location, and lists it with them. */
  atLocation(list: ListLocation): Promise<FoundClusters>;
  /** Returns the clusters to add, which are not configured yet. */
  chooseClusters(found: FoundClusters): ClusterAtLocation[] | Promise<ClusterAtLocation[]>;
  /** Shows the stored settings before the questions about them. */
  showProposal?(proposed: ProposedCluster, isPlain: boolean): void;
  /** @param storedConnection the fields of the connection that come from the location */
  confirm(cluster: RecoveredCluster, storedConnection: Fields): Promise<boolean>;
  showAdded?(cluster: RecoveredCluster): void;
  /** The name of the machine whose clusters are wanted, if that is known. */
  lostMachine?: string | undefined;
  /** The answers of flags. */
  given?: {
    isTest: boolean | undefined;
    backupFolder: string | undefined;
    secrets(cluster: ClusterAtLocation): Promise<GivenSecrets>;
    connection(proposed: ProposedCluster): { fields: Fields; isComplete: boolean };
  };
}

interface Recovery {
  at: string;
  file: string;
  isTest: boolean;
  /** The passphrases of other clusters. */
  known: Set<string>;
}

/** Finds the clusters at a location, and adds those that the user confirms. It restores nothing. */
export async function recover(caller: RecoveringCaller) {
  const { dialog } = caller;
  const listing = clustersOfMachine(await findAtLocation(caller), caller.lostMachine, dialog);
  const chosen = await caller.chooseClusters(listing);
  if (chosen.length === 0) return { at: listing.at, isTest: false, added: [] };
  const file = await askFile(dialog, caller.files);
  const isTest = await askIsTest(caller, listing.at);
  // A script has to name its passphrase, because nothing would store one for its later commands.
  const known = new Set(dialog.canAsk ? await storedPassphrases(caller, file) : []);
  const recovery: Recovery = { at: listing.at, file, isTest, known };
  const added: RecoveredCluster[] = [];
  for (const found of chosen) {
    const question = { id: 'look', prompt: `Look at "${found.name}"?`, accept: 'Show Cluster' };
    if (chosen.length > 1 && dialog.canAsk && !(await dialog.confirm(question))) continue;
    const cluster = await addFoundCluster(caller, recovery, await chooseLostMachine(dialog, found));
    if (cluster === undefined) continue;
    added.push(cluster);
    caller.showAdded?.(cluster);
    if (needsRestic(cluster.proposed.found)) await dialog.skippable(() => offerRestic(caller));
  }
  return { at: listing.at, isTest, added };
}

/** Returns the passphrases of the clusters in a file, such as those of an earlier recovery. It asks for none. */
async function storedPassphrases(caller: SetupCaller, file: string): Promise<string[]> {
  const passphrases: string[] = [];
  for (const config of await readClusters(caller, file)) {
    const system = await loadSystem(config.system);
    const needs = system === undefined ? [] : secretNeeds(config, system);
    for (const need of needs.filter(({ binding }) => binding === ENCRYPTION_BINDING)) {
      const passphrase = await caller.secrets.stored(need).catch(unlessCancelled(() => undefined));
      if (passphrase !== undefined) passphrases.push(passphrase);
    }
  }
  return passphrases;
}

/** If several locations further down have backups, the user selects one. @throws `core.unknownBackup` */
async function findAtLocation(caller: RecoveringCaller): Promise<FoundClusters> {
  const { dialog, machine } = caller;
  const list: ListLocation = async (at, options) => {
    const found = await machine.call('findClustersAt', { at }, options);
    if (found.clusters.length === 0 && !dialog.canAsk) {
      throw coreErrors.unknownBackup({
        message: `No cluster with backups was found at ${locationText(at)}.`,
        next: `There are backups further down. Use ${truncatedListText(found.furtherDown.map(shellWord), 3)}.`,
      });
    }
    if (found.at !== at) dialog.note(furtherDownText(found.at), 'important');
    return found;
  };
  let found = await caller.atLocation(list);
  while (found.clusters.length === 0) {
    const choices = found.furtherDown.map((at) => ({ label: at, at }));
    const prompt = 'Select a location with backups';
    const { at } = await dialog.pick({ id: 'furtherDown', prompt, choices });
    found = await dialog.busy(`Listing ${locationText(at)}`, (context) => list(at, context));
  }
  return found;
}

async function askIsTest({ dialog, given }: RecoveringCaller, at: string): Promise<boolean> {
  const isTest = await dialog.either({
    id: 'test',
    prompt: 'Select a purpose',
    inline: 'Is this only a test of the recovery?',
    no: {
      icon: 'server',
      label: 'Replace the Lost Machine',
      detail: 'New backups are copied to the location.',
    },
    yes: {
      icon: 'beaker',
      label: 'Only Test the Recovery',
      detail: 'Nothing is written to the location. Restore into a spare cluster.',
    },
    proposed: 'no',
    given: given?.isTest ?? (dialog.canAsk ? undefined : false),
  });
  const advice = 'Its restore is real, so connect to a spare cluster.';
  if (isTest) dialog.note(`This test writes nothing to ${locationText(at)}. ${advice}`);
  return isTest;
}

/** @returns undefined if the user declines */
async function addFoundCluster(
  caller: RecoveringCaller,
  recovery: Recovery,
  found: ClusterAtLocation,
): Promise<RecoveredCluster | undefined> {
  const { dialog, machine } = caller;
  const { at, file, isTest } = recovery;
  const request = { ...recovery, cluster: found, ...(await caller.given?.secrets(found)) };
  const { content: opened, encryption, secrets } = await openAtLocation(caller, request);
  const stored = proposeCluster(at, found, opened);
  // The user's answer decides on the rehearsals, so they are not listed as off.
  const rehearsals = dialog.canAsk ? rehearsalsOff(stored) : undefined;
  const proposed = { ...stored, off: stored.off.filter((off) => off !== rehearsals?.setting) };
  caller.showProposal?.(proposed, encryption === undefined);
  const connection = await chooseConnection(caller, proposed, isTest);
  const backupFolder = await chooseBackupFolder(caller, proposed, isTest);
  const rehearses =
    rehearsals &&
    (await dialog.either({
      id: 'rehearse',
      prompt: `Rehearse a restore ${formatIntervalText(rehearsals.every).toLowerCase()}, as the lost machine did?`,
      yes: { icon: 'beaker', label: TURN_ON_REHEARSALS },
      no: { icon: 'circle-slash', label: 'Do Not Rehearse' },
      proposed: 'yes',
    }));
  const { fields } = connection;
  const answers = { file, connection: fields, backupFolder, encryption, isTest, rehearses };
  const addTo = (before: string) =>
    machine.call('withRecoveredCluster', { before, at, found, opened, answers });
  const { config } = await addTo(await caller.readConfig(file));
  if (!(await caller.confirm({ proposed, config }, connection.stored ?? {}))) return undefined;

  const { publicKey, system } = proposed;
  const { backups, renames, continues } = found;
  const ids = backups.map(({ id }) => id);
  await machine.call('prepareRecoveredCluster', {
    config,
    ids,
    renames,
    continues,
    publicKey,
    isTest,
  });
  await storeSecrets(caller, config, system, { ...connection.secrets, ...secrets });
  await caller.changeConfig(file, async (before) => (await addTo(before)).text);
  return { proposed, config };
}

async function chooseConnection(
  caller: RecoveringCaller,
  proposed: ProposedCluster,
  isTest: boolean,
): Promise<{ fields: Fields; stored?: Fields; secrets?: TypedSecrets }> {
  const { found, system, stored, connection } = proposed;
  const given = caller.given?.connection(proposed);
  if (given?.isComplete) return given;
  const detail = fieldLines(connection).join(' · ') || 'The default of the machine';
  const isSame =
    stored !== undefined &&
    (await caller.dialog.either({
      id: 'sameConnection',
      prompt: `Select where to restore ${found.name}`,
      inline: 'Connect as the lost machine did?',
      yes: { icon: 'history', label: 'Connect as Before', detail },
      no: { icon: 'edit', label: 'Enter the New Address…' },
      // During a test, the stored address may still lead to the real cluster.
      proposed: !isTest && (await mayPropose(caller, proposed)) ? 'yes' : 'no',
    }));
  if (isSame) return { fields: { ...connection, ...given?.fields }, stored: connection };
  const wizard = new Wizard(caller.dialog);
  const draft = await wizard.run(() => askConnection(caller, wizard, system));
  const fields = { ...connectionFields(found.name, draft), ...given?.fields };
  return { fields, secrets: draft.secrets };
}

/** Enter alone never sends a secret or a file to an address from the location, and selects no missing socket. */
async function mayPropose({ machine }: SetupCaller, { system, connection }: ProposedCluster) {
  const sent = [...system.secretFields, ...system.pathFields];
  if (sent.some((field) => field in connection)) return false;
  const { host } = connection;
  if (typeof host !== 'string' || !host.startsWith('unix://')) return true;
  return (await machine.call('modifiedTime', { path: host.slice('unix://'.length) })) !== undefined;
}

/** Asks only if the lost machine had a folder of its own choice. @returns undefined for the file's default */
async function chooseBackupFolder(
  { dialog, given }: RecoveringCaller,
  { at, found, previousFolder }: ProposedCluster,
  isTest: boolean,
): Promise<string | undefined> {
  if (given?.backupFolder !== undefined) return given.backupFolder;
  const proposed = found.isBackupFolder && !isTest ? at : undefined;
  const previous = previousFolder ?? proposed;
  if (previous === undefined || !dialog.canAsk) return proposed;
  const answer = await dialog.input({
    id: 'backupFolder',
    kind: 'folder',
    prompt: 'Enter the folder for new backups, or nothing for the default.',
    inline: proposed
      ? 'Backup folder'
      : `Backup folder (it was ${previous}; empty for the default)`,
    placeholder: `It was ${previous}`,
    proposed,
  });
  return answer.trim() || undefined;
}
