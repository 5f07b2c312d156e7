import type { PlannedChange, PlanLine } from '../../../../core/model/plan';
import { isActiveChange } from '../../../../core/model/restoreChoices';
import { applicableLines, info, warning } from '../../../../core/model/planLines';
import type { PlanCode } from '../../../../core/model/planCodes';
import { listText } from '../../../../text/figures';
import { textAt, listAt } from '../../../shared/jsonValues';
import type { Definition } from '../../archive/layout';
import { composeService, isOneOff } from '../../objects/containers/order';
import { mountedImages } from '../../images/imageRecord';
import { POST_START } from '../files/composeModel';
import { BLOCKER_CODES, type Planning } from '../../changes/model';
import {
  changesOnlyState,
  DATA_NOT_RESTORED,
  displacesContainer,
  SECOND_WRITER,
  writesData,
} from './changeKinds';
import { keepsRunning } from './dependsOn';
import { laterComposeFiles } from './laterFiles';
import { localChanges, type LocalChange, stoppedIds } from './stops';
import { withFixedSubnets } from '../../changes/subnets';
import { attachedTo, canStop, usersOf } from './users';
import { subnetsOf } from '../../objects/networks';

const namesText = (names: readonly string[]) => listText([...new Set(names)].sort());
const nameOf = ({ name }: Pick<Definition, 'name'>) => name;

/** Reports what a restore does to containers and addresses, beyond its changes. */
export function projectNotices(changes: readonly PlannedChange[], planning: Planning): PlanLine[] {
  const local = localChanges(changes, planning);
  const chosen = planning.source.definitions.filter(({ id }) =>
    changes.some((one) => one.id === id && one.chosen && one.kind === 'container'),
  );
  const stopped = local.flatMap(({ change, node }) => {
    const ids = stoppedIds(change, node);
    return planning.target.definitions.filter(
      ({ id, kind }) => kind === 'container' && ids.includes(id),
    );
  });
  const deleted = changes.filter((change) => change.action === 'delete' && isActiveChange(change));
  const restarted = stopped.filter(({ id }) => !deleted.some((change) => change.id === id));
  const attached = attachedContainers(local, planning);
  const created = local.flatMap(({ change, definition }) =>
    change.kind === 'container' && !changesOnlyState(change) ? definition : [],
  );
  const starting = [
    ...restarted,
    ...local.map(({ definition }) => definition).filter(keepsRunning),
  ];
  const line = (
    make: typeof info,
    code: PlanCode,
    title: string,
    names: readonly string[],
    detail: string,
  ) => names.length > 0 && make(code, title, `${namesText(names)}. ${detail}`);
  return applicableLines(
    line(
      info,
      'swarm.containersStopped',
      'Containers are stopped during the restore',
      restarted.map(nameOf),
      `They start again in the order of their dependencies${restarted.some(({ value }) => isOneOff(value)) ? ', except those of "compose run"' : ''}.`,
    ),
    line(
      warning,
      'swarm.dataNotRestored',
      'Containers are not started, because their folders are not restored',
      local.flatMap(({ change }) => (change.code === DATA_NOT_RESTORED ? change.name : [])),
      'To overwrite these folders with the backup, use --conflict replace.',
    ),
    line(
      warning,
      'swarm.sharedData',
      'Containers that are not restored use data that changes',
      otherUsers(local, chosen, planning),
      'To keep this data as it is, leave it out of the restore.',
    ),
    line(
      warning,
      'swarm.containersAttached',
      'Containers that are attached to a restored one are created again',
      attached.map(nameOf),
      'They keep their settings and volumes. Files that they wrote outside of volumes are deleted.',
    ),
    line(
      warning,
      'swarm.secondWriter',
      'Containers are not started, because their data is in use',
      local.flatMap(({ change }) =>
        change.code === SECOND_WRITER ? (change.target ?? change.name) : [],
      ),
      'The plan gives the reason for each.',
    ),
    line(
      info,
      'swarm.composeRecreates',
      'The next "docker compose up" may create some containers again',
      [...created, ...attached].filter(isBoundById).map(nameOf),
      'They share the namespaces or volumes of a container whose ID changes. Their volumes are kept.',
    ),
    line(
      warning,
      'swarm.laterComposeFiles',
      'Projects have Compose files that they did not use in the backup',
      laterComposeFiles(chosen, planning),
      'They are kept, so the next "docker compose up" can change the restored containers. To prevent that, move them away.',
    ),
    line(
      warning,
      'swarm.hooksNotRun',
      'Containers start without their post_start hooks',
      planning.source.definitions
        .filter(
          ({ name, value }) =>
            value[POST_START] === true && starting.some((one) => one.name === name),
        )
        .map(nameOf),
      'To run the hooks, use "docker compose stop" and "docker compose start" after the restore.',
    ),
    line(
      info,
      'swarm.imagesMounted',
      'Mounted images are restored by name',
      created.flatMap(({ value }) => mountedImages(value)),
      'If the engine and the backup lack one, it is pulled first, even if its tag has moved.',
    ),
    line(
      info,
      'swarm.subnetsKept',
      'Networks keep their addresses',
      keptSubnets(local, planning),
      'Make sure that the machine’s own networks use other addresses.',
    ),
  );
}

/** Lists the existing containers that are created again with their own settings. */
function attachedContainers(local: readonly LocalChange[], planning: Planning): Definition[] {
  const displacing = local.filter(({ change }) => displacesContainer(change, planning));
  const found = new Set(
    displacing.flatMap(({ change, node }) => attachedTo(change.name, node, planning)),
  );
  for (const { name, node } of found) {
    for (const one of attachedTo(name, node, planning)) found.add(one);
  }
  return [...found].filter(
    (one) =>
      canStop(one, planning) &&
      !displacing.some(({ change, node }) => change.name === one.name && node === one.node),
  );
}

function otherUsers(
  local: readonly LocalChange[],
  chosen: readonly Definition[],
  planning: Planning,
) {
  if (chosen.length === 0) return [];
  const isOther = ({ name, stack }: Definition) =>
    !chosen.some((one) => one.name === name || (stack !== undefined && one.stack === stack));
  return local
    .filter(({ change }) => writesData(change))
    .flatMap(({ change, definition }) =>
      usersOf(change, definition, planning)
        .containers.filter(isOther)
        .map(({ name }) => `${name} (${change.id})`),
    );
}

/** Compose's checksum of such a service includes the other container's ID (compose pkg/compose/convergence.go). */
function isBoundById({ value }: Definition): boolean {
  const modes = ['NetworkMode', 'PidMode', 'IpcMode'].map((key) =>
    textAt(value, 'HostConfig', key),
  );
  return (
    composeService(value) !== undefined &&
    (modes.some((mode) => mode?.startsWith('container:')) ||
      listAt(value, 'HostConfig', 'VolumesFrom').length > 0)
  );
}

function keptSubnets(local: readonly LocalChange[], { source }: Planning): string[] {
  return local.flatMap(({ change, definition }) =>
    change.kind === 'network' && change.code !== BLOCKER_CODES.subnetTaken
      ? subnetsOf(withFixedSubnets(definition, source.definitions).value).map(
          (subnet) => `${subnet} (${change.target ?? change.name})`,
        )
      : [],
  );
}
