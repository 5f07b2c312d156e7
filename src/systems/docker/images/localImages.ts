import { createHash } from 'node:crypto';
import { mkdir, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { RunContext } from '../../../core/ports';
import { succeeds } from '../../../core/util/catchErrors';
import { mapConcurrently } from '../../../core/util/concurrent';
import { counted, listText } from '../../../text/figures';
import type { NodeEngine } from '../cluster/engines';
import { compareCodeUnits, textAt } from '../../shared/jsonValues';
import type { Definition } from '../archive/layout';
import { askRegistry, inspectImage, isPodman, usesContainerdStore } from './engineImages';
import { shortImageId } from '../engine/imageNames';
import { mountedImages, recordedImage } from './imageRecord';

const LOOKUP_CONCURRENCY = 4;

/** An image that no registry is known to have. */
export interface LocalImage {
  name: string;
  /** For an image of containers, which is saved by its ID. A service's image and a mounted one are saved by name. */
  id?: string;
  /** Nodes that have it. */
  nodes: string[];
  bytes: number;
  /** False if a registry that needs a login, or did not respond, may have it. */
  isCertain: boolean;
}

export interface LocalImages {
  local: LocalImage[];
  /** The names of images that no reached engine has. */
  unseen: string[];
}

/**
 * Finds the images of services and containers that no registry is known to have.
 *
 * @param engines by the name of their node
 * @param state the user's state folder
 */
export async function findLocalImages(
  definitions: readonly Definition[],
  engines: ReadonlyMap<string, NodeEngine>,
  state: string,
  { signal }: Pick<RunContext, 'signal'>,
): Promise<LocalImages> {
  const found: LocalImages = { local: [], unseen: [] };
  await mapConcurrently(
    usedImages(definitions),
    LOOKUP_CONCURRENCY,
    async ({ digests, ...used }) => {
      const local: LocalImage = { ...used, nodes: [], bytes: 0, isCertain: true };
      let isSeen = false;
      for (const [node, on] of engines) {
        const image = await inspectImage(on.engine, used.id ?? used.name, signal);
        if (image === undefined) continue;
        isSeen = true;
        const names = [...new Set([...image.digests, ...digests])];
        if (await isInRegistry(names, on, state, signal)) continue;
        local.nodes.push(node);
        local.bytes = image.bytes;
        local.isCertain &&= names.length === 0;
      }
      if (local.nodes.length > 0) found.local.push(local);
      else if (!isSeen) found.unseen.push(used.name);
    },
  );
  found.local.sort((a, b) => compareCodeUnits(a.name, b.name));
  found.unseen.sort();
  return found;
}

/** Lists the images under different names: a tag that stands for several images gets their IDs added. */
function usedImages(definitions: readonly Definition[]) {
  const images = new Map<string, { name: string; id?: string; digests: readonly string[] }>();
  const withoutDigest = (name: string) => name.replace(/@.*$/, '');
  for (const { kind, value } of definitions) {
    const name = textAt(value, 'Spec', 'TaskTemplate', 'ContainerSpec', 'Image');
    if (kind !== 'service' || name === undefined) continue;
    images.set(withoutDigest(name), { name: withoutDigest(name), digests: [] });
  }
  for (const { kind, value } of definitions) {
    if (kind !== 'container') continue;
    const { id, name: fullName, digests } = recordedImage(value);
    if ([...images.values()].some((one) => one.id === id)) continue;
    const tag = withoutDigest(fullName);
    const name = images.has(tag) ? `${tag}@${shortImageId(id)}` : tag;
    images.set(name, { name, id, digests });
  }
  for (const name of definitions.flatMap(({ value }) => mountedImages(value))) {
    if (!images.has(name)) images.set(name, { name, digests: [] });
  }
  return [...images.values()];
}

/**
 * The classic image store records a digest only when an image is pulled or pushed (moby `api/types/image`). The
 * containerd store and Podman give one to every image, so there the registry is asked. Its confirmation is remembered,
 * because Docker Hub counts each question as a pull.
 */
async function isInRegistry(
  digests: readonly string[],
  on: NodeEngine,
  state: string,
  signal: AbortSignal,
): Promise<boolean> {
  if (!usesContainerdStore(on) && !isPodman(on)) return digests.length > 0;
  const folder = join(state, 'registry-images');
  for (const name of digests) {
    const mark = join(folder, createHash('sha256').update(name).digest('hex'));
    if (await succeeds(stat(mark))) return true;
    if ((await askRegistry(on.engine, name, signal)) === undefined) continue;
    await succeeds(mkdir(folder, { recursive: true }).then(() => writeFile(mark, '')));
    return true;
  }
  return false;
}

/** Names the images that a backup lacks and a restore may not find. */
export function localImageNotes({ local, unseen }: LocalImages, areSaved: boolean): string[] {
  const note = (isCertain: boolean, what: string) => {
    const names = local.flatMap((one) => (one.isCertain === isCertain ? one.name : []));
    if (areSaved || names.length === 0) return [];
    return `${counted(names.length, 'image')} ${what}: ${listText(names)}. To include them, add the part "images".`;
  };
  return [
    note(true, 'in no registry'),
    note(false, 'in no registry, or in one that could not be asked'),
    unseen.length === 0
      ? []
      : `Whether a registry has ${listText(unseen)} is not known: no reached engine has it.`,
  ].flat();
}
