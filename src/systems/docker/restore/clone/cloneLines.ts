import { perCaller } from '../../../../core/advice';
import { stopsOf } from '../../../../core/model/changeGuards';
import type { RestoreChoices } from '../../../../core/model/model';
import type { ListedQuestion, PlanLine, PlannedChange } from '../../../../core/model/plan';
import { applicableLines, blocker, info, unlessAccepted } from '../../../../core/model/planLines';
import { isActiveChange } from '../../../../core/model/restoreChoices';
import type { ItemisedPlan } from '../../../../core/ports';
import { defined } from '../../../../core/util/defined';
import { isWithin } from '../../../../core/util/posixPaths';
import { listText } from '../../../../text/figures';
import { textAt } from '../../../shared/jsonValues';
import type { Definition } from '../../archive/layout';
import { BLOCKER_CODES, cannotRestore, type RestoreSource } from '../../changes/model';
import { serviceMounts } from '../../changes/unnamed';
import { bindDeviceOf } from '../../data/folders/write/pathsInUse';
import { mountMatchesVolume } from '../../inventory/volumes';
import { machinePathOf } from '../../objects/folders/folder';
import { foldersMountedBy, pathMountsOf } from '../../objects/folders/mounts';
import { externalStorageOf } from '../../objects/volumeStorage';
import { MOVE_ANSWER } from '../folders/moveFolders';
import { hasRoutes, isAttachedTo, mountedVolumeOf, networkAttachments } from './cloneService';
import type { StackClone } from './stackClone';

interface PlannedClone {
  clone: StackClone;
  /** The clone's objects, after the user's moves. */
  source: RestoreSource;
  /** With `cloneOf`. */
  changes: readonly PlannedChange[];
  choices: RestoreChoices;
}

/** Adds the lines that describe the clone, and blocks what would reach the original. */
export function withCloneLines(
  lines: readonly PlanLine[],
  planned: PlannedClone,
): Pick<ItemisedPlan, 'items' | 'changes'> {
  const { clone, choices } = planned;
  const { from, to } = clone.names;
  const chosenIds = planned.changes.flatMap(({ chosen, cloneOf }) => (chosen && cloneOf?.id) || []);
  const chosen = clone.originals.filter(({ id }) => chosenIds.includes(id));
  const inUse = pathsOfOthers(clone);
  const unmoved = unmovedFolders(chosen, inUse, planned);
  // No plan may offer to replace the original's files.
  const changes = planned.changes.map((change): PlannedChange => {
    if (!unmoved.some(({ id }) => id === change.id)) return change;
    const { id, kind, name, chosen, group, groupKind, cloneOf } = change;
    const decision = cannotRestore(BLOCKER_CODES.nameTaken, `${to} needs another path for it.`);
    return { id, kind, name, chosen, ...defined({ group, groupKind, cloneOf }), ...decision };
  });
  const own = applicableLines(
    folderBlocker(unmoved.map(machinePathOf), inUse, to),
    sharingBlocker(chosen, planned),
    missingDataBlocker(chosen, clone),
    stopsBlocker(changes, to),
    chosen.length > 0 && summaryLine(chosen, clone),
  );
  // Such a restore would lack the new name, and so be one of the original.
  const withoutFollowUp = ({ afterwards, ...line }: PlanLine): PlanLine => {
    if (afterwards === undefined) return line;
    const options = afterwards.only.map(({ kind, name }) => `--only ${kind}/${name}`).join(' ');
    const step = `For that, restore with "--rename stack/${from}=${to} ${options}".`;
    return { ...line, detail: `${line.detail ?? ''} ${step}`.trim() };
  };
  const decided = own.map((line) => unlessAccepted(line, choices.accept));
  return { changes, items: [...decided, ...lines.map(withoutFollowUp)] };
}

const overlap = (path: string, other: string) => isWithin(path, other) || isWithin(other, path);
const distinct = (texts: readonly string[]) => [...new Set(texts)];

/** Lists the folders that anything but the clone mounts in the backup. */
function pathsOfOthers({ names, saved }: StackClone): string[] {
  const { definitions } = saved.head;
  return definitions
    .filter(({ stack }) => stack !== names.to)
    .flatMap(
      (user) => bindDeviceOf(user) ?? foldersMountedBy(user, definitions).map(machinePathOf),
    );
}

/** Also in another swarm, such a path may lead to the original's share. */
function unmovedFolders(
  chosen: readonly Definition[],
  inUse: readonly string[],
  { clone, source }: PlannedClone,
): Definition[] {
  return chosen
    .flatMap((object) =>
      object.kind === 'folder' ? object : foldersMountedBy(object, clone.originals),
    )
    .filter((folder) => {
      const moved = source.definitions.find(
        ({ id, kind }) => id === folder.id && kind === 'folder',
      );
      return inUse.some((path) => overlap(path, machinePathOf(moved ?? folder)));
    });
}

function folderBlocker(paths: readonly string[], inUse: readonly string[], to: string) {
  const questions = distinct(paths).map((path): ListedQuestion => {
    const value = `${path}-${to}`;
    const isFree = !inUse.some((used) => overlap(used, value));
    return {
      answer: `${MOVE_ANSWER}${path}`,
      title: `Another path for ${path}`,
      action: 'Use This Path',
      ...(isFree && { value, isDefault: true }),
    };
  });
  return (
    questions.length > 0 &&
    blocker(
      'swarm.cloneFolders',
      `${to} needs its own path for ${listText(distinct(paths))}`,
      'Choose a path outside the folders that other services mount. The files of the backup are restored there.',
      { questions },
    )
  );
}

