import type { RunContext } from '../../../core/ports';
import { imagesSchema } from '../../shared/docker/cluster/apiSchemas';
import { unlessNotFound } from '../../shared/docker/engine/errors';
import type { DockerEngine } from '../../shared/docker/engine/engine';
import { textAt } from '../archive/jsonValues';
import type { Definition } from '../archive/layout';
import { containerFacts } from '../containers/facts';

/** An image that is in no registry, according to the engines. */
export interface LocalImage {
  name: string;
  /** Nodes that have it. */
  nodes: string[];
}

/**
 * Finds the images of services that are in no registry. An engine records the registry's digest when an image is pulled
 * or pushed. An image that was only built or loaded has none (moby `api/types/image`, RepoDigests).
 *
 * @param engines by the name of their node
 * @returns these images, and the names of images that no reachable engine has
 */
export async function findLocalImages(
  definitions: readonly Definition[],
  engines: ReadonlyMap<string, DockerEngine>,
  { signal }: RunContext,
): Promise<{ local: LocalImage[]; unseen: string[] }> {
  const names = new Set(definitions.flatMap((one) => imageName(one) ?? []));
  const local: LocalImage[] = [];
  const unseen: string[] = [];
  for (const name of [...names].sort()) {
    const nodes: string[] = [];
    let isKnown = false;
    for (const [node, engine] of engines) {
      const digests = await readRepoDigests(engine, name, signal);
      if (digests === undefined) continue;
      isKnown = true;
      if (digests.length === 0) nodes.push(node);
    }
    if (nodes.length > 0) local.push({ name, nodes });
    else if (!isKnown) unseen.push(name);
  }
  return { local, unseen };
}

/** The image of a service or a container, without the digest that the engine adds. */
function imageName({ kind, value }: Definition): string | undefined {
  if (kind === 'container') return containerFacts(value).image.replace(/@.*$/, '');
  if (kind !== 'service') return undefined;
  return textAt(value, 'Spec', 'TaskTemplate', 'ContainerSpec', 'Image')?.replace(/@.*$/, '');
}

/** Returns undefined if the engine does not have the image. */
async function readRepoDigests(
  engine: DockerEngine,
  name: string,
  signal: AbortSignal,
): Promise<readonly string[] | undefined> {
  // Only names that are safe in a URL path: others could address a different endpoint.
  if (!/^[\w][\w.:/-]{0,510}$/.test(name)) return undefined;
  const request = { purpose: 'look for an image', signal };
  const path = `/images/${name}/json`;
  const image = await unlessNotFound(engine.json(path, request, imagesSchema.element));
  return image && (image.RepoDigests ?? []);
}
