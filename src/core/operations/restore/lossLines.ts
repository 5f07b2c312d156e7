import { truncatedListText } from '../../../text/figures';
import { isAlarm } from '../../lossCauses';
import type { Manifest } from '../../model';
import type { PlanLine } from '../../plan';
import { applicableLines, warning } from '../../planLines';
import type { ClusterDependencies } from '../../ports';
import { inventoryReasons } from '../../protection/protection';
import { UNDUMPED } from '../../protection/reasons';

/** Warns if the backup lacks contents or dumps that an earlier one has, or if the cluster's disks were last seen unmounted. */
export async function lossLines(
  { backupFolder, name, definition }: ClusterDependencies,
  restored: Manifest | undefined,
): Promise<PlanLine[]> {
  const lacking = (restored?.inventory?.lost ?? []).filter(({ cause }) => isAlarm(cause));
  // The plan reports a backup folder that can't be read.
  const files = definition.capabilities.folders
    ? await backupFolder.list(name).catch(() => [])
    : [];
  const { lost = [] } = files.find(({ manifest }) => manifest.inventory)?.manifest.inventory ?? {};
  const unmounted = lost.flatMap(({ id, cause }) => (cause === 'unmounted' ? id : []));
  const undumped = inventoryReasons(restored ?? {}, name).filter(({ code }) =>
    UNDUMPED.includes(code),
  );
  return applicableLines(
    ...undumped.map(({ text }) =>
      warning('core.undumped', 'A database in this backup may be damaged', text),
    ),
    lacking.length > 0 &&
      warning(
        'core.emptied',
        'This backup was made after data was emptied or unmounted',
        `An earlier backup has the contents: ${truncatedListText(lacking.map(({ id, of, at }) => `${id} in backup ${of ?? at}`))}.`,
      ),
    unmounted.length > 0 &&
      warning(
        'core.unmounted',
        'A disk was not mounted at the last backup',
        `Mount it first, or the files go to the disk below it: ${truncatedListText(unmounted)}.`,
      ),
  );
}