/** What can't be cloned, and lets a service change something of the original. */
function sharingBlocker(chosen: readonly Definition[], { clone, source }: PlannedClone) {
  const { from, to } = clone.names;
  const { definitions } = clone.saved.head;
  const services = chosen.filter(({ kind }) => kind === 'service');
  const folders = definitions.filter(({ kind }) => kind === 'folder').map(machinePathOf);
  const mounted = source.definitions.flatMap(pathMountsOf).map((mount) => mount.source);
  const paths = services
    .flatMap(pathMountsOf)
    // A socket takes requests through a read-only mount too.
    .flatMap(({ source: path, readOnly }) => (!readOnly || path.endsWith('.sock') ? path : []))
    .filter((path) => mounted.includes(path) && !folders.some((folder) => isWithin(path, folder)));
  const clusterVolumes = services
    .flatMap(serviceMounts)
    .filter((mount) => textAt(mount, 'Type') === 'cluster')
    .map((mount) => `the cluster volume ${textAt(mount, 'Source') ?? ''}`);
  const networks = services.flatMap(networkAttachments).flatMap((attachment) => {
    const network = definitions.find((object) => isAttachedTo(attachment, object));
    if (network !== undefined && clone.originals.includes(network)) return [];
    return `the network ${network?.name ?? textAt(attachment, 'Target') ?? ''}`;
  });
  const shared = distinct([...paths, ...clusterVolumes, ...networks]);
  const move = paths.length === 0 ? '' : ' To mount another path, add "--answer folder:PATH=NEW".';
  const step = `Leave out the services that use this, or accept that they can reach what ${from} has there.`;
  return (
    shared.length > 0 &&
    blocker(
      'swarm.cloneShares',
      `${to} would share with ${from}: ${listText(shared)}`,
      perCaller(step + move, step),
      { acceptable: true },
    )
  );
}

/** The original finds such data in its place, but the clone would start without it. */
function missingDataBlocker(chosen: readonly Definition[], { names, saved }: StackClone) {
  const { manifest } = saved.head;
  const isStored = (volume: string) => manifest.volumes.some(({ name }) => name === volume);
  const external = chosen.filter((object) => object.kind === 'volume' && externalStorageOf(object));
  const mounted = chosen.flatMap((service) =>
    serviceMounts(service).flatMap((mount) => mountedVolumeOf(mount, service) ?? []),
  );
  const unreached = manifest.left.filter(
    ({ kind, name, reason }) =>
      kind === 'volume' &&
      reason === 'notReached' &&
      mounted.some((source) => mountMatchesVolume(source, name)),
  );
  const volumes = [...external.filter(({ name }) => !isStored(name)), ...unreached];
  return (
    volumes.length > 0 &&
    blocker(
      'swarm.cloneLacksData',
      `The backup lacks the files of ${listText(distinct(volumes.map(({ name }) => name)))}`,
      `Select a backup that has them, or accept that ${names.to} starts without them.`,
      { acceptable: true },
    )
  );
}

function stopsBlocker(changes: readonly PlannedChange[], to: string) {
  const others = changes
    .filter(isActiveChange)
    .flatMap((change) => stopsOf(change).stops ?? [])
    .filter((name) => !name.startsWith(`${to}_`));
  return (
    others.length > 0 &&
    blocker(
      'swarm.cloneInUse',
      `Services outside ${to} may use its data: ${listText(distinct(others))}`,
      'Choose another name or path, or accept that they are stopped while that data is replaced.',
      { acceptable: true },
    )
  );
}

function summaryLine(chosen: readonly Definition[], { names, saved }: StackClone): PlanLine {
  const { from, to } = names;
  const unnamed = saved.head.manifest.volumes.flatMap(({ id, mountedBy }) => (mountedBy ? id : []));
  const fixed = chosen
    .filter(({ id, kind }) => kind !== 'folder' && !unnamed.includes(id))
    .filter(({ name, stack }) => stack !== from || !name.startsWith(`${from}_`))
    .map(({ kind, name }) => `${kind} ${names.of(kind, name)} in place of ${name}`);
  const local = chosen
    .filter((object) => object.kind === 'volume' && externalStorageOf(object))
    .map(({ name }) => names.of('volume', name));
  const routed = chosen.filter(hasRoutes).map(({ name }) => names.of('service', name));
  const differences = [
    fixed.length > 0 && `It has its own ${listText(distinct(fixed))}.`,
    local.length > 0 && `It stores ${listText(distinct(local))} on a node's own disk.`,
    routed.length > 0 && `Labels for reverse proxies are removed from ${listText(routed)}.`,
  ].filter(Boolean);
  const sentences = [
    'Other stacks are not restored.',
    ...differences,
    `Its variables, configs and secrets are those of ${from}, so it can reach the same outside servers.`,
    `Before you deploy a stack file as ${to}, give it the clone's volumes, folders, networks and ports.`,
  ];
  return info('swarm.clone', `The stack ${from} is restored as ${to}`, sentences.join(' '), {
    prominent: true,
  });
}
