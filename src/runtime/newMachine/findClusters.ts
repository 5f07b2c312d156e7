import { listCopyFiles } from '../../backupFolder/copies/listCopies';
import { openCopies } from '../../backupFolder/copies/openCopies';
import { withCopyTimeouts } from '../../backupFolder/copies/timeouts';
import { backupsOf, factsOfBackup } from '../../core/backups/backup';
import type { PolicyBackup } from '../../core/backups/policyBackup';
import { isProtection, newestRestorable } from '../../core/backups/restorable';
import {
  clusterOfCopy,
  isRenameOf,
  previousNamesOf,
  renamesTo,
} from '../../core/backups/renamedClusters';
import { rivalsOf, rivalsText, severalLinesText } from '../../core/backups/rivals';
import type { StoredConfiguration } from '../../core/config/storedEntry';
import { isRemote, joinAddress, locationText } from '../../core/copies/copyAddress';
import {
  coreErrors,
  hasCode,
  messageOf,
  throwIfCancelled,
  unlessCancelled,
} from '../../core/errors';
import { CLUSTER_NAME_PATTERN, type Manifest } from '../../core/model/model';
import { isIntactCopy, readCopy } from '../../core/operations/copy/copyFiles';
import { readRenamesAt } from '../../core/operations/copy/copyRenames';
import { hiddenTexts, unreadableTexts } from '../../core/operations/copy/copyText';
import type { CopyStore, DecryptionSecrets, RunContext, StoredCopy } from '../../core/ports';
import type { ClusterRename } from '../../core/ports/folderRecords';
import { counted } from '../../text/figures';
import { utcTimeText } from '../../text/terminal';
import { loadEncryptor } from '../cluster/createClusterDependencies';
import { readStoredConfiguration } from './readConfiguration';
import { linesOf, machinesOf, recoverableLines, writerOf } from '../../core/backups/lines';
import type { MachineIdentity } from '../../core/model/machineIdentity';

/** A cluster that has backups at a location. All of it is as the manifests there claim. */
export interface ClusterAtLocation {
  name: string;
  system: string;
  /** Newest first. */
  backups: PolicyBackup[];
  /** The ID of the backup that a restore would use. Undefined with `rivals`, because the user has to choose. */
  restorable: string | undefined;
  /** See `rivalsText`. The settings are then those of the backup folder that began first. */
  rivals: string | undefined;
  /** Those that have made the backups, the most recent first. */
  machines: MachineIdentity[];
  /** See `Lineage.continues`. Empty if only the restore will show them. */
  continues?: string[];
  /** Set if several machines have a cluster with this name. The other members then describe all backups together. */
  byMachine?: ClusterAtLocation[];
  /** Those that have led to its name. */
  renames: ClusterRename[];
  /** The intact file of that backup, or else the newest. A passphrase is tested on it. */
  sample: StoredCopy;
  /** The intact files of the older backups that have a passphrase, newest first. */
  older: StoredCopy[];
  encryption: Manifest['encryption']['kind'];
  /** The location was the cluster's backup folder, and not a folder for its copies. */
  isBackupFolder: boolean;
}

/** The result of a search at an address. */
export interface FoundClusters {
  /** The given address, or the only one below it that has backups. */
  at: string;
  clusters: ClusterAtLocation[];
  /** If there are no clusters: the complete addresses below it that have backups. */
  furtherDown: string[];
}

/** What a passphrase or a private key opens of a cluster at a location. */
export interface OpenedCluster {
  /** Undefined if there is none, or it can't be read. */
  stored: StoredConfiguration | undefined;
  /** Armored: the public part of the private key that has opened the backup. */
  publicKey: string | undefined;
  /** Whether the passphrase or key has opened the newest backup. An archived one opens with none. */
  opensNewest?: boolean;
  /** Set if the passphrase opens only older backups: the newest of them, and sentences that say so. */
  onlyOlder?: { id: string; text: string };
}

async function withStore<T>(at: string, work: (store: CopyStore) => Promise<T>): Promise<T> {
  const store = withCopyTimeouts(await openCopies(at), locationText(at));
  return work(store).finally(() => store.close());
}

