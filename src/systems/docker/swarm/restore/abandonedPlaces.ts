// A half-restored place on a lost node can't be completed. Its services follow the data to the replacement instead.
import type { PlannedChange } from '../../../../core/model/plan';
import { isActiveChange } from '../../../../core/model/restoreChoices';
import { blockedPlaces } from '../../../../core/model/restoreRecord';
import type { Definition } from '../../archive/layout';
import type { Planning, TargetNode } from '../../changes/model';
import { isNodeUp } from '../../changes/targetNode';
import { serviceVolumes } from '../../changes/placeIds';
import { serviceStateOf } from '../../inventory/heldState';
import { mountMatchesVolume } from '../../inventory/volumes';
import { foldersMountedBy } from '../../objects/folders/mounts';
import { mayRunOn, meetsConstraint, placementConstraints } from '../../objects/nodeConstraints';
import { modeText } from '../../objects/serviceMode';
import { withTargetHostName } from './constraints';
import { replicasOf } from './localData';

export interface ServiceMove {
  service: Definition;
  /** They exclude the lost node, which may return. */
  constraints: string[];
  /** The volumes and folders whose data it would lack on the replacement. */
  lacking: string[];
}

/** Lists the moves of the services that wait for a place. Undefined unless it is half restored on a replaced node. */
export function movesFor(
  id: string,
  changes: readonly PlannedChange[],
  planning: Planning,
): ServiceMove[] | undefined {
  const { records = [], definitions } = planning.target;
  if (!blockedPlaces(records).has(id)) return undefined;
  const inPlace = changes.filter((change) => isActiveChange(change) && change.target === undefined);
  const written = planning.source.definitions.filter((saved) =>
    inPlace.some((change) => change.id === saved.id),
  );
  const place = written.find((saved) => saved.id === id);
  if (place?.node === undefined) return undefined;
  const node = planning.nodeFor(place.node);
  if (isNodeUp(place.node, planning) || node === undefined) return undefined;
  const held = records.flatMap(({ users }) => users).filter(({ places }) => places.includes(id));
  // A container stays on its node.
  if (!held.every(serviceStateOf)) return undefined;
  const volumes = [
    ...definitions.filter((live) => live.node === node.name),
    ...written.filter((saved) => planning.nodeFor(saved.node ?? '') === node),
  ].filter(({ kind }) => kind === 'volume');
  const leftBehind = planning.source.definitions.filter(
    (saved) =>
      saved.node === place.node &&
      !written.includes(saved) &&
      !changes.some((change) => change.id === saved.id && change.action === 'leave'),
  );
  return definitions
    .filter((live) => held.some((user) => user.id === live.id))
    .map((service) => ({
      service,
      constraints: movedConstraints(service, place, node, planning),
      lacking: [
        ...serviceVolumes(service).filter(
          (mounted) => !volumes.some(({ name }) => mountMatchesVolume(mounted, name)),
        ),
        ...foldersMountedBy(service, leftBehind).map(({ name }) => `/${name}`),
      ],
    }));
}

/** Whether these changes leave a half-restored place without users, so that its mark can end. */
export function isAbandoned(
  id: string,
  changes: readonly PlannedChange[],
  planning: Planning,
): boolean {
  return movesFor(id, changes, planning)?.every(({ lacking }) => lacking.length === 0) ?? false;
}

function movedConstraints(
  service: Definition,
  { kind, name, node: lost = '' }: Definition,
  node: TargetNode,
  planning: Planning,
): string[] {
  const current = placementConstraints(service.value.Spec);
  const isSingle = replicasOf(service) <= 1 && !modeText(service).includes('global');
  const hasPlace = (other: string) =>
    planning.findLive(kind, name, other) !== undefined &&
    planning.source.contents.get(`${kind}/${other}/${name}`)?.fileBytes !== 0;
  const mayUseOthers = planning.target.nodes.some(
    (other) =>
      other !== node &&
      !other.isDown &&
      mayRunOn(service, planning.findLive('node', other.name)) &&
      (!isSingle || hasPlace(other.name)),
  );
  if (mayUseOthers) return [...new Set([...current, `node.hostname != ${lost}`])];
  const met = current.filter((constraint) => meetsConstraint(constraint, node, node.labels));
  return [...new Set([...met, withTargetHostName(`node.hostname == ${lost}`, planning)])];
}
