import { defined } from '../../core/util/defined';
import { coreErrors, isCancellation } from '../../core/errors';
import type { PlanLine } from '../../core/model/plan';
import { info, blocker } from '../../core/model/planLines';
import type { BackupRequest, BackupSource, RunContext, SnapshotReport } from '../../core/ports';
import { callEngine } from '../docker/engine/callEngine';
import type { NodeEngine } from '../docker/cluster/engines';
import { isStatus } from '../docker/engine/errors';
import { LEGACY_VOLUMES } from './archive/layout';
import type { UcpConnections } from './api/connections';
import { ucpErrors } from './errors';
import type { InspectedContainer } from './installed';
import { readInterruptedUcpRuns } from './container/leftovers';
import {
  backupCandidates,
  chooseBackupManager,
  readManagers,
  type BackupCandidate,
  type UcpManagers,
} from './managers';
import { busyText, findCommandContainer, runIdOf } from './container/commandContainer';
import { runUcpCommand } from './container/runCommand';
import {
  backupArguments,
  assertPassphraseLength,
  resolveUcpVersion,
  type UcpVersion,
} from './versions';

/** The manager and the version for a planned backup. */
interface BackupTarget {
  on: BackupCandidate;
  found: UcpManagers;
  version: UcpVersion;
}

/** Returns plan lines for what blocks a backup right now, on the chosen manager and on the others. */
export async function backupBlockerLines(
  connections: UcpConnections,
  { on, found, version }: BackupTarget,
  { signal }: RunContext,
): Promise<PlanLine[]> {
  const localContainer = await findCommandContainer(on.engine, signal);
  const otherContainers = await findCommandsOnOtherManagers(found, on, signal);
  const lines: PlanLine[] = [];
  for (const { name, container } of localContainer
    ? [{ name: on.name, container: localContainer }, ...otherContainers]
    : otherContainers) {
    const runs = await readInterruptedUcpRuns(connections.journals);
    const isInterrupted = runs.some(({ run }) => run === runIdOf(container));
    lines.push(
      isInterrupted
        ? info(
            'ucp.leftOver',
            `An interrupted run has left its container on ${name}, which will be removed first`,
          )
        : blocker(
            'ucp.busy',
            `Another UCP command has a container on ${name}`,
            busyText(name, container),
          ),
    );
  }
  if (!(await hasImage(on.engine, version.image, signal))) {
    lines.push(
      blocker(
        'ucp.imageMissing',
        `The engine on ${on.name} has no image ${version.image}`,
        `On ${on.name}: docker pull ${version.image}`,
      ),
    );
  }
  return lines;
}

/**
 * Throws if a UCP command runs on another manager. The container's name only prevents two runs on the same engine, and
 * up to 3.1 each run would stop UCP on its own manager.
 *
 * @throws `ucp.busy`
 */
async function assertOtherManagersIdle(
  found: UcpManagers,
  on: BackupCandidate,
  signal: AbortSignal,
): Promise<void> {
  const [other] = await findCommandsOnOtherManagers(found, on, signal);
  if (other === undefined) return;
  throw ucpErrors.busy({ message: busyText(other.name, other.container) });
}

async function findCommandsOnOtherManagers(
  found: UcpManagers,
  on: BackupCandidate,
  signal: AbortSignal,
): Promise<{ name: string; container: InspectedContainer }[]> {
  const others = backupCandidates(found).filter(({ engine }) => engine !== on.engine);
  const all = await Promise.all(
    others.map(async ({ name, engine }) => {
      const container = await findCommandContainer(engine, signal).catch((error: unknown) => {
        if (isCancellation(error)) throw error;
        // UCP checks this too.
        return undefined;
      });
      return container?.State.Running === true ? [{ name, container }] : [];
    }),
  );
  return all.flat();
}

async function hasImage(
  { engine }: NodeEngine,
  image: string,
  signal: AbortSignal,
): Promise<boolean> {
  try {
    await callEngine(engine, (docker) => docker.getImage(encodeURIComponent(image)).inspect(), {
      purpose: `look for the image ${image}`,
      signal,
    });
    return true;
  } catch (error) {
    if (isStatus(error, 404)) return false;
    throw error;
  }
}

