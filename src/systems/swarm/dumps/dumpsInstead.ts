import type { PlannedChange, RestorePlanItem } from '../../../core/plan';
import { isActive, selectorOf } from '../../../core/restoreChoices';
import { listText } from '../../../text/figures';
import { serviceSchema } from '../../shared/docker/cluster/wire';
import type { Definition } from '../archive/layout';
import { volumesOf } from '../containers/references';
import { deviceOf, isInMemory } from '../restore/decideVolume';
import type { Source } from '../restore/model';
import { unnamedOf } from '../restore/unnamed';
import { mountedVolumes, namesVolume } from '../volumes';

/**
 * Suggests the dumps of services that get no data from this restore, because one of their volumes is not in the backup
 * or can't be restored. A database needs a moment before it accepts a dump, so dumps are loaded by a separate restore.
 */
export function dumpsInstead(source: Source, changes: readonly PlannedChange[]): RestorePlanItem[] {
  const found = (source.manifest.dumps ?? []).flatMap((dump) => {
    const content = source.dumps.get(dump.id);
    const isWhole = content?.sha256 !== undefined && content.refused === undefined;
    const user = source.definitions.find(
      ({ kind, name }) => (kind === 'service' || kind === 'container') && name === dump.service,
    );
    const change = changes.find(({ id }) => id === user?.id);
    if (!isWhole || user === undefined || change?.chosen !== true) return [];
    const lost = lostVolumes(user, source, changes);
    return lost === undefined ? [] : [{ dump, lost, isActive: isActive(change) }];
  });
  if (found.length === 0) return [];
  const what = found.length === 1 ? 'dump' : 'dumps';
  const services = [...new Set(found.map(({ dump }) => dump.service))];
  const reasons = found.map(({ dump: { id, service }, lost }) =>
    lost.length === 0
      ? `The backup contains no volume of ${service}, but ${id}.`
      : `The data of ${lost.length === 1 ? 'volume' : 'volumes'} ${listText(lost)} can't be restored, but the backup contains ${id}.`,
  );
  return [
    {
      severity: found.some(({ isActive }) => isActive) ? 'warning' : 'info',
      code: 'swarm.dumpInstead',
      title: `To restore the data of ${listText(services)}, load the ${what} afterwards`,
      detail: `${reasons.join(' ')} This restore does not load dumps. Load the ${what} when the service runs.`,
      afterwards: {
        action: found.length === 1 ? 'Load Dump…' : 'Load Dumps…',
        only: found.map(({ dump: { id, service, name } }) =>
          selectorOf({ id, kind: 'dump', name: `${service}/${name}` }),
        ),
      },
    },
  ];
}

/** Returns the volumes of a service that are restored without their data, or undefined if no data is missing. */
function lostVolumes(
  user: Definition,
  source: Source,
  changes: readonly PlannedChange[],
): string[] | undefined {
  const mounts =
    user.kind === 'container'
      ? volumesOf(user.value)
      : mountedVolumes(serviceSchema.parse(user.value));
  if (mounts.length === 0) return unnamedOf(source).has(user.name) ? undefined : [];
  const volumes = source.definitions.filter(
    ({ kind, node }) => kind === 'volume' && (user.kind === 'service' || node === user.node),
  );
  const isRestored = (volume: Definition) => {
    const content = source.contents.get(volume.id);
    const isStored = content !== undefined && content.refused === undefined;
    // External storage is available as soon as the volume exists, and tmpfs always starts empty.
    const needsNone = isInMemory(volume) || deviceOf(volume) !== undefined;
    if (!isStored) return needsNone;
    return !changes.some(
      ({ id, chosen, action }) => id === volume.id && chosen && action === 'cannot',
    );
  };
  const lost = mounts.filter((mount) => {
    const own = volumes.filter(({ name }) => namesVolume(mount, name));
    return own.length === 0 || !own.every(isRestored);
  });
  return lost.length === 0 ? undefined : lost;
}
