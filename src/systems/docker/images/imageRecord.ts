import * as z from 'zod';
import { defined } from '../../../core/util/defined';
import type { NodeEngine } from '../cluster/engines';
import {
  listAt,
  objectAt,
  omitKeys,
  textAt,
  valueAt,
  type JsonObject,
} from '../../shared/jsonValues';
import {
  inspectImageOf,
  usesContainerdStore,
  type EngineImage,
  type ImageIdentity,
} from './engineImages';
import { isImageName, isTag, parseImageName } from '../engine/imageNames';

/** The field that is added to a container's definition. Earlier backups lack it. */
const RECORD_FIELD = 'ImageRecord';
/** `<image ID> <name>`, on a container that was created from an image's ID because its name means another image. */
const NAME_LABEL = 'cluster-backup.image';
/** Compose recreates a container if this label is not the ID of the image that its tag refers to. */
const COMPOSE_LABEL = 'com.docker.compose.image';
/** The kernel's names of architectures, and those of images. */
const ARCHITECTURES: Readonly<Record<string, string>> = {
  x86_64: 'amd64',
  aarch64: 'arm64',
  armv6l: 'arm',
  armv7l: 'arm',
};

/** Returns the name that images have for a machine's architecture. */
export function imageArchitecture(machine: string): string {
  return ARCHITECTURES[machine] ?? machine;
}

const recordSchema = z.object({
  Digests: z.array(z.string().refine(isImageName)).max(100),
  Fingerprint: z.string().optional(),
  Created: z.number().optional(),
  /** Only if the image is not for the machine's own architecture. */
  Platform: z.string().optional(),
  /** The container's labels that come from the image. */
  InheritedLabels: z.array(z.string()),
});

/** The image that a container runs. */
export interface RecordedImage extends ImageIdentity {
  /** The name with which the container was created. */
  name: string;
  platform: string | undefined;
  /** False in the backups of versions that saved a container's image by its name. */
  hasRecord: boolean;
}

function recordOf(container: unknown) {
  return recordSchema.safeParse(valueAt(container, RECORD_FIELD)).data;
}

export function recordedImage(container: unknown): RecordedImage {
  const id = textAt(container, 'Image') ?? '';
  const name = textAt(container, 'Config', 'Image') ?? '';
  const record = recordOf(container);
  const { repository, digest } = parseImageName(name);
  const pinned = digest === undefined ? [] : [`${repository}@${digest}`];
  return {
    id,
    name,
    digests: [...new Set([...pinned, ...(record?.Digests ?? [])])],
    fingerprint: record?.Fingerprint,
    created: record?.Created,
    platform: record?.Platform,
    hasRecord: record !== undefined,
  };
}

/** Lists the names of the images that a container mounts. The engine does not report their IDs. */
export function mountedImages(container: unknown): string[] {
  return listAt(container, 'HostConfig', 'Mounts').flatMap((mount) =>
    textAt(mount, 'Type') === 'image' ? (textAt(mount, 'Source') ?? []) : [],
  );
}

/** Returns a container's labels without those of its image, which the engine merges into them. */
export function ownLabels(container: unknown): JsonObject {
  const inherited = recordOf(container)?.InheritedLabels ?? [];
  return omitKeys(objectAt(container, 'Config', 'Labels'), ...inherited);
}

/** Returns a function that adds to an inspected container which image it runs. Each image is inspected once. */
export function imageRecorder(on: NodeEngine, signal: AbortSignal) {
  const images = new Map<string, Promise<EngineImage | undefined>>();
  return async (inspected: JsonObject): Promise<JsonObject> => {
    const id = textAt(inspected, 'Image') ?? '';
    const container = withOriginalName(inspected, id);
    const pending = images.get(id) ?? inspectImageOf(on.engine, container, signal);
    images.set(id, pending);
    return { ...container, [RECORD_FIELD]: buildRecord(container, await pending, on) };
  };
}

function withOriginalName(container: JsonObject, id: string): JsonObject {
  const config = objectAt(container, 'Config');
  const [labelledId, name] = textAt(config, 'Labels', NAME_LABEL)?.split(' ') ?? [];
  // An image that was committed from such a container passes the label on.
  if (labelledId !== id || name === undefined) return container;
  const Labels = omitKeys(objectAt(config, 'Labels'), NAME_LABEL);
  return { ...container, Config: { ...config, Image: name, Labels } };
}

function buildRecord(container: JsonObject, image: EngineImage | undefined, on: NodeEngine) {
  const { id, name } = recordedImage(container);
  const digests = [...(image?.digests ?? [])];
  // This store forgets an image's repository when its tag moves.
  if (digests.length === 0 && usesContainerdStore(on) && isTag(name, id)) {
    digests.push(`${parseImageName(name).repository}@${id}`);
  }
  const machine = on.info.Architecture ?? '';
  const architecture =
    textAt(container, 'ImageManifestDescriptor', 'platform', 'architecture') ?? image?.architecture;
  const isForeign = !!architecture && architecture !== imageArchitecture(machine);
  const labels = Object.entries(objectAt(container, 'Config', 'Labels'));
  return {
    Digests: digests,
    ...defined({ Fingerprint: image?.fingerprint, Created: image?.created }),
    ...(isForeign && { Platform: `${on.info.OSType ?? 'linux'}/${architecture}` }),
    InheritedLabels: labels.flatMap(([key, value]) => (image?.labels[key] === value ? key : [])),
  };
}

/** Returns a container as it is with an image that has this ID on the target. */
export function withImageId(container: JsonObject, id: string): JsonObject {
  const config = objectAt(container, 'Config');
  const labels = objectAt(config, 'Labels');
  if (labels[COMPOSE_LABEL] === undefined || labels[COMPOSE_LABEL] !== container.Image) {
    return container;
  }
  return { ...container, Config: { ...config, Labels: { ...labels, [COMPOSE_LABEL]: id } } };
}

/** Returns a container that is created from an image's ID, and keeps the image's name for the next backup. */
export function pinnedToImage(container: JsonObject, id: string): JsonObject {
  const config = objectAt(container, 'Config');
  const { name } = recordedImage(container);
  const Labels = { ...objectAt(config, 'Labels'), [NAME_LABEL]: `${id} ${name}` };
  return { ...container, Config: { ...config, Image: id, Labels } };
}
