import type { Readable } from 'node:stream';
import { defined } from '../../../core/util/defined';
import { coreErrors, hasCode, messageOf } from '../../../core/errors';
import type { RunContext, WholeRestorePlan, WholeRestoreRequest } from '../../../core/ports';
import { counted } from '../../../text/figures';
import { callEngine } from '../../docker/engine/callEngine';
import type { NodeEngine } from '../../docker/cluster/engines';
import { advertisableAddresses } from '../../docker/cluster/nodes';
import { infoSchema } from '../../docker/engine/apiSchemas';
import type { UcpConnections } from '../api/connections';
import { ucpErrors } from '../errors';
import { reachManagers, readMembership, type ReachedManagers } from '../health/managerHealth';
import { isAbsent, mergeInstallations, readInstallation, type UcpInstallation } from '../installed';
import { listUcpImages, repositoryFor, type UcpImage } from '../images';
import { runUcpCommand } from '../container/runCommand';
import {
  forcesMinimums,
  chosenHostAddress,
  parseCertificateNames,
  RESTORE_OPTIONS,
  unlockKeyOf,
  type RestoreFacts,
} from './restoreFacts';
import { chooseRestoreImage } from './chooseImage';
import { noSafetyBackupReason, ucpRestoreLines } from './planLines';
import { isUninstallChosen, keepsNetworkPlugin, uninstallUcp, uninstallVersion } from './uninstall';
import { resolveUcpVersion } from '../versions';

/**
 * Plans a restore: checks the versions, the installation, the swarm, certificate names and keys. Changes nothing.
 *
 * @throws `docker.*` if the main engine does not respond; `swarm.wrongNode`, `swarm.otherCluster`
 */
export async function planUcpRestore(
  ucp: UcpConnections,
  request: WholeRestoreRequest,
  context: RunContext,
): Promise<WholeRestorePlan> {
  const { facts } = await readRestoreFacts(ucp, request, context);
  const reason = noSafetyBackupReason(facts);
  return {
    items: ucpRestoreLines(facts),
    ...defined({ noSafetyBackup: reason }),
    ...(isAbsent(facts.installed) && { needsNoSafetyBackup: true }),
    ...(isUninstallChosen(facts) && { removesFirst: true }),
  };
}

/** Reads everything that a restore depends on, and chooses the engine that it runs on. */
async function readRestoreFacts(
  ucp: UcpConnections,
  { content, manifest, choices, payloads }: WholeRestoreRequest,
  context: RunContext,
): Promise<ReachedManagers & { facts: RestoreFacts }> {
  const { connection } = ucp;
  const managers = await reachManagers(ucp, context);
  const { target, reached, members } = managers;
  const { engine } = target;
  const repositoryOf = (version: string) => repositoryFor(version, connection.image);
  const [images, installed, swarm, addresses] = await Promise.all([
    listUcpImages(engine, repositoryOf, context),
    Promise.all(members.map((one) => readInstallation(one.engine, context))),
    readMembership(target, context),
    advertisableAddresses({ ...reached, main: target }, context),
  ]);
  const source = manifest?.source ?? {};
  const previousAddress = source['node'] === target.node ? source['address'] : undefined;
  const sans = content.facts['sans'];
  const { rule, sound } = content.facts;
  const facts: RestoreFacts = {
    node: target.node,
    backup: {
      version: manifest?.system.version,
      instance: source['instance'],
      ...(Array.isArray(sans) && sans.length > 0 && { sans: sans.map(String) }),
      ...(typeof rule === 'string' && sound === true && { rule }),
    },
    images,
    repositoryOf,
    installed: mergeInstallations(installed),
    swarm,
    addresses:
      previousAddress === undefined ? addresses : [...new Set([...addresses, previousAddress])],
    uninstallLimit: connection.timeouts.uninstall,
    answers: choices.answers ?? {},
    accepted: new Set(choices.accept),
    unlockKey: unlockKeyOf(payloads),
  };
  return { ...managers, facts };
}

const NEXT_AFTER_STALL =
  'Check the log of the engine, or raise `timeouts.silence`, then restore again.';

/** The timeout for inspecting what a failed restore left behind. */
const INSPECT_TIMEOUT_MS = 60_000;

/**
 * Restores UCP or MKE: uninstalls the current installation if the user chose that, then streams the archive into UCP's
 * `restore`. It is never retried.
 *
 * @throws `ucp.restoreRefused`: nothing was restored; `ucp.restoreFailed`: it failed halfway, and the message says what
 *   is installed; the stream's error; `ucp.uninstallTimeout`, `ucp.uninstallFailed`; `ucp.busy`, `docker.*`
 */
