/* Redis and Valkey may have their keys only in memory, where no safety backup reaches them. */
import { stoppedNames } from '../../../core/model/changeGuards';
import type { RestoreChoices } from '../../../core/model/model';
import type { PlanLine, PlannedChange } from '../../../core/model/plan';
import { blocker, unlessAccepted } from '../../../core/model/planLines';
import { isActiveChange } from '../../../core/model/restoreChoices';
import { listText } from '../../../text/figures';
import { listAt, textAt, valueAt } from '../../shared/jsonValues';
import { type Definition, serversOf, type SwarmManifest } from '../archive/layout';
import { containerSettings } from './hostnames';

const SERVER_IMAGE = /(^|\/)(redis|valkey)(-stack|-stack-server|-bundle)?(:[^/]*|@.*)?$/;
const SERVER_COMMAND = /^(\S*entrypoint\S* )?(\S*\/)?(redis|valkey)-server( |$)/;
/** A client writes to other servers. A sentinel or a member of a cluster would replace a stopped primary. */
const ACTS_ON_OTHERS = /(redis|valkey)-cli|sentinel|cluster/;

/** Whether a container keeps running while another of its project is stopped. A mere server is not its client. */
export function staysRunning(
  member: Definition,
  stopped: Definition,
  manifest: SwarmManifest,
): boolean {
  if (!isKeyValueServer(member)) return false;
  // A configuration file can make both members of a cluster. A backup dumps no such member.
  const mayBeInCluster = (container: Definition) =>
    isKeyValueServer(container) &&
    commandOf(container).includes('.conf') &&
    !serversOf(manifest).some(({ service }) => service === container.name);
  return !mayBeInCluster(member) || !mayBeInCluster(stopped);
}

function isKeyValueServer(container: Definition): boolean {
  const command = commandOf(container);
  const isServer = SERVER_IMAGE.test(imageOf(container)) || SERVER_COMMAND.test(command);
  return isServer && !ACTS_ON_OTHERS.test(command);
}

/** Refuses a plan that has to stop a server whose command turns saving off. */
export function lostKeysLines(
  changes: readonly PlannedChange[],
  live: readonly Definition[],
  { accept }: RestoreChoices,
): PlanLine[] {
  const stopped = changes.filter(isActiveChange).flatMap(stoppedNames);
  const caches = live
    .filter((user) => stopped.includes(user.name) && savesNothing(user))
    .filter(({ value }) => valueAt(value, 'Spec', 'Mode', 'Replicated', 'Replicas') !== 0);
  if (caches.length === 0) return [];
  const line = blocker(
    'database.lostKeys',
    `The keys in ${listText(caches.map(({ name }) => name))} would be lost`,
    'This restore has to stop a server that saves nothing. If you need its keys, send it SAVE first. Then accept this.',
    { acceptable: true },
  );
  return [unlessAccepted(line, accept)];
}

function savesNothing(user: Definition): boolean {
  const line = `${imageOf(user)} ${commandOf(user)}`;
  return /(redis|valkey).*--save\s+(""|'')/s.test(line) && !/--appendonly\s+["']?yes/.test(line);
}

function imageOf(user: Definition): string {
  return textAt(containerSettings(user), 'Image') ?? '';
}

function commandOf(user: Definition): string {
  const settings = containerSettings(user);
  return ['Entrypoint', 'Cmd', 'Command', 'Args']
    .flatMap((field) => textAt(settings, field) ?? listAt(settings, field))
    .filter((word) => typeof word === 'string')
    .map((word) => word || '""')
    .join(' ');
}
