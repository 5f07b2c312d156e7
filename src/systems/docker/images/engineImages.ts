import { createHash } from 'node:crypto';
import * as z from 'zod';
import { callEngine } from '../engine/callEngine';
import type { NodeEngine } from '../cluster/engines';
import type { DockerEngine } from '../engine/engine';
import { unlessNotFound } from '../engine/errors';
import {
  compareCodeUnits,
  listAt,
  objectAt,
  textAt,
  type JsonObject,
} from '../../shared/jsonValues';
import { isImageName, parseImageName } from '../engine/imageNames';

/** What identifies an image, also on another engine. */
export interface ImageIdentity {
  /** Differs between the classic and the containerd image store. */
  id: string;
  /** `repository@sha256:…`. The same on all platforms of a multi-platform image. */
  digests: readonly string[];
  /** A checksum of layers and settings, which is the same in both stores. */
  fingerprint?: string | undefined;
  /** Seconds since 1970. */
  created?: number | undefined;
}

export interface EngineImage extends ImageIdentity {
  architecture: string;
  labels: JsonObject;
  bytes: number;
}

export function isSameImage(a: ImageIdentity, b: ImageIdentity): boolean {
  const digestOf = (name: string) => parseImageName(name).digest;
  return (
    a.id === b.id ||
    (a.fingerprint !== undefined && a.fingerprint === b.fingerprint) ||
    a.digests.some((name) => b.digests.map(digestOf).includes(digestOf(name)))
  );
}

const imageSchema = z.looseObject({
  Id: z.string(),
  RepoDigests: z.array(z.string()).nullish(),
  Created: z.string().nullish(),
  Architecture: z.string().nullish(),
  Size: z.number().nullish(),
});

/** Returns undefined if the engine has no image with this name or ID. */
export async function inspectImage(
  engine: DockerEngine,
  name: string,
  signal: AbortSignal,
): Promise<EngineImage | undefined> {
  if (!isImageName(name)) return undefined;
  const request = { purpose: 'look for an image', signal };
  const image = await unlessNotFound(
    callEngine(engine, (docker) => docker.getImage(name).inspect(), request, imageSchema),
  );
  if (image === undefined) return undefined;
  const createdMs = Date.parse(image.Created ?? '') || 0;
  const labels = objectAt(image, 'Config', 'Labels');
  // Images of one build can share their layers and their time.
  const settings = [
    createdMs,
    Object.entries(labels).sort(([a], [b]) => compareCodeUnits(a, b)),
    ...['Volumes', 'ExposedPorts'].map((field) =>
      Object.keys(objectAt(image, 'Config', field)).sort(),
    ),
    listAt(image, 'RootFS', 'Layers'),
    ...['Env', 'Entrypoint', 'Cmd'].map((field) => listAt(image, 'Config', field)),
    ...['User', 'WorkingDir'].map((field) => textAt(image, 'Config', field) ?? ''),
  ];
  return {
    id: image.Id,
    digests: (image.RepoDigests ?? []).filter(isImageName),
    fingerprint: createHash('sha256').update(JSON.stringify(settings)).digest('hex'),
    created: Math.floor(createdMs / 1000),
    architecture: image.Architecture ?? '',
    labels,
    bytes: image.Size ?? 0,
  };
}

const manifestsSchema = z.looseObject({
  Manifests: z.array(z.looseObject({ ID: z.string() })).nullish(),
});

/**
 * Returns the image of a container. When a tag is built again, the containerd store drops the earlier image, although
 * it runs. An unchanged build has a new ID, but the same manifest for the container's platform.
 */
export function inspectImageOf(
  engine: DockerEngine,
  container: unknown,
  signal: AbortSignal,
): Promise<EngineImage | undefined> {
  const id = textAt(container, 'Image') ?? '';
  const manifest = textAt(container, 'ImageManifestDescriptor', 'digest');
  const name = textAt(container, 'Config', 'Image') ?? '';
  return inspectBuild(engine, { id, name, manifest }, signal);
}

/** As `inspectImageOf`, with what a list of containers shows. */
export async function inspectBuild(
  engine: DockerEngine,
  { id, name, manifest }: { id: string; name: string; manifest: string | undefined },
  signal: AbortSignal,
): Promise<EngineImage | undefined> {
  const own = await inspectImage(engine, id, signal);
  if (own !== undefined || manifest === undefined || !isImageName(name)) return own;
  const request = { query: { manifests: true }, purpose: 'look for an image', signal };
  const tagged = await unlessNotFound(
    engine.json(`/images/${name}/json`, request, manifestsSchema),
  );
  const isSame = tagged?.Manifests?.some(({ ID }) => ID === manifest) === true;
  return isSame ? inspectImage(engine, name, signal) : undefined;
}

const listSchema = z.array(z.looseObject({ Id: z.string(), Created: z.number().nullish() }));

/** Finds an image on an engine, whatever its ID and its names are there. */
export async function findImage(
  engine: DockerEngine,
  wanted: ImageIdentity,
  signal: AbortSignal,
): Promise<EngineImage | undefined> {
  for (const name of [wanted.id, ...wanted.digests]) {
    const image = await inspectImage(engine, name, signal);
    if (image !== undefined) return image;
  }
  if (wanted.fingerprint === undefined) return undefined;
  const request = { purpose: 'list its images', signal };
  for (const { Id, Created } of await callEngine(
    engine,
    (docker) => docker.listImages(),
    request,
    listSchema,
  )) {
    if (Math.max(Created ?? 0, 0) !== Math.max(wanted.created ?? 0, 0)) continue;
    const image = await inspectImage(engine, Id, signal);
    if (image !== undefined && isSameImage(image, wanted)) return image;
  }
  return undefined;
}

/** Whether an image's ID is the digest of its manifest, as in the containerd image store. */
export function usesContainerdStore({ info }: NodeEngine): boolean {
  return listAt(info, 'DriverStatus').flat().includes('io.containerd.snapshotter.v1');
}

export function isPodman({ info }: NodeEngine): boolean {
  return 'BuildahVersion' in info;
}

export async function tagImage(
  engine: DockerEngine,
  id: string,
  name: string,
  signal: AbortSignal,
): Promise<void> {
  const { repository: repo, tag = 'latest' } = parseImageName(name);
  const request = { purpose: `tag the image ${name}`, signal };
  await callEngine(engine, (docker) => docker.getImage(id).tag({ repo, tag }), request);
}
