import type { PlanLine } from '../../core/plan';
import { info, warning, applying, blockerOf } from '../../core/planLines';
import type { BackupPlan, BackupRequest, RunContext } from '../../core/ports';
import { capitalised } from '../../text/figures';
import { passphraseFor, hindranceLines } from './backup';
import type { UcpConnections } from './connections';
import { hostedLines } from './hostedCreate';
import {
  candidates,
  hindrance,
  pick,
  readManagers,
  type Candidate,
  type UcpManagers,
} from './managers';
import { checkPassphrase, versionOf, type UcpVersion } from './versions';

/**
 * Plans a backup. Changes nothing.
 *
 * @throws `ucp.unknownManager`, `ucp.noManager`, `ucp.notInstalled`, `ucp.otherProduct`, `docker.*`
 */
export async function planUcpBackup(
  connections: UcpConnections,
  request: BackupRequest,
  context: RunContext,
): Promise<BackupPlan> {
  const found = await readManagers(connections, context);
  const on = pick(found, request.on);
  const version = versionOf(on.controller.version ?? '', connections.connection.image);
  const common = [...versionLines(version, found), notIncluded(version)];
  if (request.mode !== 'container') {
    // The manager that responds writes the backup, so there is nothing to choose.
    return { items: [...hostedLines(connections, request, version), ...common] };
  }
  return {
    items: [
      ...(await hindranceLines(connections, { on, found, version }, context)),
      ...encryptionLines(connections, request, version, on),
      ...stopLines(version, on, found),
      ...managerLines(request.on, on, found),
      ...common,
    ],
    on: on.name,
    candidates: candidates(found).map((one) => ({
      name: one.name,
      description: [
        ...(one.leader ? ['leader'] : ['not the leader']),
        hindrance(one) ?? 'healthy',
        one.controller.version ?? 'unknown version',
      ].join(', '),
    })),
  };
}

function stopLines(version: UcpVersion, { name }: Candidate, found: UcpManagers): PlanLine[] {
  if (!version.stops) {
    return [info('ucp.nothingStops', 'Nothing is stopped: UCP and all workloads continue to run')];
  }
  const lines: PlanLine[] = [
    warning(
      'ucp.stops',
      `The containers of UCP on ${name} are stopped during the backup`,
      'Open connections through that manager (exec, logs, events, attach) are closed. Workloads continue to run.',
    ),
  ];
  if (managersOf(found) < 2) {
    lines.push(
      warning(
        'ucp.singleManager',
        'It is the only manager: the web UI and client bundles do not work during the backup',
      ),
    );
  }
  return lines;
}

function managersOf({ managers, nodes }: UcpManagers): number {
  const inSwarm = nodes?.filter(({ ManagerStatus }) => ManagerStatus !== undefined).length ?? 0;
  return Math.max(inSwarm, managers.filter(({ controller }) => controller !== undefined).length);
}

function managerLines(asked: string | undefined, on: Candidate, found: UcpManagers): PlanLine[] {
  const others = candidates(found).filter(({ name }) => name !== on.name);
  const why = hindrance(on);
  const reason =
    asked !== undefined
      ? 'You chose this manager.'
      : others.length === 0
        ? 'It is the only manager that can make one.'
        : on.leader
          ? 'It is the leader, but the other managers are less healthy.'
          : 'It is healthy, and not the leader of the swarm.';
  return applying(
    info(
      'ucp.manager',
      `The backup is made on ${on.name}`,
      `${reason} All managers have the same data, so one is enough.`,
    ),
    why !== undefined &&
      warning(
        'ucp.unhealthy',
        `A backup of ${on.name} may fail or be incomplete`,
        `${capitalised(why)}.`,
      ),
  );
}

function versionLines(version: UcpVersion, { managers }: UcpManagers): PlanLine[] {
  const versions = managers.flatMap(({ name, controller }) =>
    controller === undefined ? [] : [`${name}: ${controller.version ?? 'unknown'}`],
  );
  const isOne = new Set(managers.flatMap(({ controller }) => controller?.version ?? [])).size < 2;
  return applying(
    !isOne &&
      warning(
        'ucp.versionsDiffer',
        'The managers run different versions: an update may be under way',
        versions.join(', '),
      ),
    !version.described &&
      warning(
        'ucp.newVersion',
        `${version.title} is newer than the versions that Cluster Backup supports`,
        'It is backed up like version 3.9.',
      ),
  );
}

function encryptionLines(
  connections: UcpConnections,
  request: BackupRequest,
  version: UcpVersion,
  { name }: Candidate,
): PlanLine[] {
  try {
    const passphrase = passphraseFor(connections, request);
    if (passphrase === undefined) {
      if (request.encryption !== undefined && request.encryption.kind !== 'none') return [];
      return [
        warning(
          'ucp.notEncrypted',
          'The backup is not encrypted, but contains private keys and password hashes',
          'Configure `encryption` for the cluster.',
        ),
      ];
    }
    checkPassphrase(version, passphrase);
  } catch (error) {
    return [blockerOf(error)];
  }
  return [
    warning(
      'ucp.passphraseShown',
      `The passphrase is visible in the command line of a container on ${name} during the backup`,
      'Anyone with access to that engine can read it with docker inspect. To keep the passphrase on this machine, set `encryptedBy` to `us`.',
    ),
  ];
}

function notIncluded(version: UcpVersion): PlanLine {
  const also = version.rule === 'current' ? ', metrics, certificates of single nodes' : '';
  return info(
    'ucp.notIncluded',
    'The backup does not contain what runs on the swarm',
    `Services, stacks, networks, configs, secrets and volumes of the swarm, images and the registry (DTR, MSR)${also}. Also back up the swarm.`,
  );
}
