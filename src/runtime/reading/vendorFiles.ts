import { stat } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { snapshotErrors } from '../../archives/snapshotErrors';
import type { StoredSource } from '../../core/operations/storedSource';

/** Such a file is converted in memory. */
const MAX_BYTES = 32 << 20;

/**
 * Converts the output of a vendor's tool, such as `docker service inspect`, to the backup that it stands for. Returns
 * undefined for any other file.
 *
 * @throws `snapshot.tooLarge`, `snapshot.badDefinition`
 */
export async function convertVendorFile(source: StoredSource): Promise<StoredSource | undefined> {
  const { name, path } = source;
  if (path === undefined) return undefined;
  const { formatOfVendorFile, readHead } = await import('../../systems/formats');
  // An unreadable file is reported by the operation that needs it.
  const format = formatOfVendorFile(await readHead(path).catch(() => Buffer.alloc(0)));
  if (format?.vendorFile === undefined) return undefined;
  if (source.size > MAX_BYTES) {
    throw snapshotErrors.tooLarge({
      message: `${name} has over ${MAX_BYTES >> 20} MiB.`,
      next: 'Split it into several files.',
    });
  }
  const bytes = await buffer(await source.open());
  const { mtime: modified } = await stat(path);
  const backup = await format.vendorFile.toBackup({ name, bytes, modified });
  const open = () => Promise.resolve(Readable.from([backup]));
  return { name, path, size: source.size, open };
}
