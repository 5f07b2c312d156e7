import type { PlanLine, PlannedChange } from '../../../core/model/plan';
import { warning } from '../../../core/model/planLines';
import { isActiveChange } from '../../../core/model/restoreChoices';
import { listAt, objectAt, textAt } from '../../shared/jsonValues';
import { definitionId, type Definition } from '../archive/layout';
import { hostnameToKeep } from '../objects/containers/hostname';
import { foldersMountedBy } from '../objects/folders/mounts';
import { type PlanInput, type Planning } from './model';
import { isRehearsal } from './rehearsal';
import { targetNodeFor } from './targetNode';

/* Some programs find their data only under the host name with which they wrote it. */

export const HOSTNAME = 'Hostname';

type ChangeOf = (id: string) => PlannedChange | undefined;

/** Whether an existing container must be created again, to find the data that the plan writes. */
export function needsSavedHostname(
  saved: Definition,
  live: Definition,
  planning: Planning,
): boolean {
  const hostname = hostnameToKeep(saved.value);
  if (hostname === undefined || hostname === hostnameOf(live)) return false;
  if (!isRabbitMq(saved) && !isReplicaSet(saved)) return false;
  return getsData(saved, planning, (id) => planning.changeOf(id));
}

/** Warns of each RabbitMQ that gets its data without its name. MongoDB reports that itself after the restore. */
export function hostnameLines(changes: readonly PlannedChange[], input: PlanInput): PlanLine[] {
  if (isRehearsal(input.choices)) return [];
  const changeOf: ChangeOf = (id) => changes.find((change) => change.id === id);
  return input.source.definitions
    .filter((saved) => isRabbitMq(saved) && getsData(saved, input, changeOf))
    .filter((saved) => losesHostname(saved, changeOf(saved.id), input))
    .map((saved) =>
      warning(
        'swarm.hostname',
        `${saved.name} does not find its queues under another host name`,
        `Set its "hostname" to ${hostnameOf(saved) ?? 'NAME, from the folder mnesia/rabbit@NAME in its volume'}.`,
        { breaks: saved.id },
      ),
    );
}

function losesHostname(saved: Definition, change: PlannedChange | undefined, input: PlanInput) {
  if (saved.kind === 'service') return hostnameOf(saved) === undefined;
  if (change !== undefined && isActiveChange(change)) return false;
  const liveId = definitionId(
    'container',
    saved.name,
    targetNodeFor(saved.node ?? '', input)?.name,
  );
  const live = input.target.definitions.find(({ id }) => id === liveId);
  return live ? hostnameOf(live) !== hostnameOf(saved) : hostnameToKeep(saved.value) !== undefined;
}

function getsData(user: Definition, { source }: PlanInput, changeOf: ChangeOf): boolean {
  const names = [
    ...listAt(user.value, 'Mounts').map((mount) => textAt(mount, 'Name')),
    ...listAt(containerSettings(user), 'Mounts').map((mount) => textAt(mount, 'Source')),
  ];
  const volumes = source.definitions.filter(
    ({ kind, name, node }) =>
      kind === 'volume' && names.includes(name) && node === (user.node ?? node),
  );
  return [...volumes, ...foldersMountedBy(user, source.definitions)].some(({ id, name }) => {
    const change = changeOf(id);
    return change !== undefined && isActiveChange(change) && (change.target ?? name) === name;
  });
}

/** Returns the object with `Image`, `Env` and `Hostname`, of a container or a service. */
export function containerSettings({ kind, value }: Definition) {
  return kind === 'service'
    ? objectAt(value, 'Spec', 'TaskTemplate', 'ContainerSpec')
    : objectAt(value, 'Config');
}

const hostnameOf = (user: Definition) => textAt(containerSettings(user), HOSTNAME);

function hasEntry(user: Definition, list: 'Env' | 'Cmd', pattern: RegExp): boolean {
  return listAt(containerSettings(user), list).some(
    (entry) => typeof entry === 'string' && pattern.test(entry),
  );
}

/** Only one that names its node after the host. Bitnami's image calls it rabbit@localhost. */
function isRabbitMq(user: Definition): boolean {
  const image = textAt(containerSettings(user), 'Image') ?? '';
  if (image.includes('bitnami') || hasEntry(user, 'Env', /^RABBITMQ_NODENAME=.*@/)) return false;
  return /(^|\/)rabbitmq([:@]|$)/.test(image) || hasEntry(user, 'Env', /^RABBITMQ_DATA_DIR=/);
}

const isReplicaSet = (user: Definition) => hasEntry(user, 'Cmd', /--replSet\b/);
