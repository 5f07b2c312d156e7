import type { PlannedChange } from '../../../../core/model/plan';
import type { Definition } from '../../archive/layout';
import { dataOverlaps, mountedDataOf, volumeData, type Data } from '../../changes/mountedData';
import { BLOCKER_CODES, type Planning } from '../../changes/model';
import { serviceVolumes } from '../../changes/placeIds';
import { storageOf } from '../../changes/shares';
import { mountMatchesVolume } from '../../inventory/volumes';
import { machinePathOf } from '../../objects/folders/folder';
import { declaredStorageOf, isSameShare } from '../../objects/storage';

/** Lists the services and containers that use the share which a change writes, on any node and by any name. */
export function shareUsersOf(
  change: PlannedChange,
  place: Definition,
  planning: Planning,
): Definition[] {
  const { definitions } = planning.target;
  const share = storageOf(place, planning.source);
  const writesFiles = change.bytes !== undefined || change.action === 'update';
  if (share.kind !== 'share' || !writesFiles || change.code === BLOCKER_CODES.volumeInUse)
    return [];
  const path = place.kind === 'folder' ? machinePathOf(place) : volumeData(place.name, place).path;
  const isAtPath = (data: Data, node: string | undefined) =>
    path !== undefined &&
    (node === undefined || share.nodes?.includes(node) === true) &&
    dataOverlaps({ path }, data);
  const volumes = definitions.filter(
    (live) =>
      live.kind === 'volume' &&
      (isSameShare(share, declaredStorageOf(live)) ||
        isAtPath(volumeData(live.name, live), live.node)),
  );
  const uses = (user: Definition) =>
    serviceVolumes(user).some((source) =>
      volumes.some(({ name }) => mountMatchesVolume(source, name)),
    ) ||
    mountedDataOf(user, definitions).some(
      (data) =>
        isAtPath(data, user.node) ||
        volumes.some(({ name, node }) => name === data.volume && node === user.node),
    );
  return definitions.filter(
    (user) => (user.kind === 'service' || user.kind === 'container') && uses(user),
  );
}
