import type { StoppedDump } from '../../../../core/ports';
import { stoppedDumpOf } from '../../../../databases/load/stoppedDump';
import { dumpId, type DatabaseDump } from '../../archive/layout';
import type { DockerConnections } from '../../cluster/connections';
import type { NodeEngine } from '../../cluster/engines';
import { ensureDatabaseImage, type DatabaseImage } from '../../data/databases/databaseContainer';
import { withLoadContainer, type LoadTarget } from './loadSink';

/** The server on the target, which may have another name, place and image than in the backup. */
interface TargetServer extends Omit<LoadTarget, 'host'> {
  service: string;
  node: string;
  place: { id: string };
  image: DatabaseImage;
}

/** Returns the dump that the safety backup makes before single databases of `dump` are loaded. */
export function planStoppedDump(
  swarm: DockerConnections,
  { engine }: NodeEngine,
  dump: DatabaseDump,
  { service, node, place, image, ...target }: TargetServer,
): StoppedDump | undefined {
  const { name } = dump;
  const database = { ...dump.database, place: place.id, image };
  return stoppedDumpOf({
    id: dumpId(service, name),
    entry: { service, name, node, database },
    targets: target.only?.map((single) => single.target) ?? [],
    within: target.mount.target,
    async withContainer(context, work) {
      const host = {
        engine,
        helpers: await swarm.helpersFor('backup', context.log).on(engine),
        image: await ensureDatabaseImage(engine, image, context),
      };
      await withLoadContainer(dump, { ...target, host }, context.signal, work);
    },
  });
}
