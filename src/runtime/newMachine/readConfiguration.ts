import { Readable } from 'node:stream';
import { isStoredVersion } from '../../backupFolder/copies/copyVersions';
import { configErrors } from '../../core/config/configErrors';
import {
  CONFIGURATION_FILE,
  configurationFileOf,
  MAX_CONFIGURATION_BYTES,
  type StoredConfiguration,
  storedConfigurationSchema,
} from '../../core/config/storedEntry';
import { hasCode, messageOf, throwIfCancelled } from '../../core/errors';
import type { CopyStore, DecryptionSecrets, RunContext } from '../../core/ports';
import { readLimited } from '../../core/util/chunks';
import { loadEncryptor } from '../cluster/createClusterDependencies';

/** How many of the oldest and of the newest versions of a configuration are tried. */
const MAX_VERSIONS = 5;

interface Wanted {
  /** The cluster's name, and then its previous names. */
  names: readonly [string, ...string[]];
  /** The ID of the backup folder that has made the backups. */
  vault: string | undefined;
  decryption: DecryptionSecrets;
}

/**
 * Returns the newest configuration of a backup folder at a location, or else another one of the cluster. If the files
 * were deleted or overwritten, a bucket may still have a version that opens.
 *
 * @throws `copies.unreachable`
 */
export async function readStoredConfiguration(
  store: CopyStore,
  { names, vault = '', decryption }: Wanted,
  { signal, log }: Pick<RunContext, 'signal' | 'log'>,
): Promise<StoredConfiguration | undefined> {
  const [cluster] = names;
  // The ID comes from the location, and becomes part of a path.
  const files = [
    ...(/^[\w-]+$/.test(vault) ? [configurationFileOf(vault)] : []),
    CONFIGURATION_FILE,
  ];
  const paths = names.flatMap((name) => files.map((file) => `${name}/${file}`));
  let failure: unknown;
  const tryRead = async (path: string, version?: string) => {
    try {
      const message = await readUpToLimit(await store.read(path, signal, undefined, version));
      const plain = await (await loadEncryptor()).decrypt(Readable.from([message]), decryption);
      return parseConfiguration(await readUpToLimit(plain));
    } catch (error) {
      throwIfCancelled(signal);
      if (hasCode(error, 'copies.unreachable')) throw error;
      if (!hasCode(error, 'copies.notThere')) failure ??= error;
      return undefined;
    }
  };
  const found: StoredConfiguration[] = [];
  for (const path of paths) {
    const stored = await tryRead(path);
    if (stored !== undefined) found.push(stored);
  }
  const own = found.filter((one) => one.vault === vault);
  const [newest] = own.sort((a, b) => Date.parse(b.written) - Date.parse(a.written));
  if (newest !== undefined) return newest;
  // The listing of the backups has already reported why versions can't be listed.
  const listed = (await store.listVersions?.(cluster, signal).catch(() => [])) ?? [];
  const hidden = listed
    .filter((one) => paths.includes(one.name) && !one.isCurrent)
    .filter(isStoredVersion)
    .reverse();
  for (const { name, id } of new Set([
    ...hidden.slice(0, MAX_VERSIONS),
    ...hidden.slice(-MAX_VERSIONS),
  ])) {
    const stored = await tryRead(name, id);
    if (stored === undefined || (found.length > 0 && stored.vault !== vault)) continue;
    log.warn(
      `The stored configuration of "${cluster}" was deleted or overwritten. An older version is used.`,
    );
    return stored;
  }
  if (found.length === 0 && failure !== undefined)
    log.warn(`The stored configuration of "${cluster}" is not used. ${messageOf(failure)}`);
  return found[0];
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

function readUpToLimit(stream: Readable): Promise<Buffer> {
  const tooLarge = () => configErrors.tooLarge({ message: 'It has more than 1 MiB.' });
  return readLimited(stream, MAX_CONFIGURATION_BYTES, tooLarge);
}
