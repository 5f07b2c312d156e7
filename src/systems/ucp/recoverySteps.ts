import { productName } from './archive/layout';
import { isAbsent, isInstalled, type UcpInstallation } from './installed';
import { pingResultText } from './health/ping';
import type { UcpImage } from './images';
import { UNINSTALL_EFFECTS } from './restore/uninstall';
import { commentText, shellWord } from '../../text/escape';
import type { ManagersHealth } from './health/managerHealth';
import type { Recovery, RecoveryQuestion, RecoveryStep } from '../../core/ports';
import { isAtLeast } from '../../core/util/versions';

const NO_QUORUM = { state: 'waiting', reason: 'The swarm has no quorum yet.' } as const;
const SOCKET_OPTION = '-v /var/run/docker.sock:/var/run/docker.sock';

/**
 * Inserts UCP's steps into the recovery of the swarm (docker/docs ee/ucp/admin/backups-and-disaster-recovery.md,
 * "Disaster recovery").
 *
 * @param ucpState undefined while there is no quorum
 */
export function addUcpSteps(swarm: Recovery, ucpState: UcpState | undefined): Recovery {
  const at = swarm.steps.findIndex(({ id }) => id === 'forceNewCluster') + 1;
  const ucpSteps = [
    backupStep(ucpState),
    uninstallStep(ucpState),
    restoreStep(ucpState),
    healthyStep(ucpState),
    nodesStep(ucpState),
  ];
  const swarmSteps = swarm.steps.map(adaptSwarmStep);
  const healthy = ucpState !== undefined && isUcpHealthy(ucpState);
  return {
    summary: ucpState === undefined ? swarm.summary : `${swarm.summary} ${ucpSummary(ucpState)}`,
    state: swarm.state === 'healthy' && !healthy ? 'degraded' : swarm.state,
    steps: [...swarmSteps.slice(0, at), ...ucpSteps, ...swarmSteps.slice(at)],
  };
}

/** Removes the handover from steps that need a swarm backup, because this cluster has only UCP backups. */
function adaptSwarmStep(step: RecoveryStep): RecoveryStep {
  if (step.id !== 'copyRaft' && step.id !== 'restore') return step;
  const { handover: _, ...rest } = step;
  return {
    ...rest,
    ...(step.id === 'restore' && { title: 'Restore missing objects of the swarm' }),
    detail: `${step.detail} This needs a backup of the swarm itself, from a cluster with "system": "swarm" on the same engines.`,
  };
}

/** Whether every manager with UCP is healthy. */
function isUcpHealthy({ health: { expected } }: UcpState): boolean {
  return expected.length > 0 && expected.every(({ answer }) => answer.state === 'healthy');
}

/** Whether UCP is installed, and a controller reports that it is unhealthy or there is no controller to ask. */
function isUcpUnhealthy({ installed, health: { expected } }: UcpState): boolean {
  return (
    isInstalled(installed) &&
    (installed.version === undefined ||
      expected.some(({ answer }) => answer.state === 'unhealthy') ||
      expected.length === 0)
  );
}

function installedName({ installed }: UcpState): string {
  const { version } = installed;
  return version === undefined ? 'UCP' : `${productName(version)} ${version}`;
}

function ucpSummary(ucpState: UcpState): string {
  if (isAbsent(ucpState.installed)) return 'UCP is not installed. Restore it.';
  if (isUcpHealthy(ucpState)) return `${installedName(ucpState)} is healthy.`;
  if (!isInstalled(ucpState.installed)) return 'Only the volumes of UCP are left.';
  return isUcpUnhealthy(ucpState)
    ? `${installedName(ucpState)} is not healthy.`
    : `The health of ${installedName(ucpState)} can’t be checked from here.`;
}

/** Returns the image for the commands that a step shows. */
function imageOf(ucpState: UcpState | undefined): string {
  const { images = [], installed } = ucpState ?? {};
  const exact = images.find(({ version }) => version === installed?.version);
  return shellWord((exact ?? images.at(-1))?.reference ?? 'docker/ucp:VERSION');
}

function backupStep(ucpState: UcpState | undefined): RecoveryStep {
  const version = ucpState?.installed.version;
  const old = version !== undefined && !isAtLeast(version, '3.2');
  const options = old ? `--id ${shellWord(ucpState?.instance ?? 'ID')}` : '--no-passphrase';
  return {
    id: 'ucpBackup',
    title: 'Back up UCP, if there is no backup of it',
    detail:
      'You can still back up one of the remaining managers, but there is no guarantee for a backup of a cluster that ' +
      'has crashed. If you have an intact earlier backup, use that one.',
    ...(ucpState === undefined
      ? NO_QUORUM
      : version === undefined
        ? { state: 'done', reason: 'No controller is left to back up.' }
        : { state: 'optional' }),
    destructive: false,
    automatic: false,
    handover: 'backup',
    commands: [
      `docker container run --log-driver none --rm -i --name ucp ${SOCKET_OPTION} ${imageOf(ucpState)} backup ${options} > ucp-backup.tar`,
    ],
  };
}

