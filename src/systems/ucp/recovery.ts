import type { RunContext } from '../../core/ports';
import type { Recovery } from '../../core/recovery';
import { readRecovery, takeRecoveryStep } from '../shared/docker/recovery/recovery';
import { recoveryErrors } from '../shared/docker/recovery/run';
import { listNodes } from '../shared/docker/recovery/survey';
import { untilHealthy } from './checkRestored';
import type { UcpConnections } from './connections';
import { managersHealth, reachManagers, type ReachedManagers } from './healthyManagers';
import { joinInstalled, lookInstalled } from './installed';
import { productImages, repositoryFor, versionParts } from './productImages';
import { joinSteps } from './recoverySteps';
import type { ProductSeen } from './recoverySteps';
import { uninstallProduct } from './uninstall';

/** Inspects UCP on every reachable engine. Changes nothing. */
async function seeProduct(
  ucp: UcpConnections,
  context: RunContext,
): Promise<ReachedManagers & { seen: ProductSeen }> {
  const { image } = ucp.connection;
  context.progress({ phase: 'Checking UCP' });
  const managers = await reachManagers(ucp, context);
  const { target, members } = managers;
  const { engine } = target;
  const images = await productImages(engine, (version) => repositoryFor(version, image), context);
  // Machines outside the swarm do not matter for uninstalling.
  const installed = await Promise.all(members.map((one) => lookInstalled(one.engine, context)));
  const health = await managersHealth(ucp, managers, context);
  const nodes = await listNodes(engine, context.signal);
  const seen = {
    node: target.node,
    instance: target.clusterId ?? '',
    installed: joinInstalled(installed),
    images,
    health,
    nodes: nodes.map((node) => ({
      name: node.Description?.Hostname ?? node.ID,
      role: node.Spec.Role ?? 'node',
      state: node.Status?.State ?? 'unknown',
    })),
  };
  return { ...managers, seen };
}

const OWN = 'ucp';

/**
 * Reads the state of the recovery from a lost quorum: the swarm's steps, with UCP's steps inserted. Queries every
 * configured engine, and changes nothing.
 */
export async function readUcpRecovery(ucp: UcpConnections, context: RunContext): Promise<Recovery> {
  const swarm = await readRecovery(ucp.engines, context);
  if (swarm.state === 'lost') return joinSteps(swarm, undefined);
  const { seen } = await seeProduct(ucp, context);
  return joinSteps(swarm, seen);
}

/**
 * Runs one step if the current state allows it, and returns the new state of the recovery.
 *
 * @throws `recovery.*`, `ucp.*`, `docker.*`
 */
export async function takeUcpRecoveryStep(
  ucp: UcpConnections,
  id: string,
  answers: Readonly<Record<string, string>>,
  context: RunContext,
): Promise<Recovery> {
  if (!id.startsWith(OWN)) {
    await takeRecoveryStep(ucp.engines, id, answers, context);
    return readUcpRecovery(ucp, context);
  }
  const walk = await readUcpRecovery(ucp, context);
  const step = walk.steps.find((one) => one.id === id);
  if (step === undefined) {
    throw recoveryErrors.unknownStep({ message: `There is no recovery step "${id}".` });
  }
  if (step.state === 'done') return walk;
  if (step.state === 'waiting' || step.state === 'blocked') {
    throw recoveryErrors.notNow({
      message: `"${step.title}" can’t run now. ${step.reason ?? walk.summary}`,
    });
  }
  context.log.info(`Recovery: step ${id}.`);
  if (id === 'ucpUninstall') await uninstall(ucp, answers, context);
  else if (id === 'ucpHealthy') await untilHealthy(ucp, context);
  else {
    throw recoveryErrors.byHand({
      message: `"${step.title}" has its own command, or is done by hand.`,
    });
  }
  context.log.info(`Recovery: step ${id} done.`);
  return readUcpRecovery(ucp, context);
}

async function uninstall(
  ucp: UcpConnections,
  answers: Readonly<Record<string, string>>,
  context: RunContext,
): Promise<void> {
  const { seen, target, members } = await seeProduct(ucp, context);
  const version = seen.installed.version ?? answers['version']?.trim() ?? '';
  if (versionParts(version) === undefined) {
    throw recoveryErrors.badAnswer({
      message: 'Enter the version that was installed, e.g. 3.2.6.',
    });
  }
  const { instance } = seen;
  await uninstallProduct(ucp, { target, members, version, instance }, context);
}
