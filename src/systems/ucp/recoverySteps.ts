import type { Recovery, RecoveryQuestion, RecoveryStep } from '../../core/recovery';
import { productName } from './archive/layout';
import { isBare, isInstalled, type Installed } from './installed';
import { pingWords } from './ping';
import { isAtLeast, type ProductImage } from './productImages';
import { UNINSTALL_TELLS } from './uninstall';
import { commentText, shellWord } from '../../text/escape';
import type { ManagersHealth } from './healthyManagers';

const NO_QUORUM = { state: 'waiting', reason: 'The swarm has no quorum yet.' } as const;
const SOCKET = '-v /var/run/docker.sock:/var/run/docker.sock';

/**
 * Inserts UCP's steps into the recovery of the swarm (docker/docs ee/ucp/admin/backups-and-disaster-recovery.md,
 * "Disaster recovery").
 *
 * @param ucpState undefined while there is no quorum
 */
export function joinSteps(swarm: Recovery, seen: ProductSeen | undefined): Recovery {
  const at = swarm.steps.findIndex(({ id }) => id === 'forceNewCluster') + 1;
  const own = [
    backupStep(seen),
    uninstallStep(seen),
    restoreStep(seen),
    healthyStep(seen),
    nodesStep(seen),
  ];
  const theirs = swarm.steps.map(ofSwarm);
  const well = seen !== undefined && isWell(seen);
  return {
    summary: seen === undefined ? swarm.summary : `${swarm.summary} ${productSummary(seen)}`,
    state: swarm.state === 'healthy' && !well ? 'degraded' : swarm.state,
    steps: [...theirs.slice(0, at), ...own, ...theirs.slice(at)],
  };
}

/** Removes the handover from steps that need a swarm backup, because this cluster has only UCP backups. */
function ofSwarm(step: RecoveryStep): RecoveryStep {
  if (step.id !== 'copyRaft' && step.id !== 'restore') return step;
  const { handover: _, ...rest } = step;
  return {
    ...rest,
    ...(step.id === 'restore' && { title: 'Restore missing objects of the swarm' }),
    detail: `${step.detail} This needs a backup of the swarm itself, from a cluster with "system": "swarm" on the same engines.`,
  };
}

/** Whether every manager with UCP is healthy. */
export function isWell({ health: { expected } }: ProductSeen): boolean {
  return expected.length > 0 && expected.every(({ answer }) => answer.state === 'healthy');
}

/** Whether UCP is installed, and a controller reports that it is unhealthy or there is no controller to ask. */
function isIll({ installed, health: { expected } }: ProductSeen): boolean {
  return (
    isInstalled(installed) &&
    (installed.version === undefined ||
      expected.some(({ answer }) => answer.state === 'unhealthy') ||
      expected.length === 0)
  );
}

function nameOf({ installed }: ProductSeen): string {
  const { version } = installed;
  return version === undefined ? 'UCP' : `${productName(version)} ${version}`;
}

function productSummary(seen: ProductSeen): string {
  if (isBare(seen.installed)) return 'UCP is not installed. Restore it.';
  if (isWell(seen)) return `${nameOf(seen)} is healthy.`;
  if (!isInstalled(seen.installed)) return 'Only the volumes of UCP are left.';
  return isIll(seen)
    ? `${nameOf(seen)} is not healthy.`
    : `The health of ${nameOf(seen)} can’t be checked from here.`;
}

/** Returns the image for the commands that a step shows. */
function imageOf(seen: ProductSeen | undefined): string {
  const { images = [], installed } = seen ?? {};
  const exact = images.find(({ version }) => version === installed?.version);
  return shellWord((exact ?? images.at(-1))?.reference ?? 'docker/ucp:VERSION');
}

function backupStep(seen: ProductSeen | undefined): RecoveryStep {
  const version = seen?.installed.version;
  const old = version !== undefined && !isAtLeast(version, 3, 2);
  const options = old ? `--id ${shellWord(seen?.instance ?? 'ID')}` : '--no-passphrase';
  return {
    id: 'ucpBackup',
    title: 'Back up UCP, if there is no backup of it',
    detail:
      'You can still back up one of the remaining managers, but there is no guarantee for a backup of a cluster that ' +
      'has crashed. If you have an intact earlier backup, use that one.',
    ...(seen === undefined
      ? NO_QUORUM
      : version === undefined
        ? { state: 'done', reason: 'No controller is left to back up.' }
        : { state: 'optional' }),
    destructive: false,
    automatic: false,
    handover: 'backup',
    commands: [
      `docker container run --log-driver none --rm -i --name ucp ${SOCKET} ${imageOf(seen)} backup ${options} > ucp-backup.tar`,
    ],
  };
}

