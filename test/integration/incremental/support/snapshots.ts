import { json } from 'node:stream/consumers';
import { openRepository } from '../../../../src/restic/read/openRepository';
import { NEVER, type IncrementalSite, type MadeIncremental } from './incrementalSite';

export interface ResticSnapshot {
  id: string;
  parent?: string;
  hostname: string;
  tags?: string[];
  summary: Record<'files_new' | 'files_changed' | 'files_unmodified', number>;
}

/** Lists all snapshots in a backup's first repository, oldest first. */
export async function snapshotsAround(
  site: IncrementalSite,
  { data }: MadeIncremental,
): Promise<ResticSnapshot[]> {
  const repository = await openRepository(
    data.repositories[0]?.name ?? '',
    await site.readingOptions(),
    NEVER,
  );
  const output = repository.stream(['snapshots', '--no-lock'], { purpose: 'list', signal: NEVER });
  return (await json(output)) as ResticSnapshot[];
}