/**
 * Lists the clusters at a location, by name. It changes nothing.
 *
 * @throws `core.unknownBackup` if there is none, not even further down, and the errors of the location
 */
export async function findClustersAt(
  { at }: { at: string },
  context: RunContext,
): Promise<FoundClusters> {
  const { signal, log, progress } = context;
  progress({ phase: `Listing ${locationText(at)}` });
  const { listing, renames } = await withStore(at, async (store) => ({
    ...(await listCopyFiles(store, { address: at, signal })),
    renames: await readRenamesAt(store, signal).catch((error: unknown) => {
      throwIfCancelled(signal);
      log.warn(`It is not known whether clusters were renamed. ${messageOf(error)}`);
      return [];
    }),
  }));
  const files = listing.copies.map(({ backup }) => backup);
  for (const text of [...hiddenTexts(at, files), ...unreadableTexts(at, listing.unreadable)])
    log.warn(text);
  const folderOf = ({ name }: StoredCopy) => name.slice(0, Math.max(0, name.lastIndexOf('/')));
  const clusterOf = (one: StoredCopy) => clusterOfCopy(renames, folderOf(one), one.backup.manifest);
  const folders = [...new Set(listing.copies.map(clusterOf))].sort();
  const names = folders.filter((name) => CLUSTER_NAME_PATTERN.test(name));
  const found = names.flatMap((name): ClusterAtLocation[] => {
    const copies = listing.copies.filter((one) => clusterOf(one) === name);
    const describe = (chosen: StoredCopy[]) =>
      describeCluster({ at, name, renames }, chosen, context);
    const lines = recoverableLines(copies.map(({ backup }) => backup)).map((line) => new Set(line));
    if (lines.length < 2) return describe(copies);
    const byMachine = lines.flatMap((line) =>
      describe(copies.filter(({ backup }) => line.has(backup))),
    );
    return describe(copies).map((all) => ({ ...all, byMachine }));
  });
  if (found.length > 0) return { at, clusters: found, furtherDown: [] };
  const above = new Set(folders.flatMap((one) => /^(.+)\/[^/]+$/.exec(one)?.[1] ?? []));
  const furtherDown = [...above].map((one) => joinAddress(at, one));
  const [first, second] = furtherDown;
  if (first === undefined || folders.includes('')) {
    throw coreErrors.unknownBackup({
      message: `No cluster with backups was found at ${locationText(at)}.`,
      next: folders.includes('')
        ? 'This is the folder of one cluster. Use the folder above it.'
        : isRemote(at)
          ? 'Check the path in the address. To search everywhere, leave the path out.'
          : 'Check the address. If it is on a disk or share, mount that.',
    });
  }
  if (second === undefined) return findClustersAt({ at: first }, context);
  return { at, clusters: [], furtherDown };
}

/** @returns nothing if no copy is intact */
function describeCluster(
  { at, name, renames }: { at: string; name: string; renames: readonly ClusterRename[] },
  copies: readonly StoredCopy[],
  { clock, log }: RunContext,
): ClusterAtLocation[] {
  const files = copies.map(({ backup }) => backup);
  const backups = backupsOf(files);
  const rivals = severalLinesText(name, files) ?? rivalsText(name, files);
  const writers = new Set(files.flatMap(({ manifest }) => writerOf(manifest) ?? []));
  const ownRenames = renames.filter((rename) =>
    files.some(({ manifest }) => isRenameOf(rename, manifest)),
  );
  const restorable = rivalsOf(files)[0]?.newest ?? newestRestorable(backups, {}, clock.now());
  const sample =
    copies.find(({ backup }) => backup === restorable?.files[0]) ?? copies.find(isIntactCopy);
  if (sample === undefined) {
    log.warn(`No backup of "${name}" at ${locationText(at)} is intact.`);
    return [];
  }
  const { system, encryption } = sample.backup.manifest;
  const hasEncrypted = copies.some(({ backup }) => backup.manifest.encryption.kind !== 'none');
  if (encryption.kind === 'none' && hasEncrypted)
    log.warn(`${sample.name} is not encrypted, unlike other backups. Check that it is yours.`);
  const copyOf = new Map(copies.filter(isIntactCopy).map((one) => [one.backup, one]));
  const older = backups
    .filter((one) => isProtection(one) && one.created < Date.parse(sample.backup.manifest.created))
    .flatMap((backup) => copyOf.get(backup.files[0]) ?? [])
    .filter(({ backup }) => backup.manifest.encryption.kind === 'passphrase');
  return [
    {
      name,
      system: system.kind,
      backups: backups.map(factsOfBackup),
      restorable: rivals === undefined ? restorable?.id : undefined,
      rivals,
      machines: machinesOf(files),
      continues: rivals === undefined || linesOf(files).length === 1 ? [...writers] : [],
      renames: renamesTo(ownRenames, name),
      sample,
      older,
      encryption: encryption.kind,
      isBackupFolder: !isRemote(at) && copies.every(({ backup }) => !backup.manifest.vault),
    },
  ];
}

