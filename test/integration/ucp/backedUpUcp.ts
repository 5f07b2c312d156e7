import { installUcp } from '../../mocks/ucp/image';
import { startEngine } from '../../programs/docker/engine';
import { RestoreSite, volumeChecksums } from '../../support/ucp/restoreSite';
import { createTestFolders } from '../operations/support';

export const VERSION = '3.2.6';
export const UNINSTALL = { answers: { uninstall: VERSION } };

/** Starts a manager `node1` with the mock UCP, and backs it up. Call `stop` at the end. */
export async function startBackedUpUcp() {
  const [engine, place] = await Promise.all([
    startEngine({ hostname: 'node1' }),
    createTestFolders(),
  ]);
  await installUcp(engine, VERSION);
  const site = new RestoreSite(place, [engine]);
  const stop = async () => {
    await site.lab.stop();
    await engine.stop();
    await place.remove();
  };
  try {
    const sums = await volumeChecksums(engine);
    return { engine, place, site, sums, backup: await site.backUp(), stop };
  } catch (error) {
    await stop();
    throw error;
  }
}
