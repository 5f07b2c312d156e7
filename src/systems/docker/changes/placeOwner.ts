import type { EnginePlaceChange } from '../../../core/model/changeTypes';
import { textAt, valueAt } from '../../shared/jsonValues';
import { sharesOf, type Definition } from '../archive/layout';
import { isLocalFolder, mountMatchesVolume } from '../inventory/volumes';
import { foldersMountedBy } from '../objects/folders/mounts';
import { volumeStateOf } from './decideVolume';
import type { Planning, TargetNode } from './model';
import { serviceVolumes } from './placeIds';
import { storageOf } from './shares';
import { isRenamedNode, isReplacedByNamesake, targetNodeFor } from './targetNode';

/** See `EnginePlaceChange.owner`. */
export function ownerOf(place: Definition, planning: Planning): EnginePlaceChange['owner'] {
  const { source } = planning;
  const { id, kind, node: savedNode = '' } = place;
  if (kind !== 'volume' && kind !== 'folder') return undefined;
  const storage = storageOf(place, source);
  if (storage.kind === 'share') return 'share';
  const isShare = (share: { id: string; otherIds: string[] }) =>
    share.id === id || share.otherIds.includes(id);
  if (sharesOf(source.manifest).some(isShare)) return 'unknown';
  const node = planning.nodeFor(savedNode);
  if (node === undefined || isRenamedNode(savedNode, planning)) return undefined;
  if (node.name === savedNode && !isReplacedByNamesake(savedNode, planning)) return undefined;
  if (storage.kind !== 'own' || !standsIn(place, node, planning)) return 'unknown';
  const state =
    planning.facts.folders?.get(id)?.state ?? volumeStateOf(place, place.name, node, planning);
  return state === 'restored' ? 'replacement' : undefined;
}

/** Whether all that a replacement has in this place was written there because the saved data was missing. */
function standsIn(place: Definition, node: TargetNode, planning: Planning): boolean {
  const { source, target } = planning;
  const savedNodes = source.definitions.filter(({ kind }) => kind === 'node');
  const isNew = savedNodes.length > 0 && savedNodes.every(({ value }) => value['ID'] !== node.id);
  const cameLater = isNew && hasJoinedAfterLoss(node, place.node ?? '', planning);
  if (place.kind === 'folder') {
    // A backup does not show which folders a node has.
    const services = source.definitions.filter(
      (user) => user.kind === 'service' && foldersMountedBy(user, [place]).length > 0,
    );
    return cameLater || (isNew && services.every(hasOneTask));
  }
  const live = planning.findLive('volume', place.name, node.name);
  if (live === undefined) return true;
  const mayMove = (service: Definition) =>
    serviceVolumes(service).some(
      (mounted) =>
        mountMatchesVolume(mounted, place.name) &&
        (cameLater || mounted !== place.name || hasOneTask(service)),
    );
  const savedUsers = source.definitions
    .filter((user) => (user.kind === 'container' ? user.node === place.node : mayMove(user)))
    .map(({ kind, name }) => `${kind} ${name}`);
  const users = target.volumeUsers.get(live.id) ?? [];
  if (!users.every((user) => savedUsers.includes(user))) return false;
  if (isNew) return true;
  // The node may have had another name in the backup.
  const isThisNode = (name = '') =>
    name === node.name || targetNodeFor(name, { source, target, choices: {} }) === node;
  const wasThere =
    source.definitions.some(
      (saved) => saved.kind === 'volume' && saved.name === place.name && isThisNode(saved.node),
    ) ||
    source.manifest.left.some((left) =>
      left.kind === 'node'
        ? isThisNode(left.name)
        : left.name === place.name && isThisNode(left.node),
    );
  return isLocalFolder(live) && users.length > 0 && !wasThere;
}

/** A node that has run together with the lost one has had tasks of its own. */
function hasJoinedAfterLoss(node: TargetNode, lostName: string, planning: Planning): boolean {
  if (node.name === lostName) return true;
  const timeOf = (id: string | undefined, member: string) => {
    const live = planning.target.definitions.find(
      ({ kind, value }) => kind === 'node' && value['ID'] === id,
    );
    return Date.parse(textAt(live?.value, member) ?? '');
  };
  const lost = planning.target.nodes.find(({ name, isDown }) => name === lostName && isDown);
  // The swarm updates a node when it marks it as down. Without both times, the comparison is false.
  return lost !== undefined && timeOf(node.id, 'CreatedAt') >= timeOf(lost.id, 'UpdatedAt');
}

/** Another task of the service may have had its own data on the replacement. */
function hasOneTask({ value }: Definition): boolean {
  return valueAt(value, 'Spec', 'Mode', 'Replicated', 'Replicas') === 1;
}