export async function restoreUcp(
  ucp: UcpConnections,
  request: WholeRestoreRequest & { stream: Readable; size: number | undefined },
  context: RunContext,
): Promise<void> {
  const { stream } = request;
  let streamError: Error | undefined;
  stream.once('error', (error) => (streamError = error));
  const { facts, target, members } = await readRestoreFacts(ucp, request, context);
  const { image, force } = chooseRestoreImage(facts);
  const blocker = ucpRestoreLines(facts).find(({ severity }) => severity === 'blocker');
  if (image === undefined || blocker !== undefined) {
    throw ucpErrors.restoreRefused({
      message: `The restore can't start: ${blocker?.title ?? 'no image can restore this backup'}.`,
    });
  }
  const versionToUninstall = uninstallVersion(facts);
  const uninstalls = isUninstallChosen(facts);
  if (uninstalls && versionToUninstall !== undefined && facts.swarm.state === 'manager') {
    const { id } = facts.swarm;
    const uninstallation = {
      target,
      members,
      version: versionToUninstall,
      instance: id,
      keepsNetworkPlugin: keepsNetworkPlugin(facts),
    };
    await uninstallUcp(ucp, uninstallation, context);
  }
  const before: StateBeforeRestore = {
    target,
    installed: uninstalls ? await readInstallation(target.engine, context) : facts.installed,
    inSwarm: facts.swarm.state === 'manager',
    uninstalled: uninstalls,
  };
  const unlockKey = facts.swarm.state === 'manager' && facts.swarm.autolock;
  const key = unlockKey ? unlockKeyOf(request.payloads) : undefined;
  context.log.info(`Restoring with ${image.reference} on ${target.node}.`);
  try {
    const { stdout, done } = await runUcpCommand(
      ucp,
      target,
      {
        version: resolveUcpVersion(image.version, ucp.connection.image),
        command: 'restore',
        args: restoreArguments(facts, { force, unlockKey: key }),
        stdin: stream,
        secrets: key === undefined ? [] : [key],
        purpose: 'restore the backup',
      },
      context,
    );
    stdout.resume();
    await done;
  } catch (error) {
    throw await explainRestoreFailure(streamError ?? error, before, image, context);
  }
}

/** Returns the options of UCP's `restore` (docker/docs reference/ucp/3.2/cli/restore.md and older). */
export function restoreArguments(
  facts: Pick<RestoreFacts, 'answers' | 'swarm'>,
  { force, unlockKey }: { force: boolean; unlockKey: string | undefined },
): string[] {
  const address = facts.swarm.state === 'none' ? chosenHostAddress(facts) : undefined;
  const swarmOptions = Object.entries(address === undefined ? {} : RESTORE_OPTIONS).flatMap(
    ([answer, option]) => {
      const value = facts.answers[answer]?.trim() ?? '';
      return value === '' ? [] : [option, value];
    },
  );
  return [
    '--jsonlog',
    ...(address === undefined ? [] : ['--host-address', address]),
    ...swarmOptions,
    ...(forcesMinimums(facts) ? ['--force-minimums'] : []),
    ...parseCertificateNames(facts.answers['san']).flatMap((name) => ['--san', name]),
    ...(unlockKey === undefined ? [] : ['--unlock-key', unlockKey]),
    ...(force ? ['--force'] : []),
  ];
}

/** The state before the restore command was started. */
interface StateBeforeRestore {
  target: NodeEngine;
  installed: UcpInstallation;
  inSwarm: boolean;
  uninstalled: boolean;
}

/** Turns a failure into an error that says what is installed now. */
async function explainRestoreFailure(
  error: unknown,
  before: StateBeforeRestore,
  image: UcpImage,
  { signal }: RunContext,
): Promise<unknown> {
  const cancelled = signal.aborted;
  const reason = messageOf(error);
  const leftovers = await describeLeftovers(before);
  const uninstalled = before.uninstalled ? ' The previous installation has been uninstalled.' : '';
  if (leftovers === '') {
    const isStalled = hasCode(error, 'ucp.silent');
    const isUcpFailure = isStalled || hasCode(error, 'ucp.failed');
    if (cancelled) {
      return coreErrors.cancelled({ message: `Cancelled; nothing was restored.${uninstalled}` });
    }
    if (!isUcpFailure && !before.uninstalled) return error;
    return ucpErrors.restoreRefused({
      message: `${image.reference} did not restore the backup: ${reason} Nothing was restored.${uninstalled}`,
      ...(isStalled && { next: NEXT_AFTER_STALL }),
      cause: error,
    });
  }
  if (cancelled) {
    return coreErrors.cancelled({
      message: `Cancelled while ${image.reference} was restoring. It left behind: ${leftovers}.${uninstalled}`,
      next: 'Restore again: the new plan shows what is installed now, and can uninstall it first.',
    });
  }
  return ucpErrors.restoreFailed({
    message: `${image.reference} failed during the restore: ${reason} It left behind: ${leftovers}.${uninstalled}`,
    cause: error,
  });
}

/** Describes what exists now and did not before. Returns "" if there is nothing new. */
async function describeLeftovers({
  target,
  installed,
  inSwarm,
}: StateBeforeRestore): Promise<string> {
  const signal = AbortSignal.timeout(INSPECT_TIMEOUT_MS);
  try {
    const now = await readInstallation(target.engine, { signal });
    const countNew = (kind: 'containers' | 'volumes') =>
      now[kind].filter((name) => !installed[kind].includes(name)).length;
    const request = { purpose: 'show whether it is in a swarm', signal };
    const { Swarm } = await callEngine(
      target.engine,
      (docker) => docker.info(),
      request,
      infoSchema,
    );
    const joined = !inSwarm && Swarm?.LocalNodeState === 'active';
    const countParts = (count: number, noun: string) =>
      count === 0 ? [] : [`${counted(count, noun)} of UCP`];
    return [
      ...countParts(countNew('containers'), 'container'),
      ...countParts(countNew('volumes'), 'volume'),
      ...(joined ? [`a new swarm on ${target.node}`] : []),
    ].join(', ');
  } catch {
    return `unknown parts on ${target.node}, which could not be checked`;
  }
}
