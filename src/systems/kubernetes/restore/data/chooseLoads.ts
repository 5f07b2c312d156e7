import { isOtherMajorVersion } from '../../../shared/databases/dataFiles';
import { isLogOf } from '../../../shared/databases/record';
import {
  type DatabaseDump,
  type StoredData,
  contentOf,
  databaseDumpsOf,
  dumpId,
  loadsOf,
  serversOf,
} from '../../archive/storedData';
import type { Cluster } from '../../cluster/cluster';
import type { Step } from '../step';
import type { DatabaseLoad } from './fill';
import { serverOnTarget } from './serverOnTarget';

interface Target {
  cluster: Cluster;
  steps: readonly Step[];
  /** Returns the namespace that one of the backup goes to. */
  targetOf: (namespace: string) => string;
}

/** Lists what is loaded into a claim after its files. A server of another major version gets its dump instead of its log. */
export async function chooseLoads(
  stored: StoredData,
  place: string,
  { cluster, steps, targetOf }: Target,
): Promise<DatabaseLoad[]> {
  const loadOf = async (saved: DatabaseDump): Promise<DatabaseLoad> => {
    const dump = { ...saved, namespace: targetOf(saved.namespace) };
    return {
      dump,
      request: await serverOnTarget(cluster, steps, dump, false),
      content: contentOf(stored, saved),
      server: serversOf(stored).find((server) => isLogOf(dumpId(saved), dumpId(server))),
    };
  };
  const portable = databaseDumpsOf(stored).filter(
    ({ database }) => database.place === place && database.hasFiles,
  );
  const upgrades = (await Promise.all(portable.map(loadOf))).filter(({ dump, request }) =>
    isOtherMajorVersion(dump.database, request.database.image),
  );
  const usual = loadsOf(stored, place).filter(
    (load) => !upgrades.some(({ content }) => isLogOf(dumpId(load), content.id)),
  );
  return [...upgrades, ...(await Promise.all(usual.map(loadOf)))];
}
