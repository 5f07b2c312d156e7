import { Readable } from 'node:stream';
import { listCopyFiles } from '../../backupFolder/copies/listCopies';
import { isStoredVersion } from '../../backupFolder/copies/copyVersions';
import { openCopies } from '../../backupFolder/copies/openCopies';
import { withCopyTimeouts } from '../../backupFolder/copies/timeouts';
import { backupsOf, factsOfBackup } from '../../core/backups/backup';
import type { PolicyBackup } from '../../core/backups/policyBackup';
import { newestRestorable } from '../../core/backups/restorable';
import { configErrors } from '../../core/config/configErrors';
import {
  CONFIGURATION_FILE,
  MAX_CONFIGURATION_BYTES,
  storedConfigurationSchema,
} from '../../core/config/storedEntry';
import type { StoredConfiguration } from '../../core/config/storedEntry';
import { isRemote, joinAddress, locationText } from '../../core/copies/copyAddress';
import { coreErrors, hasCode, messageOf, throwIfCancelled } from '../../core/errors';
import { CLUSTER_NAME_PATTERN } from '../../core/model';
import type { Manifest } from '../../core/model';
import { isIntactCopy, readCopy } from '../../core/operations/copy/copyFiles';
import { hiddenTexts, unreadableTexts } from '../../core/operations/copy/copyText';
import type { CopyStore, DecryptionSecrets, RunContext, StoredCopy } from '../../core/ports';
import { truncatedListText } from '../../text/figures';
import { loadEncryptor } from '../cluster/createClusterDependencies';

/** A cluster that has backups at a location. All of it is as the manifests there claim. */
export interface ClusterAtLocation {
  name: string;
  system: string;
  /** Newest first. */
  backups: PolicyBackup[];
  /** The ID of the backup that a restore would use. */
  restorable: string | undefined;
  /** The intact file of that backup, or else the newest. A passphrase is tested on it. */
  sample: StoredCopy;
  encryption: Manifest['encryption']['kind'];
  /** The location was the cluster's backup folder, and not a folder for its copies. */
  isBackupFolder: boolean;
}

/** What a passphrase or a private key opens of a cluster at a location. */
export interface OpenedCluster {
  /** Undefined if there is none, or it can't be read. */
  stored: StoredConfiguration | undefined;
  /** Armored: the public part of the private key that has opened the backup. */
  publicKey: string | undefined;
}

/** How many of the oldest and of the newest versions of a configuration are tried. */
const MAX_VERSIONS = 5;

async function withStore<T>(at: string, work: (store: CopyStore) => Promise<T>): Promise<T> {
  const store = withCopyTimeouts(await openCopies(at), locationText(at));
  return work(store).finally(() => store.close());
}

/**
 * Lists the clusters at a location, by name. It changes nothing.
 *
 * @throws `core.unknownBackup` if there is none, and the errors of the location
 */
export async function findClustersAt(
  { at }: { at: string },
  { signal, clock, log, progress }: RunContext,
): Promise<ClusterAtLocation[]> {
  progress({ phase: `Listing ${locationText(at)}` });
  const { listing } = await withStore(at, (store) => listCopyFiles(store, { address: at, signal }));
  const files = listing.copies.map(({ backup }) => backup);
  for (const text of [...hiddenTexts(at, files), ...unreadableTexts(at, listing.unreadable)])
    log.warn(text);
  const folderOf = ({ name }: StoredCopy) => name.slice(0, Math.max(0, name.lastIndexOf('/')));
  const folders = [...new Set(listing.copies.map(folderOf))].sort();
  const names = folders.filter((name) => CLUSTER_NAME_PATTERN.test(name));
  const found = names.flatMap((name): ClusterAtLocation[] => {
    const copies = listing.copies.filter((one) => folderOf(one) === name);
    const backups = backupsOf(copies.map(({ backup }) => backup));
    const restorable = newestRestorable(backups, {}, clock.now());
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
    return [
      {
        name,
        system: system.kind,
        backups: backups.map(factsOfBackup),
        restorable: restorable?.id,
        sample,
        encryption: encryption.kind,
        isBackupFolder: !isRemote(at) && copies.every(({ backup }) => !backup.manifest.vault),
      },
    ];
  });
  if (found.length > 0) return found;
  throw coreErrors.unknownBackup({
    message: `No cluster with backups was found at ${locationText(at)}.`,
    next: addressAdvice(at, folders),
  });
}

