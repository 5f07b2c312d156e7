import type { RestoreChoices } from '../../../../core/model/model';
import type { RunContext } from '../../../../core/ports';
import { mapConcurrently } from '../../../../core/util/concurrent';
import type { NodeEngine } from '../../cluster/engines';
import type { Definition, SwarmManifest } from '../../archive/layout';
import { acceptsBlocker, answeredYes, BLOCKER_CODES, type PlanInput } from '../model';
import {
  askRegistry,
  findImage,
  inspectImage,
  isPodman,
  isSameImage,
} from '../../images/engineImages';
import { isTag, parseImageName } from '../../engine/imageNames';
import { recordedImage, type RecordedImage } from '../../images/imageRecord';
import type { ImageLocation, ImageSource } from './imageLocation';

const LOOKUP_CONCURRENCY = 4;

type Input = Pick<PlanInput, 'source' | 'choices'>;

export function wantsTag(choices: RestoreChoices): boolean {
  return answeredYes(choices, 'stripDigest');
}

/** Whether a container may run the image that its tag refers to, if the recorded image is not there. */
export function allowsTag(image: RecordedImage, { source, choices }: Input): boolean {
  const stored = storedImage(image, source.manifest);
  // Earlier versions saved an image by its name, and loading it can change its ID.
  const isSavedByName = stored !== undefined && stored.id === undefined;
  return wantsTag(choices) || acceptsBlocker(choices, BLOCKER_CODES.imageMissing) || isSavedByName;
}

function storedImage(image: RecordedImage, { images = [] }: SwarmManifest) {
  const isEarlierBackup = image.fingerprint === undefined;
  return (
    images.find(({ id }) => id === image.id) ??
    images.find(({ id, name }) => isEarlierBackup && id === undefined && name === image.name)
  );
}

/**
 * Looks for the images of containers, and changes nothing.
 *
 * @returns the locations by the containers' IDs, without containers whose engine is not reached
 */
export async function locateImages(
  containers: readonly Definition[],
  engineOf: (container: Definition) => NodeEngine | undefined,
  input: Input,
  { signal, progress }: Pick<RunContext, 'signal' | 'progress'>,
): Promise<Map<string, ImageLocation>> {
  const found = new Map<string, ImageLocation>();
  const lookups = new Map<string, Promise<ImageLocation>>();
  const total = containers.length;
  await mapConcurrently(containers, LOOKUP_CONCURRENCY, async (container) => {
    const on = engineOf(container);
    if (on === undefined) return;
    progress({ phase: 'Looking for images', done: found.size, total, unit: 'records' });
    const image = recordedImage(container.value);
    const key = `${on.node} ${image.id} ${image.name}`;
    const lookup = lookups.get(key) ?? locateImage(image, on, input, signal);
    lookups.set(key, lookup);
    const location = await lookup;
    const isTaken = location.tag === 'absent' && leavesTagToNewer(container, input);
    found.set(container.id, isTaken ? { ...location, tag: 'other' } : location);
  });
  return found;
}

/** Whether another container has a newer image under the same name. An absent tag is set to the newest. */
export function leavesTagToNewer({ value, node }: Definition, { source, choices }: Input): boolean {
  if (wantsTag(choices)) return false;
  const { name, created = 0 } = recordedImage(value);
  return source.definitions.some((one) => {
    if (one.kind !== 'container' || one.node !== node) return false;
    const other = recordedImage(one.value);
    return other.name === name && (other.created ?? 0) > created;
  });
}

async function locateImage(
  image: RecordedImage,
  on: NodeEngine,
  input: Input,
  signal: AbortSignal,
): Promise<ImageLocation> {
  const name = nameToRun(image, input.choices);
  const tagged = await inspectImage(on.engine, name, signal);
  const tag = tagged === undefined ? 'absent' : isSameImage(tagged, image) ? 'same' : 'other';
  const known = image.digests.map((one) => parseImageName(one).digest);
  const isWorthAsking = isTag(name, image.id) && (tag === 'absent' || known.length > 0);
  const digest = isWorthAsking ? await askRegistry(on.engine, name, signal) : undefined;
  const compared = [...known, image.id].includes(digest) ? 'same' : 'other';
  const found: Omit<ImageLocation, 'source'> = {
    tag,
    registryTag: digest === undefined ? undefined : known.length === 0 ? 'unknown' : compared,
  };
  if (isPodman(on) && isWorthAsking) found.registryTag = 'unknown';
  if (wantsTag(input.choices) && isTag(name, image.id)) return { ...found, source: undefined };
  return { ...found, source: await findSource(image, found, on, input, signal) };
}

async function findSource(
  image: RecordedImage,
  { tag, registryTag }: Omit<ImageLocation, 'source'>,
  on: NodeEngine,
  { source }: Input,
  signal: AbortSignal,
): Promise<ImageSource | undefined> {
  if (tag === 'same' || (await findImage(on.engine, image, signal)) !== undefined) {
    return { from: 'engine' };
  }
  // In an earlier backup from the containerd store, the ID is a digest.
  const idAsDigest = isTag(image.name, image.id)
    ? [`${parseImageName(image.name).repository}@${image.id}`]
    : [];
  for (const name of image.digests.length > 0 ? image.digests : idAsDigest) {
    if ((await askRegistry(on.engine, name, signal)) !== undefined) {
      return { from: 'registry', name };
    }
  }
  const stored = storedImage(image, source.manifest);
  if (stored !== undefined) return { from: 'backup', folder: stored.folder };
  const [name] = image.digests;
  if (name !== undefined) return isPodman(on) ? { from: 'registry', name } : undefined;
  return tag === 'absent' && registryTag !== undefined ? { from: 'tag' } : undefined;
}

/** Returns the name of a container's image. With `stripDigest`, a name that has a tag and a digest loses the digest. */
export function nameToRun({ name }: RecordedImage, choices: RestoreChoices): string {
  return wantsTag(choices) ? name.replace(/@.*$/, '') : name;
}
