import type { Readable } from 'node:stream';
import { defined } from '../../core/defined';
import { coreErrors, hasCode, messageOf } from '../../core/errors';
import type { RunContext, WholePlan, WholeRequest } from '../../core/ports';
import { counted } from '../../text/figures';
import type { NodeEngine } from '../shared/docker/cluster/engines';
import { ownAddresses } from '../shared/docker/cluster/nodes';
import { infoSchema } from '../shared/docker/cluster/wire';
import type { UcpConnections } from './connections';
import { ucpErrors } from './errors';
import { reachManagers, readMembership, type ReachedManagers } from './healthyManagers';
import { joinInstalled, lookInstalled, type Installed } from './installed';
import { productImages, repositoryFor, type ProductImage } from './productImages';
import { runProduct } from './productRun';
import {
  forcesMinimums,
  hostAddress,
  namesOf,
  RESTORE_OPTIONS,
  unlockKeyOf,
  type RestoreFacts,
} from './restoreFacts';
import { decideImage } from './restoreImage';
import { noSafetyBackup, planLines } from './restoreLines';
import {
  isUninstallChosen,
  keepsNetworkPlugin,
  uninstallProduct,
  uninstallVersion,
} from './uninstall';
import { versionOf } from './versions';

/**
 * Plans a restore: checks the versions, the installation, the swarm, certificate names and keys. Changes nothing.
 *
 * @throws `docker.*` if the main engine does not respond; `swarm.wrongNode`, `swarm.otherCluster`
 */
export async function planUcpRestore(
  ucp: UcpConnections,
  request: WholeRequest,
  context: RunContext,
): Promise<WholePlan> {
  const { facts } = await readRestoreFacts(ucp, request, context);
  const why = noSafetyBackup(facts);
  return {
    items: planLines(facts),
    ...defined({ noSafetyBackup: why }),
    ...(isUninstallChosen(facts) && { removesFirst: true }),
  };
}

/** Reads everything that a restore depends on, and chooses the engine that it runs on. */
async function readRestoreFacts(
  ucp: UcpConnections,
  { content, manifest, choices, payloads }: WholeRequest,
  context: RunContext,
): Promise<ReachedManagers & { facts: RestoreFacts }> {
  const { connection } = ucp;
  const managers = await reachManagers(ucp, context);
  const { target, reached, members } = managers;
  const { engine } = target;
  const repositoryOf = (version: string) => repositoryFor(version, connection.image);
  const [images, installed, swarm, addresses] = await Promise.all([
    productImages(engine, repositoryOf, context),
    Promise.all(members.map((one) => lookInstalled(one.engine, context))),
    readMembership(target, context),
    ownAddresses({ ...reached, main: target }, context),
  ]);
  const source = manifest?.source ?? {};
  const before = source['node'] === target.node ? source['address'] : undefined;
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
    installed: joinInstalled(installed),
    swarm,
    addresses: before === undefined ? addresses : [...new Set([...addresses, before])],
    uninstallLimit: connection.timeouts.uninstall,
    answers: choices.answers ?? {},
    accepted: new Set(choices.accept),
    unlockKey: unlockKeyOf(payloads),
  };
  return { ...managers, facts };
}

const NEXT_AFTER_SILENCE =
  'Check the log of the engine, or raise `timeouts.silence`, then restore again.';

/** The timeout for inspecting what a failed restore left behind. */
const LOOK = 60_000;

/**
 * Restores UCP or MKE: uninstalls the current installation if the user chose that, then streams the archive into UCP's
 * `restore`. It is never retried.
 *
 * @throws `ucp.restoreRefused`: nothing was restored; `ucp.restoreFailed`: it failed halfway, and the message says what
 *   is installed; the stream's error; `ucp.uninstallTimeout`, `ucp.uninstallFailed`; `ucp.busy`, `docker.*`
 */
