import { stopsOf } from '../../../../core/model/changeGuards';
import type { PlannedChange, RestorePlanItem } from '../../../../core/model/plan';
import { info, warning } from '../../../../core/model/planLines';
import { isActiveChange } from '../../../../core/model/restoreChoices';
import type { LiveVolume, RestoreTarget } from '../../changes/model';
import { findDefinition } from '../../archive/layout';
import { isFinished } from '../../objects/serviceMode';

/** Services whose containers a restore replaces: those that it stops, updates or deletes. */
function replacedServices(changes: readonly PlannedChange[]): string[] {
  const names = changes.filter(isActiveChange).flatMap((change) => {
    const { kind, action, name, target } = change;
    const { stops = [] } = stopsOf(change);
    return kind === 'service' && action !== 'create' ? [target ?? name, ...stops] : stops;
  });
  return [...new Set(names)].sort();
}

/** Unnamed volumes that the engine deletes with the containers of the services that a restore stops or updates. */
export function lostVolumes(
  changes: readonly PlannedChange[],
  { unnamedVolumes }: Pick<RestoreTarget, 'unnamedVolumes'>,
): LiveVolume[] {
  return replacedServices(changes).flatMap((service) => unnamedVolumes?.get(service) ?? []);
}

/** Reports the data that is deleted with replaced containers, which the changes do not show. */
export function lostDataNotices(
  changes: readonly PlannedChange[],
  target: RestoreTarget,
): RestorePlanItem[] {
  const services = replacedServices(changes);
  if (services.length === 0) return [];
  const lost = services.flatMap((service) =>
    (target.unnamedVolumes?.get(service) ?? []).map(
      ({ path, node }) => `${service} at ${path} on ${node}`,
    ),
  );
  const files = 'Files that the containers wrote outside of volumes are deleted, too.';
  if (lost.length === 0) {
    const isDeleted = (service: string) =>
      changes.some(({ id, action }) => id === `service/${service}` && action === 'delete');
    const restarted = services.filter(
      (name) =>
        !isDeleted(name) && !isFinished(findDefinition(target.definitions, 'service', name)),
    );
    if (restarted.length === 0) return [];
    return [
      info(
        'swarm.containersReplaced',
        `New containers are started for ${restarted.join(', ')}`,
        'Files that the old containers wrote outside of volumes are deleted.',
      ),
    ];
  }
  return [
    warning(
      'swarm.unnamedDeleted',
      'Services lose their volumes without a name with their containers',
      `${lost.join('; ')}. ${files}`,
    ),
  ];
}
