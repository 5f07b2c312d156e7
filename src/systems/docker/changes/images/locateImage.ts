import type { RunContext } from '../../../../core/ports';
import { mapConcurrently } from '../../../../core/util/concurrent';
import type { NodeEngine } from '../../cluster/engines';
import type { Definition, SwarmManifest } from '../../archive/layout';
import { acceptsBlocker, answeredYes, BLOCKER_CODES, type PlanInput } from '../model';
import { findImage, inspectImage, isPodman, isSameImage } from '../../images/engineImages';
import { isTag, parseImageName, withoutDigest } from '../../engine/imageNames';
import { askRegistry } from '../../engine/registry';
import { recordedImage, type RecordedImage } from '../../images/imageRecord';
import type { ImageLocation } from './imageLocation';

const LOOKUP_CONCURRENCY = 4;

type Input = Pick<PlanInput, 'source' | 'choices'>;

/** Whether a container is to run what its tag refers to today. That never holds for an image that the backup has. */
export function wantsTag(image: RecordedImage, { source, choices }: Input): boolean {
  return answeredYes(choices, 'stripDigest') && !storedImage(image, source.manifest);
}

/** Whether a container may run the image that its tag refers to, if the recorded image is not there. */
export function allowsTag(image: RecordedImage, input: Input): boolean {
  const stored = storedImage(image, input.source.manifest);
  // Earlier versions saved an image by its name, and loading it can change its ID.
  const isSavedByName = stored !== undefined && stored.id === undefined;
  const isAccepted = acceptsBlocker(input.choices, BLOCKER_CODES.imageMissing);
  return wantsTag(image, input) || isAccepted || isSavedByName;
}

function storedImage(image: RecordedImage, manifest: SwarmManifest) {
  const byId = manifest.images?.find(({ id }) => id === image.id);
  return byId ?? (image.hasRecord ? undefined : storedByName(image.name, manifest));
}

export function storedByName(wanted: string, { images = [] }: SwarmManifest) {
  return images.find(({ id, name }) => id === undefined && name === wanted);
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
export function leavesTagToNewer({ value, node }: Definition, input: Input): boolean {
  const image = recordedImage(value);
  if (wantsTag(image, input)) return false;
  const { name, created = 0 } = image;
  return input.source.definitions.some((one) => {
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
  const name = nameToRun(image, input);
  const tagged = await inspectImage(on.engine, name, signal);
  const tag = tagged === undefined ? 'absent' : isSameImage(tagged, image) ? 'same' : 'other';
  const known = image.digests.map((one) => parseImageName(one).digest);
  const isWorthAsking = isTag(name, image.id) && (tag === 'absent' || known.length > 0);
  const { digest, loginAdvice } = isWorthAsking ? await askRegistry(on.engine, name, signal) : {};
  const compared = [...known, image.id].includes(digest) ? 'same' : 'other';
  const found: ImageLocation = {
    source: undefined,
    tag,
    registryTag: digest === undefined ? undefined : known.length === 0 ? 'unknown' : compared,
    loginAdvice,
  };
  if (isPodman(on) && isWorthAsking) found.registryTag = 'unknown';
  const hasTag = tag !== 'absent' || found.registryTag !== undefined;
  if (!(wantsTag(image, input) && isTag(name, image.id) && hasTag)) {
    Object.assign(found, await findSource(image, found, on, input, signal));
  }
  if (found.source === undefined && tag === 'absent') {
    found.storedTag = storedByName(name, input.source.manifest)?.folder;
  }
  return found;
}

async function findSource(
  image: RecordedImage,
  { tag, registryTag, loginAdvice }: ImageLocation,
  on: NodeEngine,
  { source: { manifest } }: Input,
  signal: AbortSignal,
): Promise<Pick<ImageLocation, 'source' | 'loginAdvice'>> {
  if (tag === 'same' || (await findImage(on.engine, image, signal)) !== undefined) {
    return { source: { from: 'engine' } };
  }
  // In an earlier backup from the containerd store, the ID is a digest.
  const idAsDigest = isTag(image.name, image.id)
    ? [`${parseImageName(image.name).repository}@${image.id}`]
    : [];
  for (const name of image.digests.length > 0 ? image.digests : idAsDigest) {
    const answer = await askRegistry(on.engine, name, signal);
    if (answer.digest !== undefined) return { source: { from: 'registry', name } };
    loginAdvice ??= answer.loginAdvice;
  }
  const stored = storedImage(image, manifest);
  if (stored !== undefined) return { source: { from: 'backup', folder: stored.folder } };
  const [name] = image.digests;
  if (name !== undefined && isPodman(on)) return { source: { from: 'registry', name } };
  const mayBeTag = name === undefined && tag === 'absent' && registryTag !== undefined;
  return { source: mayBeTag ? { from: 'tag' } : undefined, loginAdvice };
}

/** Returns the name of a container's image. With `stripDigest`, a name that has a tag and a digest loses the digest. */
export function nameToRun(image: RecordedImage, input: Input): string {
  return wantsTag(image, input) ? withoutDigest(image.name) : image.name;
}
