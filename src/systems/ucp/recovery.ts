import type { RunContext, Recovery } from '../../core/ports';
import { readRecovery, runRecoveryStep } from '../docker/swarm/recovery/recovery';
import { recoveryErrors } from '../docker/swarm/recovery/run';
import { listNodes } from '../docker/swarm/recovery/survey';
import { waitUntilHealthy } from './restore/checkRestored';
import type { UcpConnections } from './api/connections';
import { checkManagersHealth, reachManagers, type ReachedManagers } from './health/managerHealth';
import { mergeInstallations, readInstallation } from './installed';
import { listUcpImages, repositoryFor, parseVersion } from './images';
import { addUcpSteps, type UcpState } from './recoverySteps';
import { uninstallUcp } from './restore/uninstall';

/** Inspects UCP on every reachable engine. Changes nothing. */
async function inspectUcp(
  ucp: UcpConnections,
  context: RunContext,
): Promise<ReachedManagers & { seen: UcpState }> {
  const { image } = ucp.connection;
  context.progress({ phase: 'Checking UCP' });
  const managers = await reachManagers(ucp, context);
  const { target, members } = managers;
  const { engine } = target;
  const images = await listUcpImages(engine, (version) => repositoryFor(version, image), context);
  // Machines outside the swarm do not matter for uninstalling.
  const installed = await Promise.all(members.map((one) => readInstallation(one.engine, context)));
  const health = await checkManagersHealth(ucp, managers, context);
  const nodes = await listNodes(engine, context.signal);
  const seen = {
    node: target.node,
    instance: target.clusterId ?? '',
    installed: mergeInstallations(installed),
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

const UCP_STEP_PREFIX = 'ucp';

/**
 * Reads the state of the recovery from a lost quorum: the swarm's steps, with UCP's steps inserted. Queries every
 * configured engine, and changes nothing.
 */
export async function readUcpRecovery(ucp: UcpConnections, context: RunContext): Promise<Recovery> {
  const swarm = await readRecovery(ucp.engines, context);
  if (swarm.state === 'lost') return addUcpSteps(swarm, undefined);
  const { seen } = await inspectUcp(ucp, context);
  return addUcpSteps(swarm, seen);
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
  if (!id.startsWith(UCP_STEP_PREFIX)) {
    await runRecoveryStep(ucp.engines, id, answers, context);
    return readUcpRecovery(ucp, context);
  }
  const recovery = await readUcpRecovery(ucp, context);
  const step = recovery.steps.find((one) => one.id === id);
  if (step === undefined) {
    throw recoveryErrors.unknownStep({ message: `There is no recovery step "${id}".` });
  }
  if (step.state === 'done') return recovery;
  if (step.state === 'waiting' || step.state === 'blocked') {
    throw recoveryErrors.notNow({
      message: `"${step.title}" can’t run now. ${step.reason ?? recovery.summary}`,
    });
  }
  context.log.info(`Recovery: step ${id}.`);
  if (id === 'ucpUninstall') await runUninstallStep(ucp, answers, context);
  else if (id === 'ucpHealthy') await waitUntilHealthy(ucp, context);
  else {
    throw recoveryErrors.byHand({
      message: `"${step.title}" has its own command, or is done by hand.`,
    });
  }
  context.log.info(`Recovery: step ${id} done.`);
  return readUcpRecovery(ucp, context);
}

async function runUninstallStep(
  ucp: UcpConnections,
  answers: Readonly<Record<string, string>>,
  context: RunContext,
): Promise<void> {
  const { seen, target, members } = await inspectUcp(ucp, context);
  const version = seen.installed.version ?? answers['version']?.trim() ?? '';
  if (parseVersion(version) === undefined) {
    throw recoveryErrors.badAnswer({
      message: 'Enter the version that was installed, e.g. 3.2.6.',
    });
  }
  const { instance } = seen;
  await uninstallUcp(ucp, { target, members, version, instance }, context);
}
