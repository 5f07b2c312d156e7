import type { ConsulClient } from '../api/client';
import { readDatacenterRole } from '../federation';
import { RecordApi, type RecordAtPath } from './recordApi';
import { RecordStores } from './recordStores';

/** Returns the records as they are now, from the datacenter that a write would change. Tokens include their secrets. */
export async function readRecords(
  client: ConsulClient,
  paths: readonly string[],
  signal: AbortSignal,
): Promise<RecordAtPath[]> {
  if (paths.length === 0) return [];
  const api = new RecordApi(client, await readDatacenterRole(client, signal), signal);
  const found = await new RecordStores(api).readAll(paths);
  return paths.map((path) => ({ path, json: found.get(path) }));
}
