import { stopsOf } from '../../../../core/model/changeGuards';
import type { PlannedChange, RestorePlanItem } from '../../../../core/model/plan';
import { applicableLines, blocker, info, unlessAccepted } from '../../../../core/model/planLines';
import { isActiveChange } from '../../../../core/model/restoreChoices';
import type { LiveVolume, PlanInput, RestoreSource, RestoreTarget } from '../../changes/model';
import { isSamePath, isScratchVolume } from '../../changes/unnamed';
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
  { source, target, choices }: Pick<PlanInput, 'source' | 'target' | 'choices'>,
): RestorePlanItem[] {
  const services = replacedServices(changes);
  if (services.length === 0) return [];
  const lost = services.flatMap((service) =>
    (target.unnamedVolumes?.get(service) ?? []).map((volume) => ({ ...volume, service })),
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
  const unrestored = lost.filter((volume) => !endsAsInBackup(volume, changes, source));
  return applicableLines(
    info(
      'swarm.unnamedDeleted',
      'Services lose their volumes without a name with their containers',
      `${mountsText(lost)}. ${files}`,
      { destructive: true },
    ),
    unrestored.length > 0 &&
      unlessAccepted(
        blocker(
          'swarm.unnamedNotRestored',
          'Services would start with empty volumes',
          `${mountsText(unrestored)}. These have no name, and are not restored. Restore the services together with them from a backup that has them, or accept this.`,
          { acceptable: true },
        ),
        choices.accept,
      ),
  );
}

type LostVolume = LiveVolume & { service: string };

function mountsText(volumes: readonly LostVolume[]): string {
  return volumes.map(({ service, path, node }) => `${service} at ${path} on ${node}`).join('; ');
}

/** A written service gets the volumes that the backup has for it. One that is only stopped gets empty ones. */
function endsAsInBackup(
  { service, path }: LostVolume,
  changes: readonly PlannedChange[],
  source: RestoreSource,
): boolean {
  const { parts, volumes } = source.manifest;
  const written = changes
    .filter(isActiveChange)
    .find(({ kind, name, target = name }) => kind === 'service' && target === service);
  if (written !== undefined) return written.action === 'delete' || parts.includes('volumes');
  return volumes.some(
    ({ id, mountedBy }) =>
      mountedBy?.service === service &&
      isSamePath(mountedBy.path, path) &&
      isScratchVolume(id, source),
  );
}
