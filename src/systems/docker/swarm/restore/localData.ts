import type { PlannedChange } from '../../../../core/model/plan';
import { isActiveChange } from '../../../../core/model/restoreChoices';
import { textAt, valueAt } from '../../../shared/jsonValues';
import type { Definition } from '../../archive/layout';
import type { Planning, TargetNode } from '../../changes/model';
import { isEmptyPlace, serviceMounts } from '../../changes/unnamed';
import { mountMatchesVolume } from '../../inventory/volumes';
import { foldersMountedBy } from '../../objects/folders/mounts';
import { declaredStorageOf } from '../../objects/storage';
import { storageOf } from '../../changes/shares';

/** A volume or folder of the backup, and its node on the target. */
export interface NodePlace {
  saved: Definition;
  node: TargetNode;
  /** A task that was on a node for a moment leaves an empty volume behind. */
  isEmpty: boolean;
  /** Its slot had no task. A new service fills such gaps, and leaves out its last slots instead. */
  isIdle: boolean;
}

/** A mount whose data only some nodes have. */
export interface LocalMount {
  /** The name of a volume or folder. That of a volume may be a template. */
  name: string;
  places: NodePlace[];
  /** What the backup lacks of it, with the nodes on the target. */
  lacking: { name: string; node: TargetNode | undefined }[];
}

/** Lists the mounts of a service whose content is in the backup, and is restored to single nodes. */
export function localMountsOf(service: Definition, planning: Planning): LocalMount[] {
  const { definitions, contents, manifest } = planning.source;
  const mountOf = (name: string, candidates: readonly Definition[]): LocalMount => {
    const places = candidates.flatMap((saved) => {
      if (!contents.has(saved.id) || !mountMatchesVolume(name, saved.name)) return [];
      if (storageOf(saved, planning.source).kind === 'share') return [];
      const node = planning.nodeFor(saved.node ?? '');
      const isEmpty = isEmptyPlace(saved.id, planning.source);
      const isIdle = manifest.idleVolumes?.includes(saved.id) === true;
      return node?.reached ? { saved, node, isEmpty, isIdle } : [];
    });
    const lacking = manifest.left
      .filter((left) => /^(volume|folder)$/.test(left.kind) && mountMatchesVolume(name, left.name))
      .map((left) => ({ name: left.name, node: planning.nodeFor(left.node ?? '') }));
    return { name, places, lacking };
  };
  const volumeNames = serviceMounts(service)
    .filter((mount) => textAt(mount, 'Type') === 'volume')
    .flatMap((mount) => textAt(mount, 'Source') ?? []);
  const folders = foldersMountedBy(service, definitions);
  const folderNames = new Set(folders.map(({ name }) => name));
  return [
    ...volumeNames.map((name) => mountOf(name, definitions.filter(isNodeVolume))),
    ...[...folderNames].map((name) => mountOf(name, folders)),
  ].filter(({ places }) => places.length > 0);
}

/** Lists the mounts that decide on which nodes a service may run. */
export function placingMountsOf(service: Definition, planning: Planning): LocalMount[] {
  return localMountsOf(service, planning).filter(({ places, lacking }) => {
    // Replicas expect the same folder on each node, and a node that lacks it rejects their tasks.
    if (replicasOf(service) > 1 && places[0]?.saved.kind === 'folder') return false;
    // The data that the service really uses may be the part that the backup lacks.
    return lacking.length === 0;
  });
}

export function replicasOf({ value }: Definition): number {
  return Number(valueAt(value, 'Spec', 'Mode', 'Replicated', 'Replicas') ?? 1);
}

/** A share, or the volume of a plugin, has the same data on all nodes. */
function isNodeVolume(definition: Definition): boolean {
  if (definition.kind !== 'volume') return false;
  const isBound = /\br?bind\b/.test(textAt(definition.value, 'Options', 'o') ?? '');
  return isBound || declaredStorageOf(definition).kind === 'own';
}

/** Lists the services of the target that a restore keeps, each with a change that writes its data. */
export function keptServices(changes: readonly PlannedChange[], planning: Planning) {
  const inPlace = changes.filter((change) => isActiveChange(change) && change.target === undefined);
  const written = new Set(inPlace.map(({ id }) => id));
  return planning.target.definitions.flatMap((service) => {
    if (service.kind !== 'service' || written.has(service.id)) return [];
    const places = localMountsOf(service, planning).flatMap((mount) => mount.places);
    const place = places.find(({ saved }) => written.has(saved.id));
    return place === undefined ? [] : { service, changeId: place.saved.id };
  });
}