/**
 * Runs UCP's `backup` command on a manager. The stream ends only after the command has succeeded. In every case, its
 * container is removed and UCP runs again.
 *
 * @throws `core.unsupported`, `ucp.*`, `docker.*`
 */
export async function startUcpBackup(
  connections: UcpConnections,
  request: BackupRequest,
  context: RunContext,
): Promise<BackupSource> {
  if (request.mode !== 'container') {
    throw coreErrors.unsupported({
      message: `UCP can't make a backup to the backup folder in mode "${request.mode}".`,
    });
  }
  const found = await readManagers(connections, context);
  const on = chooseBackupManager(found, request.on);
  const version = resolveUcpVersion(on.controller.version ?? '', connections.connection.image);
  const passphrase = ucpPassphraseFor(connections, request);
  if (passphrase !== undefined) assertPassphraseLength(version, passphrase);
  await assertOtherManagersIdle(found, on, context.signal);
  context.progress({ phase: `Starting the backup on ${on.name}` });
  const { stdout } = await runUcpCommand(
    connections,
    on.engine,
    {
      version,
      command: 'backup',
      args: backupArguments(version, { instance: found.instance, passphrase }),
      secrets: passphrase === undefined ? [] : [passphrase],
      purpose: 'make a backup',
    },
    context,
  );
  const notes = backupNotes(version, on);
  return {
    stream: stdout,
    systemVersion: version.text,
    notes,
    // A restore is often the fix for an unhealthy UCP, so its safety backup has to count.
    ...(!on.controller.healthy &&
      request.purpose !== 'safety' && { incomplete: [`manager/${on.name}`] }),
    origin: originOf(version, on, found),
    ...(passphrase !== undefined && { preEncrypted: true }),
    validate: (report) => void notes.push(...archiveWarnings(version, report)),
  };
}

/**
 * Returns the passphrase if UCP encrypts the backup, or undefined if Cluster Backup does.
 *
 * @throws `ucp.needsPassphrase`
 */
export function ucpPassphraseFor(
  { connection }: Pick<UcpConnections, 'connection'>,
  { encryption }: Pick<BackupRequest, 'encryption'>,
): string | undefined {
  if (connection.encryptedBy === 'us') return undefined;
  if (encryption?.kind === 'passphrase') return encryption.passphrase;
  const encryptionText = encryption?.kind === 'openpgp' ? 'for OpenPGP keys' : 'not at all';
  throw ucpErrors.needsPassphrase({
    message: `UCP is configured to encrypt the backup itself. It supports only passphrases, but backups of this cluster are encrypted ${encryptionText}.`,
  });
}

function backupNotes(version: UcpVersion, { name, leader, controller }: BackupCandidate): string[] {
  return [
    `Made on ${name}${leader ? ', the leader of the swarm' : ''}.`,
    ...(version.stopsContainers
      ? [`The containers of UCP on ${name} were stopped during the backup.`]
      : []),
    ...(controller.healthy
      ? []
      : [
          `UCP on ${name} was not healthy (${controller.status}): data may be missing from the backup. Back up again when it is healthy.`,
        ]),
    ...(version.isDocumented
      ? []
      : [`${version.title} is newer than the versions that Cluster Backup supports.`]),
  ];
}

/** Returns the facts that a later restore compares. */
function originOf(
  version: UcpVersion,
  { name, node, engine }: BackupCandidate,
  { instance }: UcpManagers,
): Record<string, string> {
  const address = engine.info.Swarm?.NodeAddr ?? node?.Status?.Addr;
  return {
    node: name,
    image: version.image,
    ...defined({ engine: engine.info.ServerVersion, instance }),
    ...(address !== undefined && address !== '' && { address }),
  };
}

/** Returns notes on what is unusual about a valid backup: other volumes than its version has, or few files. */
export function archiveWarnings(
  version: Pick<UcpVersion, 'rule' | 'title'>,
  { facts, stats }: Pick<SnapshotReport, 'facts' | 'stats'>,
): string[] {
  const { rule, doubt } = facts;
  const missing = LEGACY_VOLUMES.filter((volume) => !stats?.some(({ name }) => name === volume));
  return [
    ...(typeof doubt === 'string' ? [doubt] : []),
    ...(version.rule === 'older' && rule !== 'older'
      ? [`It lacks ${missing.join(' and ')}, which ${version.title} normally backs up.`]
      : []),
  ];
}
