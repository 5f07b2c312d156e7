import { messageOf, throwIfCancelled } from '../../../core/errors';
import type { Manifest } from '../../../core/model/manifest';
import type { RunContext } from '../../../core/ports';
import type { DockerConnections } from '../cluster/connections';
import { withDatabaseContainer } from '../data/databases/databaseContainer';
import type { BackupPlan } from './backupPlan';

type Gaps = NonNullable<Manifest['gaps']>;

/**
 * The restore of a database runs a helper of its image, which the backup itself does not need. So this starts one on
 * each node with a database, and reports the nodes that refuse it.
 */
export async function findHelperGaps(
  connections: DockerConnections,
  { serviceParts, engines }: BackupPlan,
  { signal, log }: RunContext,
): Promise<Gaps> {
  const serverByNode = new Map(serviceParts.servers.map((server) => [server.node, server]));
  const trials = [...serverByNode].map(async ([node, { backup }]): Promise<Gaps> => {
    const engine = engines.get(node);
    if (engine === undefined) return [];
    const { id, name } = backup.database.image;
    try {
      const helpers = await connections.helpersFor('backup', log).on(engine);
      const host = { engine, helpers, image: id ?? name };
      await withDatabaseContainer(host, { mounts: [] }, signal, () => Promise.resolve());
      return [];
    } catch (error) {
      throwIfCancelled(signal);
      return [
        {
          cause: 'helperFails',
          label: 'restore would not start',
          text: `The databases of ${node} can't be restored there, because a helper container does not run: ${messageOf(error)}`,
          next: `Check that "docker run --rm --entrypoint true ${name}" works on ${node}, and back up again.`,
        },
      ];
    }
  });
  return (await Promise.all(trials)).flat();
}