function uninstallStep(ucpState: UcpState | undefined): RecoveryStep {
  const state = (): Pick<RecoveryStep, 'state' | 'reason'> => {
    if (ucpState === undefined) return NO_QUORUM;
    if (isAbsent(ucpState.installed)) return { state: 'done' };
    if (isUcpHealthy(ucpState)) {
      return {
        state: 'optional',
        reason: `${installedName(ucpState)} is healthy: uninstall it only to restore an older state.`,
      };
    }
    if (isUcpUnhealthy(ucpState)) return { state: 'next' };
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
    consequence: `${UNINSTALL_EFFECTS} The files of your own network plug-in in /etc/cni are also deleted. To keep them, uninstall with the restore plan, which asks.`,
    automatic: true,
    ...versionQuestion(ucpState),
    commands: [
      `docker container run --rm -i --name ucp ${SOCKET_OPTION} ${imageOf(ucpState)} uninstall-ucp --id ${shellWord(ucpState?.instance ?? 'ID')}`,
      '# only if it reports that it took too long',
      'docker service rm ucp-uninstall-agent',
    ],
    facts:
      ucpState === undefined || isAbsent(ucpState.installed)
        ? []
        : [
            ['Containers', ucpState.installed.containers.join(', ') || 'none'],
            ['Volumes', ucpState.installed.volumes.join(', ') || 'none'],
          ],
  };
}

/** Without a controller, the version that left its parts behind is unknown. */
function versionQuestion(ucpState: UcpState | undefined): { questions?: RecoveryQuestion[] } {
  if (
    ucpState === undefined ||
    ucpState.installed.version !== undefined ||
    isAbsent(ucpState.installed)
  ) {
    return {};
  }
  const options = ucpState.images.map(({ version, reference }) => ({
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

function restoreStep(ucpState: UcpState | undefined): RecoveryStep {
  const state = (): Pick<RecoveryStep, 'state' | 'reason'> => {
    if (ucpState === undefined) return NO_QUORUM;
    if (isAbsent(ucpState.installed)) return { state: 'next' };
    if (isUcpHealthy(ucpState)) return { state: 'done' };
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
      ...(ucpState === undefined ? [] : [`# on ${commentText(ucpState.node)}`]),
      `docker container run --rm -i --name ucp ${SOCKET_OPTION} ${imageOf(ucpState)} restore < ucp-backup.tar`,
      '# with autolock, add: --unlock-key SWMKEY-1-…',
    ],
  };
}

function healthyStep(ucpState: UcpState | undefined): RecoveryStep {
  return {
    id: 'ucpHealthy',
    title: 'Wait until UCP is healthy',
    detail:
      'Every manager with UCP must respond to /_ping with status 200. Docker recommends watching them for 15 minutes.',
    ...(ucpState === undefined
      ? NO_QUORUM
      : isUcpHealthy(ucpState)
        ? { state: 'done' }
        : isAbsent(ucpState.installed)
          ? { state: 'waiting', reason: 'UCP is not installed yet.' }
          : { state: isUcpUnhealthy(ucpState) ? 'optional' : 'next' }),
    destructive: false,
    automatic: true,
    commands: ['curl -sk https://localhost/_ping'],
    facts: [
      ...(ucpState?.health.expected ?? []).map(({ name, answer }): [string, string] => [
        name,
        pingResultText(answer),
      ]),
      ...(ucpState?.health.skipped ?? []).map(({ name, why }): [string, string] => [name, why]),
    ],
  };
}

function nodesStep(ucpState: UcpState | undefined): RecoveryStep {
  const down = (ucpState?.nodes ?? []).filter(({ state }) => state !== 'ready');
  return {
    id: 'ucpNodes',
    title: 'Check the nodes',
    detail:
      'Remove nodes that are down from the swarm, and join them again with a new token: managers with the steps below, ' +
      'workers by hand. If an engine still has containers of the old UCP, remove these first.',
    ...(ucpState === undefined ? NO_QUORUM : { state: down.length === 0 ? 'done' : 'optional' }),
    destructive: false,
    automatic: false,
    commands: [
      'docker node ls',
      ...(down.length === 0
        ? []
        : ['docker node rm --force NODE', 'docker swarm join-token worker']),
    ],
    facts: (ucpState?.nodes ?? []).map(({ name, role, state }) => [name, `${role}, ${state}`]),
  };
}

/** The state of UCP once the swarm has a quorum. The steps are derived from it alone. */
export interface UcpState {
  /** The manager on which the steps run. */
  node: string;
  /** UCP's instance ID, which is the swarm's ID. */
  instance: string;
  installed: UcpInstallation;
  /** Oldest first. */
  images: readonly UcpImage[];
  health: ManagersHealth;
  /** Nodes of the swarm: host name, role, state. */
  nodes: readonly { name: string; role: string; state: string }[];
}
