import * as z from 'zod';
import type { PlanLine } from '../../../core/model/plan';
import { warning } from '../../../core/model/planLines';
import { truncatedListText } from '../../../text/figures';
import { compareMinorVersions } from '../../../core/util/versions';
import type { NomadClient } from '../api/client';
import { readList } from '../inventory';
import type { NomadFacts } from '../snapshot/facts';

export const VOLUMES_GONE = 'nomad.volumesGone';

/** Names the dynamic host volumes that only the backup has. A restore brings back their records, not their folders. */
export async function volumeLine(
  client: NomadClient,
  { hostVolumes }: NomadFacts,
  version: string | undefined,
  signal: AbortSignal,
): Promise<PlanLine | false> {
  // An older server has no such list, and can't read the backup.
  if (hostVolumes.length === 0 || compareMinorVersions(version ?? '1.10', '1.10') < 0) return false;
  const schema = z.object({ ID: z.string() });
  const { items } = await readList(client, '/v1/volumes', schema, signal, { type: 'host' });
  const existing = new Set(items.map(({ ID }) => ID));
  const gone = hostVolumes.filter((volume) => !existing.has(volume.split(' ', 1)[0] ?? ''));
  return (
    gone.length > 0 &&
    warning(
      VOLUMES_GONE,
      'Dynamic host volumes of the backup were deleted, or are from another cluster',
      `${truncatedListText(gone)}. After the restore, Nomad shows them as ready, even if their folders are gone. ` +
        'If a folder is gone, stop its jobs, delete the volume, create it again, and restore its data.',
    )
  );
}
