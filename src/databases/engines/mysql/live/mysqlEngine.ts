import { databaseErrors } from '../../../errors';
import type { LiveEngine } from '../../../liveEngine';
import { examine } from './examine';
import { extractFrom } from './extract';
import { findRelated } from './findRelated';
import { loadDatabase } from './loadDatabase';
import { loadTables } from './loadTables';
import { serverObstacles, tableObstacles } from './obstacles';
import { print } from './print';
import { prepareLoad, type PreparedLoad } from './work';

/** For MySQL and MariaDB. */
export const mysqlEngine: LiveEngine = {
  extract: (from, selection, store) => extractFrom(from, selection, store),
  findRelated,
  examine,
  print,
  async load(to, request) {
    const work = await prepareLoad(to, request);
    const taken = takenName(work);
    if (taken !== undefined)
      throw databaseErrors.failed({
        message: `${taken} exists by now.`,
        next: 'Start the restore again.',
      });
    const [obstacle] = [
      ...serverObstacles(work),
      ...work.jobs.flatMap((job) => tableObstacles(work, job)),
    ];
    if (obstacle) throw databaseErrors.failed({ message: obstacle.text });
    return work.isWhole ? [await loadDatabase(to, work)] : loadTables(to, work);
  },
};

function takenName({ isWhole, jobs, loads, catalog, database }: PreparedLoad): string | undefined {
  if (!isWhole) return jobs.find(({ mode, present }) => mode === 'create' && present)?.name;
  return loads[0]?.mode === 'create' && catalog.collation !== undefined ? database : undefined;
}
