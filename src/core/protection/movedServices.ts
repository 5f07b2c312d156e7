import type { Amount, Inventory, Loss, ServiceUse } from '../inventory';
import type { State } from './lossRules';
import { isLogsOrCache } from './normalLosses';

interface Volumes {
  before: Inventory['stored'];
  beforeAt: string;
  now: Inventory['stored'];
  isRestoredSince(time: string, id: string): boolean;
}

/** Splits `volume/NODE/NAME`. */
export function volumeOf(id: string): { node: string; name: string } {
  const [, node = '', name = ''] = id.split('/');
  return { node, name };
}

/**
 * Adds the volumes that their services have left. A swarm gives a moved service a new volume with the same name, so no
 * single place loses anything.
 */
export function withMovedServices(
  losses: readonly Loss[],
  earlier: readonly State[],
  volumes: Volumes,
): Loss[] {
  const reported = earlier.filter(({ cause }) => cause === 'moved');
  // A service that moves back, or further, does not miss the volume that it had meanwhile.
  const isInterim = (was: State) =>
    was.cause !== 'moved' && reported.some(({ id }) => volumeOf(id).name === volumeOf(was.id).name);
  const moves = earlier
    .filter((was) => was.cause !== 'cleared' && !isInterim(was))
    .filter((was) => !losses.some(({ id, at }) => id === was.id && at === was.at))
    .flatMap((was): Loss[] => {
      const uses = volumes.now[was.id]?.services ?? [];
      const services = uses.filter((use) => hasLeft(use, was, volumes));
      return services.length > 0 ? [{ ...was, cause: 'moved', services }] : [];
    });
  const others = losses.map((loss) => {
    const was = earlier.find(({ id, at }) => id === loss.id && at === loss.at) ?? loss;
    // Its files are intact on the earlier node, so a restore would only lose the newest writes.
    if (was.cause === undefined && moves.some((move) => followsFrom(loss, move)))
      return { ...loss, cause: 'unread' };
    return loss.cause === 'gone' ? judgeGoneVolume(loss, was, volumes, isInterim(was)) : loss;
  });
  return [...moves, ...others];
}

/** Whether a service has used a volume, and now runs on another node with other files. */
function hasLeft({ name, runsOn }: ServiceUse, was: State, volumes: Volumes): boolean {
  const { node, name: volume } = volumeOf(was.id);
  const newId = `volume/${runsOn}/${volume}`;
  if (runsOn === node || isLogsOrCache(was) || volumes.isRestoredSince(was.at, newId)) return false;
  if (isCopyOf(volumes.now[was.id] ?? was, volumes.now[newId])) return false;
  // Earlier releases have not recorded where services ran.
  if (was.services === undefined) return !(newId in volumes.before);
  const nodeIn = (amount?: Amount) => amount?.services?.find((use) => use.name === name)?.runsOn;
  if (was.cause === 'moved' || was.cause === 'replaced') return nodeIn(was) !== undefined;
  const isScaledDown = was.at === volumes.beforeAt && nodeIn(volumes.before[newId]) === runsOn;
  return nodeIn(was) === node && !isScaledDown;
}

/** A volume that has vanished, usually with its node, counts as replaced once its service runs without it. */
function judgeGoneVolume(loss: Loss, was: State, volumes: Volumes, isInterim: boolean): Loss {
  if (was.services === undefined) return loss;
  const uses = Object.entries(volumes.now)
    .filter(([id]) => volumeOf(id).name === volumeOf(was.id).name)
    .flatMap(([, { services = [] }]) => services);
  if (!isInterim && uses.some((use) => hasLeft(use, was, volumes)))
    return { ...loss, cause: 'replaced' };
  // A replica that was only removed stays quiet in later backups too. A pending service may still start elsewhere.
  const { services: _, ...settled } = loss;
  return isInterim || uses.length > 0 ? settled : loss;
}

/** A new database can be as large as one with a few rows. */
function isCopyOf(original: Amount, other: Amount | undefined): boolean {
  return !original.hasDatabase && original.files === other?.files && original.bytes === other.bytes;
}

function followsFrom({ id, place }: Loss, move: Loss): boolean {
  const isOwnDump = move.services?.some(({ name }) => id.startsWith(`dump/${name}/`)) === true;
  return place === move.id || isOwnDump;
}
