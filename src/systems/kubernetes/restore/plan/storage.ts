import { type JsonObject, listAt, textAt, valueAt } from '../../../shared/jsonValues';
import { podSpecOf } from '../../objects/pods';
import { CLAIMS, VOLUMES, CLASSES } from '../../objects/known';
import { volumeOfClaim } from '../resources/volumes';
import { note, refuse, type Step } from '../step';
import type { Planning } from '../planning';

const NETWORK_DISKS = ['nfs', 'iscsi', 'fc', 'cephfs', 'rbd', 'azureFile', 'azureDisk'];

/** The server accepts a claim of any class, so no dry run notices a missing one. */
export async function noteMissingClasses(planning: Planning): Promise<void> {
  for (const step of planning.open(CLAIMS)) {
    const name = textAt(step.wanted, 'spec', 'storageClassName');
    if (step.action !== 'create' || !name || volumeOfClaim(step.wanted) !== undefined) continue;
    if (planning.stepAt({ resource: CLASSES, name })?.action === 'create') continue;
    if (!(await planning.list(CLASSES))?.every(({ metadata }) => metadata.name !== name)) continue;
    const text = `Its storage class ${name} does not exist.`;
    if (step.isFilled && !(await mayGetVolume(name, planning))) {
      refuse(step, 'storageClass', `${text} Create it, or choose another one.`);
    } else note(step, text, 'storageClass');
  }
}

/** Volumes that were made by hand need no class. True if that is not known. */
async function mayGetVolume(name: string, planning: Planning): Promise<boolean> {
  const isFree = (volume: JsonObject) =>
    textAt(volume, 'spec', 'storageClassName') === name &&
    textAt(volume, 'status', 'phase') === 'Available';
  const created = planning.open(VOLUMES.id).map(({ wanted }) => wanted);
  return created.some(isFree) || ((await planning.list(VOLUMES.id))?.some(isFree) ?? true);
}

/**
 * Whether it may write to a disk that it names itself, instead of through a claim.
 *
 * @param onSameNodes the folders of nodes count too
 */
export function writesToDisk({ ref, wanted }: Step, onSameNodes: boolean): boolean {
  const has = (volume: unknown, types: string[]) =>
    types.some((type) => valueAt(volume, type) !== undefined);
  if (ref.resource === VOLUMES.id)
    return onSameNodes || !has(wanted['spec'], ['hostPath', 'local']);
  const spec = podSpecOf(wanted);
  const written = ['containers', 'initContainers']
    .flatMap((field) => listAt(spec, field))
    .flatMap((container) => listAt(container, 'volumeMounts'))
    .flatMap((mount) => (valueAt(mount, 'readOnly') === true ? [] : textAt(mount, 'name')));
  return listAt(spec, 'volumes').some(
    (volume) =>
      written.includes(textAt(volume, 'name')) &&
      has(volume, onSameNodes ? [...NETWORK_DISKS, 'hostPath'] : NETWORK_DISKS),
  );
}
