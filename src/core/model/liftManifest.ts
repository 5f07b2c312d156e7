import type { Inventory, Lack } from './inventory';
import type { Manifest } from './manifest';

/** Their dump is the server's own file, so no statements have to run again. */
const DUMPED_AS_FILE = /Redis|Valkey|SQLite/;

/**
 * Returns the manifest of any release as today's would describe the same backup.
 *
 * The result is written back by a pin or a copy, and is then read again. So this only adds what follows from the
 * manifest itself, and only once. What a release has not recorded stays absent, which means "not known".
 */
export function liftManifest(manifest: Manifest): Manifest {
  const { inventory } = manifest;
  if (inventory === undefined) return manifest;
  const unlisted = unlistedLacks(inventory);
  if (unlisted.length === 0) return manifest;
  const lacking = [...(inventory.lacking ?? []), ...unlisted];
  return { ...manifest, inventory: { ...inventory, lacking } };
}

/** Release 0.5 stored only the dump of a server, and did not count that as a lack. */
function unlistedLacks({ stored, databases = [], lacking = [] }: Inventory): Lack[] {
  const cause = 'dumpOnly';
  const problem = 'This backup was made without the files.';
  return databases
    .filter(({ id, state }) => state === 'dumped' && stored[id]?.isDumped === true)
    .filter(({ title }) => !DUMPED_AS_FILE.test(title))
    .filter(({ id }) => !lacking.some((lack) => lack.id === id && lack.cause === cause))
    .map(({ id, title }) => ({ id, cause, detail: title, problem }));
}
