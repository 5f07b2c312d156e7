import { objectAt, type JsonObject } from '../archive/jsonValues';
import { PROJECT_LABEL, type Definition } from '../archive/layout';
import { differences as differencesOf, portable, type Portable } from '../archive/portable';
import { list } from '../restore/decideNetwork';
import {
  cannot,
  CODES,
  createUnless,
  decideBy,
  withoutNode,
  type Decision,
  type Hindrance,
  type Planning,
  type TargetNode,
} from '../restore/model';
import { pathOn } from './decideFile';
import { bindMounts, containerFacts } from './facts';
import { fileName } from './mountedFiles';
import { isTransient, labelsOf } from './order';
import { containerBody } from './portable';
import { containersOf, networksOf, volumesOf, type Naming } from './references';
import { isRunning, publishedPorts } from './replay';

const REPLACED =
  'The existing container is stopped, and removed once the new one has been started.';

/** Maps the names of a container's dependencies to their names on the target. */
export function namingFor({ node }: Definition, planning: Pick<Planning, 'available'>): Naming {
  const find = (kind: 'network' | 'volume' | 'container') => (name: string) =>
    planning.available(kind, name, node) ?? planning.available(kind, name) ?? name;
  return { network: find('network'), volume: find('volume'), container: find('container') };
}

/** Decides how to restore a container. Its networks, volumes and required containers must be decided first. */
export function decideContainer(definition: Definition, planning: Planning): Decision {
  const { name, value } = definition;
  const node = planning.nodeFor(definition.node ?? '');
  if (node?.reached !== true) return withoutNode(definition, node);
  const note = isRunning(value) ? undefined : 'It was stopped, so it is not started.';
  const hindrances = (target: string) => [
    ...missingNeeds(definition, planning),
    ...missingImage(definition, planning),
    ...takenPorts(definition, target, node, planning),
    ...missingPaths(definition, node, planning),
  ];
  return decideBy(definition, planning, {
    live: planning.live('container', name, node.name),
    differences: (live) => differences(definition, live, planning),
    create: (target) => createUnless(hindrances(target), planning, note),
    refusal(live) {
      const reason = `The container ${name} was started with --rm: stop it first, and its engine removes it.`;
      return isTransient(live.value) ? cannot(CODES.nameTaken, reason) : undefined;
    },
    replacing: ({ reason }) => ({ reason: reason ? `${REPLACED} ${reason}` : REPLACED }),
  });
}

function differences(definition: Definition, live: Definition, planning: Planning): string[] {
  const names = planning.source.names.container ?? new Map<string, string>();
  const body = containerBody(
    definition.value as JsonObject,
    names,
    namingFor(definition, planning),
  );
  const expected: Portable = {
    kind: 'container',
    name: live.name,
    body: { ...body, Name: live.name },
  };
  return differencesOf(expected, portable(live, planning.target.names));
}

function missingNeeds(definition: Definition, planning: Planning): Hindrance[] {
  const { node, value } = definition;
  const isThere = (kind: 'network' | 'volume' | 'container') => (name: string) =>
    planning.available(kind, name, node) !== undefined ||
    planning.available(kind, name) !== undefined;
  const gone = [
    ...networksOf(value)
      .filter((name) => !isThere('network')(name))
      .map((name) => `the network ${name}`),
    ...containersOf(value, planning.source.names.container ?? new Map<string, string>())
      .filter((name) => !isThere('container')(name))
      .map((name) => `the container ${name}`),
  ];
  const volumes = volumesOf(value).filter(
    (name) =>
      !isThere('volume')(name) &&
      planning.source.definitions.some((one) => one.kind === 'volume' && one.name === name),
  );
  const found: Hindrance[] = [];
  if (gone.length > 0) {
    const reason = `It needs ${list(gone)}, which ${gone.length === 1 ? 'does' : 'do'} not exist and ${gone.length === 1 ? 'is' : 'are'} not restored.`;
    found.push({ code: CODES.dependencyMissing, reason });
  }
  if (volumes.length > 0) {
    const reason = `It mounts ${list(volumes)}, not restored: the engine would create an empty volume.`;
    found.push({ code: CODES.volumeMissing, acceptable: true, reason });
  }
  return found;
}

function missingImage({ value }: Definition, { facts }: Planning): Hindrance[] {
  const { image } = containerFacts(value);
  if (facts.images.get(image) !== 'missing') return [];
  const reason = `No engine has the image ${image}, and its registry does not provide it. Load or build the image first.`;
  return [{ code: CODES.imageMissing, reason }];
}

/** Finds ports that are already published on the same machine. */
function takenPorts(
  { value }: Definition,
  target: string,
  node: TargetNode,
  planning: Planning,
): Hindrance[] {
  if (!isRunning(value)) return [];
  const wanted = publishedPorts(value);
  const found = planning.target.definitions.flatMap((live) => {
    if (live.kind !== 'container' || live.node !== node.name || live.name === target) return [];
    if (!isRunning(live.value)) return [];
    return publishedPorts(live.value)
      .filter((port) => wanted.includes(port))
      .map((port) => `Port ${port} is published by the container ${live.name} already.`);
  });
  return found.length === 0 ? [] : [{ code: CODES.portTaken, reason: found.join(' ') }];
}

/** Finds bind mount sources that are missing on the machine. */
function missingPaths(definition: Definition, node: TargetNode, planning: Planning): Hindrance[] {
  const paths = bindMounts([definition])
    .map(({ source }) => source)
    .filter(
      (path) =>
        planning.facts.paths?.get(pathOn(node.name, path)) === 'missing' &&
        // Restored files are written before the container is created.
        planning.available('config', fileName(path), definition.node) === undefined &&
        planning.available('secret', fileName(path), definition.node) === undefined,
    );
  if (paths.length === 0) return [];
  const reason = `It mounts ${list(paths)}, not found on ${node.name}: the engine would create an empty folder.`;
  return [{ code: CODES.pathMissing, acceptable: true, reason }];
}

/** Whether a container, network or volume belongs to a Compose project instead of a swarm stack. */
export function isOfProject({ value }: Pick<Definition, 'value'>): boolean {
  const own = objectAt(value, 'Labels');
  return (labelsOf(value)[PROJECT_LABEL] ?? own[PROJECT_LABEL]) !== undefined;
}