/** @param folders those that have backups */
function addressAdvice(at: string, folders: readonly string[]): string {
  if (folders.includes('')) return 'This is the folder of one cluster. Use the folder above it.';
  const above = new Set(folders.flatMap((one) => /^(.+)\/[^/]+$/.exec(one)?.[1] ?? []));
  if (above.size === 0) return 'Check the address. If it is on a disk or share, mount that.';
  const addresses = [...above].map((one) => locationText(joinAddress(at, one)));
  return `There are backups further down. Use ${truncatedListText(addresses, 3)}.`;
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
    const encryption = await readCopy(store, cluster.sample, signal)
      .then((file) => encryptor.encryptionOf(file, decryption))
      .catch((error: unknown) => {
        // Other backups may be intact, or not archived.
        if (hasCode(error, /^(openpgp\.(wrong|bad)|core\.)/)) throw error;
        log.warn(`${cluster.sample.name} could not be opened. ${messageOf(error)}`);
      });
    const [key] = encryption?.kind === 'openpgp' ? encryption.publicKeys : [];
    return {
      stored: await readStoredConfiguration(store, cluster.name, decryption, context),
      publicKey: typeof key === 'string' ? key : undefined,
    };
  });
}

/** If the current file was deleted or overwritten, a bucket may still have a version that opens. */
async function readStoredConfiguration(
  store: CopyStore,
  cluster: string,
  decryption: DecryptionSecrets,
  { signal, log }: RunContext,
): Promise<StoredConfiguration | undefined> {
  const name = `${cluster}/${CONFIGURATION_FILE}`;
  let failure: unknown;
  const tryRead = async (version?: string) => {
    try {
      const message = await readUpToLimit(await store.read(name, signal, undefined, version));
      const plain = await (await loadEncryptor()).decrypt(Readable.from([message]), decryption);
      return parseConfiguration(await readUpToLimit(plain));
    } catch (error) {
      throwIfCancelled(signal);
      if (hasCode(error, 'copies.unreachable')) throw error;
      if (!hasCode(error, 'copies.notThere')) failure ??= error;
      return undefined;
    }
  };
  const current = await tryRead();
  if (current !== undefined) return current;
  // The listing of the backups has already reported why versions can't be listed.
  const listed = (await store.listVersions?.(cluster, signal).catch(() => [])) ?? [];
  const hidden = listed
    .filter((one) => one.name === name && !one.isCurrent)
    .filter(isStoredVersion);
  const newestFirst = hidden.map(({ id }) => id).reverse();
  for (const version of new Set([
    ...newestFirst.slice(0, MAX_VERSIONS),
    ...newestFirst.slice(-MAX_VERSIONS),
  ])) {
    const stored = await tryRead(version);
    if (stored === undefined) continue;
    log.warn(
      `The stored configuration of "${cluster}" was deleted or overwritten. An older version is used.`,
    );
    return stored;
  }
  if (failure !== undefined)
    log.warn(`The stored configuration of "${cluster}" is not used. ${messageOf(failure)}`);
  return undefined;
}

function parseConfiguration(bytes: Buffer): StoredConfiguration {
  try {
    const stored = storedConfigurationSchema.parse(JSON.parse(bytes.toString()));
    // A value that is nested too deeply fails here, and not when it is shown.
    JSON.stringify(stored);
    return stored;
  } catch {
    throw configErrors.invalid({ message: 'It is not valid, or is from a newer version.' });
  }
}

async function readUpToLimit(stream: Readable): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of stream as AsyncIterable<Buffer>) {
    if ((bytes += chunk.length) > MAX_CONFIGURATION_BYTES)
      throw configErrors.tooLarge({ message: 'It has more than 1 MiB.' });
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