/**
 * Tests a passphrase or key on a cluster's backup, and reads its stored configuration.
 *
 * @throws `openpgp.wrongPassphrase`, `core.needsKey`, `core.needsPassphrase`
 */
export function openClusterAt(
  params: { at: string; cluster: ClusterAtLocation; decryption: DecryptionSecrets },
  context: RunContext,
): Promise<OpenedCluster> {
  const { at, cluster, decryption } = params;
  const { signal, log, progress } = context;
  progress({ phase: `Reading the configuration of "${cluster.name}"` });
  return withStore(at, async (store) => {
    const encryptor = await loadEncryptor();
    const open = async (copy: StoredCopy) =>
      encryptor.encryptionOf(await readCopy(store, copy, signal), decryption);
    const opens = (copy: StoredCopy) =>
      open(copy).then(
        () => true,
        unlessCancelled(() => false),
      );
    let older: StoredCopy | undefined;
    const encryption = await open(cluster.sample).catch(async (error: unknown) => {
      if (cluster.encryption === 'passphrase' && hasCode(error, 'openpgp.wrongPassphrase'))
        older = await newestThatOpens(cluster.older, opens);
      if (older !== undefined) return undefined;
      // Other backups may be intact, or not archived.
      if (hasCode(error, /^(openpgp\.(wrong|bad)|core\.)/)) throw error;
      log.warn(`${cluster.sample.name} could not be opened. ${messageOf(error)}`);
      return undefined;
    });
    const [key] = encryption?.kind === 'openpgp' ? encryption.publicKeys : [];
    const names = [
      cluster.name,
      ...previousNamesOf(cluster.renames, cluster.name).reverse(),
    ] as const;
    const { vault } = (older ?? cluster.sample).backup.manifest;
    return {
      stored: await readStoredConfiguration(store, { names, vault, decryption }, context),
      publicKey: typeof key === 'string' ? key : undefined,
      opensNewest: encryption !== undefined,
      ...(older && { onlyOlder: describeOlder(cluster, older) }),
    };
  });
}

/** Each attempt is slow. So the steps double until a copy opens, and the skipped ones are then searched alike. */
async function newestThatOpens(
  copies: readonly StoredCopy[],
  opens: (copy: StoredCopy) => Promise<boolean>,
): Promise<StoredCopy | undefined> {
  for (let start = 0; start < copies.length; start = start * 2 + 1) {
    const skipped = copies.slice(start, start * 2 + 1);
    const copy = skipped.pop();
    if (copy && (await opens(copy))) return (await newestThatOpens(skipped, opens)) ?? copy;
  }
  return undefined;
}

function describeOlder({ backups, sample }: ClusterAtLocation, { backup }: StoredCopy) {
  const { id, created } = backup.manifest;
  const newer = backups.filter((one) => isProtection(one) && one.created > Date.parse(created));
  const need = `${counted(newer.length, 'newer backup')} ${newer.length === 1 ? 'needs' : 'need'}`;
  const opened = `backup ${id} from ${utcTimeText(Date.parse(created))}`;
  return {
    id,
    text: `${need} another passphrase, such as ${sample.name}. This passphrase opens the older ${opened}, which lacks the later changes.`,
  };
}