function uninstallStep(seen: ProductSeen | undefined): RecoveryStep {
  const state = (): Pick<RecoveryStep, 'state' | 'reason'> => {
    if (seen === undefined) return NO_QUORUM;
    if (isBare(seen.installed)) return { state: 'done' };
    if (isWell(seen)) {
      return {
        state: 'optional',
        reason: `${nameOf(seen)} is healthy: uninstall it only to restore an older state.`,
      };
    }
    if (isIll(seen)) return { state: 'next' };
    return {
      state: 'optional',
      reason: 'Check its health by hand: its controllers can’t be reached from here.',
    };
  };
  return {
    id: 'ucpUninstall',
    title: 'Uninstall UCP, if it is still installed',
    detail:
      'A restore needs a swarm without UCP. First make sure that you have an intact backup. The restore plan offers the ' +
      'same, after a safety backup.',
    ...state(),
    destructive: true,
    consequence: `${UNINSTALL_TELLS} The files of your own network plug-in in /etc/cni are also deleted. To keep them, uninstall with the restore plan, which asks.`,
    automatic: true,
    ...versionQuestion(seen),
    commands: [
      `docker container run --rm -i --name ucp ${SOCKET} ${imageOf(seen)} uninstall-ucp --id ${shellWord(seen?.instance ?? 'ID')}`,
      '# only if it reports that it took too long',
      'docker service rm ucp-uninstall-agent',
    ],
    facts:
      seen === undefined || isBare(seen.installed)
        ? []
        : [
            ['Containers', seen.installed.containers.join(', ') || 'none'],
            ['Volumes', seen.installed.volumes.join(', ') || 'none'],
          ],
  };
}

/** Without a controller, the version that left its parts behind is unknown. */
function versionQuestion(seen: ProductSeen | undefined): { questions?: RecoveryQuestion[] } {
  if (seen === undefined || seen.installed.version !== undefined || isBare(seen.installed)) {
    return {};
  }
  const options = seen.images.map(({ version, reference }) => ({
    value: version,
    label: reference,
  }));
  const newest = options.at(-1)?.value;
  return {
    questions: [
      {
        field: 'version',
        title: 'Version that was installed',
        ...(newest !== undefined && { value: newest, options }),
      },
    ],
  };
}

function restoreStep(seen: ProductSeen | undefined): RecoveryStep {
  const state = (): Pick<RecoveryStep, 'state' | 'reason'> => {
    if (seen === undefined) return NO_QUORUM;
    if (isBare(seen.installed)) return { state: 'next' };
    if (isWell(seen)) return { state: 'done' };
    return {
      state: 'optional',
      reason: 'Parts of UCP are still installed; the restore plan offers to uninstall them.',
    };
  };
  return {
    id: 'ucpRestore',
    title: 'Restore UCP',
    detail:
      'Run this on the manager on which the swarm was rebuilt, with the image of the version that made the backup. ' +
      'First check the restore plan.',
    ...state(),
    destructive: false,
    automatic: false,
    handover: 'restore',
    commands: [
      ...(seen === undefined ? [] : [`# on ${commentText(seen.node)}`]),
      `docker container run --rm -i --name ucp ${SOCKET} ${imageOf(seen)} restore < ucp-backup.tar`,
      '# with autolock, add: --unlock-key SWMKEY-1-…',
    ],
  };
}

function healthyStep(seen: ProductSeen | undefined): RecoveryStep {
  return {
    id: 'ucpHealthy',
    title: 'Wait until UCP is healthy',
    detail:
      'Every manager with UCP must respond to /_ping with status 200. Docker recommends watching them for 15 minutes.',
    ...(seen === undefined
      ? NO_QUORUM
      : isWell(seen)
        ? { state: 'done' }
        : isBare(seen.installed)
          ? { state: 'waiting', reason: 'UCP is not installed yet.' }
          : { state: isIll(seen) ? 'optional' : 'next' }),
    destructive: false,
    automatic: true,
    commands: ['curl -sk https://localhost/_ping'],
    facts: [
      ...(seen?.health.expected ?? []).map(({ name, answer }): [string, string] => [
        name,
        pingWords(answer),
      ]),
      ...(seen?.health.left ?? []).map(({ name, why }): [string, string] => [name, why]),
    ],
  };
}

function nodesStep(seen: ProductSeen | undefined): RecoveryStep {
  const down = (seen?.nodes ?? []).filter(({ state }) => state !== 'ready');
  return {
    id: 'ucpNodes',
    title: 'Check the nodes',
    detail:
      'Remove nodes that are down from the swarm, and join them again with a new token: managers with the steps below, ' +
      'workers by hand. If an engine still has containers of the old UCP, remove these first.',
    ...(seen === undefined ? NO_QUORUM : { state: down.length === 0 ? 'done' : 'optional' }),
    destructive: false,
    automatic: false,
    commands: [
      'docker node ls',
      ...(down.length === 0
        ? []
        : ['docker node rm --force NODE', 'docker swarm join-token worker']),
    ],
    facts: (seen?.nodes ?? []).map(({ name, role, state }) => [name, `${role}, ${state}`]),
  };
}

/** The state of UCP once the swarm has a quorum. The steps are derived from it alone. */
export interface ProductSeen {
  /** The manager on which the steps run. */
  node: string;
  /** UCP's instance ID, which is the swarm's ID. */
  instance: string;
  installed: Installed;
  /** Oldest first. */
  images: readonly ProductImage[];
  health: ManagersHealth;
  /** Nodes of the swarm: host name, role, state. */
  nodes: readonly { name: string; role: string; state: string }[];
}