export async function sendRestore(
  ucp: UcpConnections,
  request: WholeRequest & { stream: Readable; size: number | undefined },
  context: RunContext,
): Promise<void> {
  const { stream } = request;
  let source: Error | undefined;
  stream.once('error', (error) => (source = error));
  const { facts, target, members } = await readRestoreFacts(ucp, request, context);
  const { image, force } = decideImage(facts);
  const blocker = planLines(facts).find(({ severity }) => severity === 'blocker');
  if (image === undefined || blocker !== undefined) {
    throw ucpErrors.restoreRefused({
      message: `The restore can't start: ${blocker?.title ?? 'no image can restore this backup'}.`,
    });
  }
  const first = uninstallVersion(facts);
  const uninstalls = isUninstallChosen(facts);
  if (uninstalls && first !== undefined && facts.swarm.state === 'manager') {
    const { id } = facts.swarm;
    const uninstallation = {
      ...{ target, members, version: first, instance: id },
      keepsNetworkPlugin: keepsNetworkPlugin(facts),
    };
    await uninstallProduct(ucp, uninstallation, context);
  }
  const before: Before = {
    target,
    installed: uninstalls ? await lookInstalled(target.engine, context) : facts.installed,
    inSwarm: facts.swarm.state === 'manager',
    uninstalled: uninstalls,
  };
  const unlockKey = facts.swarm.state === 'manager' && facts.swarm.autolock;
  const key = unlockKey ? unlockKeyOf(request.payloads) : undefined;
  context.log.info(`Restoring with ${image.reference} on ${target.node}.`);
  try {
    const { stdout, done } = await runProduct(
      ucp,
      target,
      {
        version: versionOf(image.version, ucp.connection.image),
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
    throw await explained(source ?? error, before, image, context);
  }
}

/** Returns the options of UCP's `restore` (docker/docs reference/ucp/3.2/cli/restore.md and older). */
export function restoreArguments(
  facts: Pick<RestoreFacts, 'answers' | 'swarm'>,
  { force, unlockKey }: { force: boolean; unlockKey: string | undefined },
): string[] {
  const address = facts.swarm.state === 'none' ? hostAddress(facts) : undefined;
  const more = Object.entries(address === undefined ? {} : RESTORE_OPTIONS).flatMap(
    ([answer, option]) => {
      const value = facts.answers[answer]?.trim() ?? '';
      return value === '' ? [] : [option, value];
    },
  );
  return [
    '--jsonlog',
    ...(address === undefined ? [] : ['--host-address', address]),
    ...more,
    ...(forcesMinimums(facts) ? ['--force-minimums'] : []),
    ...namesOf(facts.answers['san']).flatMap((name) => ['--san', name]),
    ...(unlockKey === undefined ? [] : ['--unlock-key', unlockKey]),
    ...(force ? ['--force'] : []),
  ];
}

/** The state before the restore command was started. */
interface Before {
  target: NodeEngine;
  installed: Installed;
  inSwarm: boolean;
  uninstalled: boolean;
}

/** Turns a failure into an error that says what is installed now. */
async function explained(
  error: unknown,
  before: Before,
  image: ProductImage,
  { signal }: RunContext,
): Promise<unknown> {
  const cancelled = signal.aborted;
  const why = messageOf(error);
  const left = await whatIsLeft(before);
  const uninstalled = before.uninstalled ? ' The previous installation has been uninstalled.' : '';
  if (left === '') {
    const isSilent = hasCode(error, 'ucp.silent');
    const isProduct = isSilent || hasCode(error, 'ucp.failed');
    if (cancelled) {
      return coreErrors.cancelled({ message: `Cancelled; nothing was restored.${uninstalled}` });
    }
    if (!isProduct && !before.uninstalled) return error;
    return ucpErrors.restoreRefused({
      message: `${image.reference} did not restore the backup: ${why} Nothing was restored.${uninstalled}`,
      ...(isSilent && { next: NEXT_AFTER_SILENCE }),
      cause: error,
    });
  }
  if (cancelled) {
    return coreErrors.cancelled({
      message: `Cancelled while ${image.reference} was restoring. It left behind: ${left}.${uninstalled}`,
      next: 'Restore again: the new plan shows what is installed now, and can uninstall it first.',
    });
  }
  return ucpErrors.restoreFailed({
    message: `${image.reference} failed during the restore: ${why} It left behind: ${left}.${uninstalled}`,
    cause: error,
  });
}

/** Describes what exists now and did not before. Returns "" if there is nothing new. */
async function whatIsLeft({ target, installed, inSwarm }: Before): Promise<string> {
  const signal = AbortSignal.timeout(LOOK);
  try {
    const now = await lookInstalled(target.engine, { signal });
    const fresh = (kind: 'containers' | 'volumes') =>
      now[kind].filter((name) => !installed[kind].includes(name)).length;
    const ask = { purpose: 'show whether it is in a swarm', signal };
    const { Swarm } = await target.engine.json('/info', ask, infoSchema);
    const joined = !inSwarm && Swarm?.LocalNodeState === 'active';
    const left = (count: number, noun: string) =>
      count === 0 ? [] : [`${counted(count, noun)} of UCP`];
    return [
      ...left(fresh('containers'), 'container'),
      ...left(fresh('volumes'), 'volume'),
      ...(joined ? [`a new swarm on ${target.node}`] : []),
    ].join(', ');
  } catch {
    return `unknown parts on ${target.node}, which could not be checked`;
  }
}
