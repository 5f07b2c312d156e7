import { defined } from '../../../core/util/defined';
import type { Definition } from '../archive/layout';
import type { NodeEngine } from '../cluster/engines';
import { askRegistry } from '../engine/registry';
import { inspectBuild, type EngineImage } from './engineImages';
import { buildsOf, newestBuilds, type Build } from './serviceBuilds';

/** An image on a node. */
export interface Copy {
  node: string;
  on: NodeEngine;
  image: EngineImage;
}

interface RecordedBuilds {
  /** By the IDs of the services. */
  builds: Map<string, Build[]>;
  /** The builds that run, but that the image under the tag does not replace, by their recorded IDs. */
  untagged: Map<string, Copy>;
  /** Whether a service runs only builds that no engine can export. */
  isGone: boolean;
}

/**
 * Finds out which builds of a local tag its services run. It makes no request while they run what the tag refers to.
 *
 * @param tagged what the tag refers to on the nodes. The first is saved.
 */
export async function recordBuilds(
  tag: string,
  services: readonly Definition[],
  tagged: readonly Copy[],
  engines: ReadonlyMap<string, NodeEngine>,
  signal: AbortSignal,
): Promise<RecordedBuilds> {
  const found: RecordedBuilds = { builds: new Map(), untagged: new Map(), isGone: false };
  const recordOf = (Id: string, image: EngineImage | undefined): Build => ({
    Id,
    IsTagged: image !== undefined && image.fingerprint === tagged[0]?.image.fingerprint,
    ...defined({ Fingerprint: image?.fingerprint, Created: image?.created }),
  });
  for (const service of services) {
    const builds = new Map<string, Build>();
    const copies: [string, Copy][] = [];
    for (const { Id, Node: node = '', Manifest } of buildsOf(service)) {
      const on = engines.get(node);
      if (on === undefined || builds.get(Id)?.Fingerprint !== undefined) continue;
      const image =
        tagged.find((copy) => copy.node === node && copy.image.id === Id)?.image ??
        (await inspectBuild(on.engine, { id: Id, name: tag, manifest: Manifest }, signal));
      builds.set(Id, recordOf(Id, image));
      if (image !== undefined) copies.push([Id, { node, on, image }]);
    }
    const records = [...builds.values()];
    found.builds.set(service.id, records);
    if (records.length === 0 || records.some(({ IsTagged }) => IsTagged)) continue;
    if (copies[0] === undefined) found.isGone = true;
    else found.untagged.set(...copies[0]);
  }
  const [on] = engines.values();
  // Each new task pulls a tag that a registry has.
  if (on !== undefined && (found.isGone || found.untagged.size > 0)) {
    const { digest } = await askRegistry(on.engine, tag, signal);
    if (digest !== undefined) return { builds: new Map(), untagged: new Map(), isGone: false };
  }
  const running = newestBuilds([...found.builds.values()]);
  const ofTag = new Map(tagged.map(({ image }) => [image.id, recordOf(image.id, image)]));
  for (const [id, builds] of found.builds) {
    if (builds.length === 0)
      found.builds.set(id, running.length > 0 ? running : [...ofTag.values()]);
  }
  return found;
}
