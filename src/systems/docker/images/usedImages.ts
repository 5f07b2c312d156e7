import { textAt } from '../../shared/jsonValues';
import type { Definition } from '../archive/layout';
import { parseImageName, withoutDigest } from '../engine/imageNames';
import type { ImageIdentity } from './engineImages';
import { mountedImages, recordedImage } from './imageRecord';

/** An image that a definition needs. */
export interface UsedImage {
  /** Without a digest, unless it is mounted with one. */
  name: string;
  /** The names under which a registry may have exactly this image. */
  digests: readonly string[];
  /** For containers: the image that they run. */
  runs?: ImageIdentity;
  /** For a service with a digest: `repository@sha256:…`. */
  pinned?: string;
}

/** Lists each image once: those of services first, then those of containers, then mounted ones. */
export function usedImages(definitions: readonly Definition[]): UsedImage[] {
  const images = new Map<string, UsedImage>();
  for (const { kind, value } of definitions) {
    const fullName = textAt(value, 'Spec', 'TaskTemplate', 'ContainerSpec', 'Image');
    if (kind !== 'service' || fullName === undefined) continue;
    const name = withoutDigest(fullName);
    const { repository, digest } = parseImageName(fullName);
    const pinned = digest && `${repository}@${digest}`;
    images.set(fullName, pinned ? { name, digests: [pinned], pinned } : { name, digests: [] });
  }
  for (const { kind, value } of definitions) {
    if (kind !== 'container') continue;
    const runs = recordedImage(value);
    const key = `container ${runs.id}`;
    if (images.has(key)) continue;
    images.set(key, { name: withoutDigest(runs.name), digests: runs.digests, runs });
  }
  for (const name of definitions.flatMap(({ value }) => mountedImages(value))) {
    if (!images.has(name)) images.set(name, { name, digests: [] });
  }
  return [...images.values()];
}
