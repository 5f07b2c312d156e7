import { existsSync } from 'node:fs';
import { rename } from 'node:fs/promises';
import { join } from 'node:path';
import { writeBigSnapshot } from './bigSnapshot';

/** The number of keys that the performance promises refer to. The file has about 112 MB. */
export const BENCH_KEYS = 200_000;
/** Makes a file of about 1 GB. */
export const LARGE_BENCH_KEYS = 2_000_000;

/**
 * Returns the path of a snapshot with this many keys of 1 KB, cached in `folder`.
 *
 * @param keysOnly omits the record types that an old Consul can't restore
 */
export async function benchSnapshot(
  folder: string,
  keys: number,
  keysOnly = false,
): Promise<string> {
  const path = join(folder, `consul-${keys}${keysOnly ? '-keys' : ''}.snap`);
  if (!existsSync(path)) {
    await writeBigSnapshot(`${path}.part`, { keys, valueBytes: 1024, keysOnly });
    await rename(`${path}.part`, path);
  }
  return path;
}
