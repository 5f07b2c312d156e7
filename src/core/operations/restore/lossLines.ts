import { truncatedListText } from '../../../text/figures';
import { isSingleDatabase } from '../../model/changeGuards';
import { isAlarm } from '../../model/lossCauses';
import type { Manifest } from '../../model/model';
import type { PlanLine, PlannedChange, RestorePlan } from '../../model/plan';
import { applicableLines, warning } from '../../model/planLines';
import type { ClusterDependencies } from '../../ports';
import { inventoryReasons } from '../../protection/protection';
import { UNDUMPED } from '../../protection/reasons';
import { isActiveChange } from '../../model/restoreChoices';
import { savedDatabasesOf } from './revert';

/** A safety backup has a stopped server's files, with which its databases come back only together. */
export function wholeServerLines(
  changes: readonly PlannedChange[],
  counted: RestorePlan['countedRows'],
  restored: Manifest | undefined,
): PlanLine[] {
  const replaced = changes.filter((change) => isActiveChange(change) && change.destructive);
  const rewound = Object.values(counted?.tables ?? {})
    .filter(({ place }) => replaced.some(({ id }) => id === place))
    .map(({ tables }) => [...new Set(tables.map(({ database }) => database))].sort())
    .filter((names) => names.length > 1);
  return applicableLines(
    replaced.some(isSingleDatabase) &&
      savedDatabasesOf(replaced) === undefined &&
      warning(
        'database.noSingleRevert',
        "A safety backup can't bring back this database alone",
        'To be able to go back without rewinding the other databases, make a backup first.',
      ),
    restored?.origin.kind === 'safety' &&
      rewound.length > 0 &&
      warning(
        'database.wholeServer',
        `All databases of the server go back: ${truncatedListText(rewound.flat())}`,
        'To keep one as it is now, make a backup first, and restore that database from its dump afterwards.',
      ),
  );
}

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
