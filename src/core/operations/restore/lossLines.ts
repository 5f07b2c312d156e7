import { truncatedListText } from '../../../text/figures';
import { isSingleDatabase } from '../../model/changeGuards';
import type { Loss } from '../../model/inventory';
import { isAlarm } from '../../model/lossCauses';
import type { Manifest } from '../../model/model';
import type { PlanLine, PlannedChange, RestorePlan } from '../../model/plan';
import { applicableLines, blocker, unlessAccepted, warning } from '../../model/planLines';
import type { ClusterDependencies } from '../../ports';
import { inventoryReasons } from '../../protection/protection';
import { UNDUMPED } from '../../protection/reasons';
import { isActiveChange } from '../../model/restoreChoices';
import { savedDatabasesOf } from './revert';

type Selection = Pick<RestorePlan, 'changes' | 'choices'>;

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

/** Says if the backup lacks contents or dumps that an earlier one has, or if the cluster's disks were last seen unmounted. */
export async function lossLines(
  { backupFolder, name, definition }: ClusterDependencies,
  restored: Manifest | undefined,
  selection: Selection,
): Promise<PlanLine[]> {
  const lacking = (restored?.inventory?.lost ?? []).filter(({ cause }) => isAlarm(cause));
  // The plan reports a backup folder that can't be read.
  const files = definition.capabilities.folders
    ? await backupFolder.list(name).catch(() => [])
    : [];
  const { lost = [] } = files.find(({ manifest }) => manifest.inventory)?.manifest.inventory ?? {};
  const written = (selection.changes ?? []).filter(isActiveChange);
  const unmounted = lost
    .flatMap(({ id, cause }) => (cause === 'unmounted' ? id : []))
    .filter((place) => written.some(({ id }) => `${id}/`.startsWith(`${place}/`)));
  const undumped = inventoryReasons(restored ?? {}, name).filter(({ code }) =>
    UNDUMPED.includes(code),
  );
  return applicableLines(
    ...undumped.map(({ text }) =>
      warning('core.undumped', 'A database in this backup may be damaged', text),
    ),
    lacking.length > 0 && emptiedLine(lacking, selection),
    unmounted.length > 0 &&
      unlessAccepted(
        blocker(
          'core.unmounted',
          'A disk was not mounted at the last backup',
          `Mount it and make a backup, or the files go to the disk below it: ${truncatedListText(unmounted)}.`,
          { acceptable: true },
        ),
        selection.choices?.accept,
      ),
  );
}

/** A cluster's name selects its newest backup, also after a loss. Restoring all of that backup would only repeat the loss. */
function emptiedLine(losses: readonly Loss[], { changes, choices }: Selection): PlanLine {
  const title = 'This backup was made after data was emptied or unmounted';
  const earlier = losses.map(({ id, of, at }) => `${id} in backup ${of ?? at}`);
  const detail = `An earlier backup has the contents: ${truncatedListText(earlier)}.`;
  if (changes !== undefined) return warning('core.emptied', title, detail);
  const line = blocker('core.emptied', title, `${detail} Restore that backup instead.`, {
    acceptable: true,
  });
  return unlessAccepted(line, choices?.accept);
}
