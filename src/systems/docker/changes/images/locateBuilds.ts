import type { PlannedChange } from '../../../../core/model/plan';
import { isActiveChange } from '../../../../core/model/restoreChoices';
import { findDefinition } from '../../archive/layout';
import type { NodeEngine } from '../../cluster/engines';
import { askRegistry } from '../../engine/registry';
import {
  findImage,
  inspectBuild,
  inspectImage,
  isSameImage,
  type EngineImage,
  type ImageIdentity,
} from '../../images/engineImages';
import { buildsOf, identityOf, newestBuilds, tagOf, type Build } from '../../images/serviceBuilds';
import type { RestoreSource } from '../model';
import type { LiveTarget } from '../target';
import type { BuildLocation, WrongTag } from './imageLocation';
import { storedByName } from './locateImage';

/**
 * Compares the builds that services had with what the nodes run and would start. It makes no request for a service
 * that is kept, and whose containers show that nothing has changed.
 *
 * @returns the locations by the services' IDs in the backup, if there is a difference
 */
export async function locateBuilds(
  changes: readonly PlannedChange[],
  source: RestoreSource,
  live: LiveTarget,
  signal: AbortSignal,
): Promise<Map<string, BuildLocation>> {
  const users = changes.flatMap((change) => {
    const saved = change.chosen && source.definitions.find(({ id }) => id === change.id);
    const tag = saved && tagOf(saved);
    if (!saved || !tag || buildsOf(saved).length === 0) return [];
    const name = change.target ?? change.name;
    const existing = findDefinition(live.target.definitions, 'service', name);
    const running = existing && tagOf(existing) === tag ? buildsOf(existing) : [];
    return [{ change, tag, builds: buildsOf(saved), running }];
  });
  const locations = new Map<string, BuildLocation>();
  for (const [tag, services] of Map.groupBy(users, (user) => user.tag)) {
    const wanted = newestBuilds(services.map(({ builds }) => builds));
    const running = services.flatMap((service) => service.running);
    const isTagKnown =
      !services.some(({ change }) => isActiveChange(change)) &&
      running.length > 0 &&
      running.every(({ Id, IsTagged }) => IsTagged && wanted.some((build) => build.Id === Id));
    if (isTagKnown) continue;
    const folder = storedFolder(tag, wanted, source);
    const wrongTags = await findWrongTags(tag, wanted, source, live, signal);
    const found = new Map<string, BuildLocation>();
    for (const { change, builds, running: own } of services) {
      const runsOther = await hasOtherBuild(tag, own, [...builds, ...wanted], live, signal);
      const losesBuild = !builds.some((build) => isAmong(identityOf(build), wanted));
      if (runsOther || losesBuild || wrongTags.length > 0)
        found.set(change.id, { tag, wanted, folder, wrongTags, runsOther, losesBuild });
    }
    if (found.size === 0) continue;
    // Each new task pulls a tag that a registry has.
    if ((await askRegistry(live.reached.main.engine, tag, signal)).digest !== undefined) continue;
    for (const [id, location] of found) locations.set(id, location);
  }
  return locations;
}

function isAmong(image: ImageIdentity | undefined, builds: readonly Build[]) {
  return image !== undefined && builds.some((build) => isSameImage(image, identityOf(build)));
}

function storedFolder(tag: string, wanted: readonly Build[], { manifest }: RestoreSource) {
  const stored = wanted.some(({ IsTagged }) => IsTagged)
    ? storedByName(tag, manifest)
    : manifest.images?.find(({ id }) => wanted.some(({ Id }) => Id === id));
  return stored?.folder;
}

async function findWrongTags(
  tag: string,
  wanted: readonly Build[],
  { manifest }: RestoreSource,
  { engines }: LiveTarget,
  signal: AbortSignal,
): Promise<WrongTag[]> {
  // A node that lacks the tag gets the image that is saved under it.
  const loadsOther = storedByName(tag, manifest) && !wanted.some(({ IsTagged }) => IsTagged);
  const wrong: WrongTag[] = [];
  for (const [node, on] of engines) {
    const tagged = await inspectImage(on.engine, tag, signal);
    if (tagged === undefined ? !loadsOther : isAmong(tagged, wanted)) continue;
    const hasBuild = (await findBuild(on, wanted, signal)) !== undefined;
    wrong.push({ node, current: tagged?.id, hasBuild });
  }
  return wrong;
}

export async function findBuild(
  { engine }: NodeEngine,
  wanted: readonly Build[],
  signal: AbortSignal,
): Promise<EngineImage | undefined> {
  for (const build of wanted) {
    const image = await findImage(engine, identityOf(build), signal);
    if (image !== undefined) return image;
  }
  return undefined;
}

async function hasOtherBuild(
  name: string,
  running: readonly Build[],
  accepted: readonly Build[],
  { engines }: LiveTarget,
  signal: AbortSignal,
): Promise<boolean> {
  for (const { Id: id, Node = '', Manifest: manifest } of running) {
    const on = engines.get(Node);
    if (on === undefined || accepted.some(({ Id }) => Id === id)) continue;
    const image = await inspectBuild(on.engine, { id, name, manifest }, signal);
    if (!isAmong(image, accepted)) return true;
  }
  return false;
}
