// The swarm chooses a task's node without regard to its data, and creates an empty volume where there is none.
import type { PlanLine, PlannedChange } from '../../../../core/model/plan';
import { warning } from '../../../../core/model/planLines';
import { isActiveChange } from '../../../../core/model/restoreChoices';
import { objectAt, textAt, valueAt, type JsonObject } from '../../../shared/jsonValues';
import { definitionId, type Definition } from '../../archive/layout';
import { shortListText } from '../../changes/decideNetwork';
import { expectedService } from '../../changes/expectedState';
import type { Planning, TargetNode } from '../../changes/model';
import { isNodeUp, isRenamedNode, isReplacedByNamesake } from '../../changes/targetNode';
import { modeText } from '../../objects/serviceMode';
import { externalStorageOf } from '../../objects/volumeStorage';
import { movesFor, type ServiceMove } from './abandonedPlaces';
import { allowedNodes, matchingNodes, withConstraints, withTargetHostName } from './constraints';
import { placementConstraints } from '../../objects/nodeConstraints';
import { keptServices, placingMountsOf, replicasOf, type NodePlace } from './localData';

const NODE_TEMPLATE = /\{\{\s*\.Node\./;
const HOST_NAME_TEMPLATE = /\{\{\s*\.Node\.Hostname/;

/** Empty if the tasks find their data wherever they start. */
interface Placement {
  /** A constraint has to keep the tasks on the node of this place. */
  home?: NodePlace;
  /** Why no constraint can keep the tasks with their data, and what to do. */
  obstacle?: string;
  /** The obstacle ends if all these places are restored to this node. */
  gathering?: { places: NodePlace[]; node: TargetNode };
}

interface PlacedService {
  /** With the host names of replacement nodes. */
  unpinned: Definition;
  /** Also with the constraint for the node of its data, if it needs that. */
  placed: Definition;
  obstacle: string | undefined;
  gathering: Placement['gathering'];
  /** Says how the constraints differ from the backup. */
  note: string | undefined;
}

/** Returns a service of the backup with the constraints that it needs on the target. */
export function placeService(service: Definition, planning: Planning): PlacedService {
  const saved = placementConstraints(service.value.Spec);
  const constraints = saved.map((constraint) => withTargetHostName(constraint, planning));
  const notes = constraints
    .filter((constraint) => !saved.includes(constraint))
    .map((constraint) => `Its constraint becomes ${constraint}.`);
  const unpinned = withConstraints(service, constraints);
  const { spec } = expectedService(unpinned, service.name, planning);
  const { home, obstacle, gathering } = findPlacement(service, spec, planning);
  let placed = unpinned;
  if (home !== undefined) {
    // The request converts the name in the backup to the ID on the target.
    placed = withConstraints(service, [...constraints, `node.id==${home.saved.node ?? ''}`]);
    const constraint = `node.id==${home.node.id ?? home.node.name}`;
    notes.push(`A new constraint keeps it on ${home.node.name}, where its data is: ${constraint}.`);
  }
  if (notes.length > 0 && service.stack !== undefined)
    notes.push('Make the same change in the stack file.');
  return { unpinned, placed, obstacle, gathering, note: notes.join(' ') || undefined };
}

/** @param spec has the constraints as they are on the target */
function findPlacement(service: Definition, spec: JsonObject, planning: Planning): Placement {
  if (planning.target.nodes.length < 2) return {};
  // Each node can create an empty volume, but not a folder.
  const mounts = placingMountsOf(service, planning).filter(({ places }) =>
    places.some(
      ({ saved, isEmpty }) => !isEmpty || saved.kind === 'folder' || externalStorageOf(saved),
    ),
  );
  const ofOldNode = mounts.find(({ name, places }) =>
    places.some(({ saved: { node: savedNode = '' }, node }) => {
      const changed = isRenamedNode(savedNode, planning) ? HOST_NAME_TEMPLATE : NODE_TEMPLATE;
      return savedNode !== node.name && changed.test(name);
    }),
  );
  if (ofOldNode !== undefined)
    return {
      obstacle: `It mounts ${ofOldNode.name}, which is another volume on a replacement node. Rename the volume to match.`,
    };
  if (mounts.length === 0 || modeText(service).includes('global')) return {};
  const allowed = allowedNodes(spec, planning);
  // Unmet constraints have their own blocker.
  if (allowed.length === 0) return {};
  const replicas = replicasOf(service);
  const places = mounts.flatMap((mount) => mount.places);
  const needs = [...new Set(places.map(({ saved }) => saved.name))].map((name) => {
    const named = places.filter(({ saved }) => saved.name === name);
    const filled = named.filter(({ isEmpty }) => !isEmpty);
    return filled.length >= Math.max(replicas, 1) ? filled : named;
  });
  // A remaining node can have its own place and that of a lost node.
  const candidates = new Map(needs[0]?.map((place) => [place.node, place]));
  const homes = [...candidates.values()].filter(
    ({ node }) =>
      allowed.includes(node) && needs.every((need) => need.some((place) => place.node === node)),
  );
  const nodes = [...new Set(needs.flat().map(({ node }) => node.name))];
  const where = `Its data is on ${shortListText(nodes)}`;
  const [home] = homes;
  const limit = Number(valueAt(spec, 'TaskTemplate', 'Placement', 'MaxReplicas') ?? 0);
  const fitsOnOneNode = limit === 0 || limit >= replicas;
  if (home !== undefined && homes.length === 1) {
    if (replicas > 0 && staysUnavailable(home, planning))
      return {
        obstacle: `${where}, and ${home.node.name} is drained or paused. Make that node active first.`,
        home,
      };
    if (!fitsOnOneNode)
      return {
        obstacle: `${where}, and a node may run only ${limit} of its ${replicas} tasks. The others start without that data.`,
      };
    // A replaced node may return with old or half-restored data.
    const mayReturn = matchingNodes(spec, planning).some(
      ({ name, isDown }) =>
        isDown && places.some(({ saved, node }) => node === home.node && saved.node === name),
    );
    return allowed.length > 1 || mayReturn ? { home } : {};
  }
  if (replicas === 0 || (homes.length === allowed.length && replicas >= homes.length)) return {};
  if (nodes.length === 1)
    return {
      obstacle: `${where}, which its constraints exclude. Choose a replacement node that meets them.`,
    };
  const risk = `${where}. A task that starts on another node than before finds an empty volume, or other data.`;
  if (home !== undefined)
    return {
      obstacle: `${risk} After the restore, add a constraint for the nodes with the right data.`,
    };
  const node = needs
    .flat()
    .find((place) => allowed.includes(place.node) && !place.node.isUnavailable)?.node;
  // A node can have only one volume of each name.
  if (node === undefined || !fitsOnOneNode || needs.length < places.length)
    return { obstacle: `${risk} If you accept that, the restore says where to put the data.` };
  return { obstacle: `${risk} Restore all its data to ${node.name}.`, gathering: { places, node } };
}

function staysUnavailable({ saved, node }: NodePlace, planning: Planning): boolean {
  const id = definitionId('node', saved.node ?? '');
  const change = planning.changeOf(id);
  if (change === undefined || !isActiveChange(change)) return node.isUnavailable === true;
  const restored = planning.source.definitions.find((definition) => definition.id === id);
  return textAt(restored?.value, 'Spec', 'Availability') !== 'active';
}

/** Whether the data of a service is written, or the service has used a node without that data. */
export function mayMissData(service: Definition, planning: Planning): boolean {
  const { nodes, volumeUsers } = planning.target;
  const places = placingMountsOf(service, planning).flatMap((mount) => mount.places);
  const others = nodes.filter((node) => places.every((place) => place.node !== node));
  return places.some(({ saved }) => {
    const change = planning.changeOf(saved.id);
    if (change !== undefined && isActiveChange(change)) return true;
    const users = others.flatMap(
      ({ name }) => volumeUsers.get(definitionId('volume', saved.name, name)) ?? [],
    );
    return users.includes(`service ${service.name}`);
  });
}

/** Whether the data of a service is written to the replacement of a lost node. */
export function getsDataOnReplacement(service: Definition, planning: Planning): boolean {
  const places = placingMountsOf(service, planning).flatMap((mount) => mount.places);
  return places.some(({ saved }) => {
    const change = planning.changeOf(saved.id);
    const isUp = isNodeUp(saved.node ?? '', planning);
    const isLost = !isUp || isReplacedByNamesake(saved.node ?? '', planning);
    return isLost && change !== undefined && isActiveChange(change);
  });
}

function moveNotice({ service, constraints, lacking }: ServiceMove): PlanLine {
  if (lacking.length > 0)
    return warning(
      'swarm.awayFromData',
      `The service ${service.name} stays stopped without ${shortListText(lacking)}`,
      'Restore all its volumes and folders to the replacement node together.',
      { breaks: service.id },
    );
  const stackNote = service.stack === undefined ? '' : ' Make the same change in the stack file.';
  return warning(
    'swarm.serviceMoved',
    `The service ${service.name} leaves its lost node`,
    `Its constraints become ${constraints.join(', ')}.${stackNote}`,
  );
}

/** Warns of the services that are kept as they are, and may run without their restored data. */
export function keptServiceNotices(
  changes: readonly PlannedChange[],
  planning: Planning,
): PlanLine[] {
  const moves = changes.flatMap(({ id }) => movesFor(id, changes, planning) ?? []);
  return keptServices(changes, planning).flatMap(({ service }) => {
    const move = moves.find((planned) => planned.service === service);
    if (move !== undefined) return moveNotice(move);
    const spec = objectAt(service.value, 'Spec');
    // Restored labels can change which nodes are allowed.
    const getsLabels = changes.some((change) => change.kind === 'node' && isActiveChange(change));
    const isStuck = !getsLabels && allowedNodes(spec, planning).length === 0;
    const { home, obstacle } = findPlacement(service, spec, planning);
    if (!isStuck && home === undefined && obstacle === undefined) return [];
    return warning(
      'swarm.awayFromData',
      `The service ${service.name} may not run where its data is`,
      obstacle ?? 'Restore the service as well, with "replace".',
    );
  });
}
