import type { RunContext, Recovery } from '../../../../core/ports';
import { swarmStateSchema, type SwarmNode } from '../../engine/apiSchemas';
import { callEngine } from '../../engine/callEngine';
import type { DockerEngine } from '../../engine/engine';
import { removableManagers } from './stepsAfterQuorum';
import { forceNewCluster, decryptKeyFile, unlockManager } from './rebuild';
import { RecoveryRun, recoveryErrors } from './run';
import { planRecovery } from './steps';
import {
  isVotingManager,
  type ListedEngines,
  listNodes,
  managerHostOf,
  managerPortOf,
  nodeName,
  readSwarmState,
  recoverySituationOf,
  type SurveyedEngine,
  surveyEngines,
} from './survey';

/**
 * Returns the current state of the recovery from a lost quorum. Queries all configured engines, and changes nothing.
 */
export async function readRecovery(swarm: ListedEngines, context: RunContext): Promise<Recovery> {
  return planRecovery((await surveyEngines(swarm, context)).survey);
}

const ACTIONS: Readonly<Record<string, (run: RecoveryRun) => Promise<void>>> = {
  unlock: unlockManager,
  openKey: decryptKeyFile,
  forceNewCluster,
  removeOld: removeLostManagers,
  joinOthers: joinAsManager,
  healthy: waitUntilHealthy,
  rotate: rotateTokens,
};

/**
 * Runs one step if the current state allows it, and returns the new state of the recovery. A step that is already done
 * changes nothing.
 *
 * @param answers to the step's questions; secrets are not stored
 * @throws `recovery.*`, `docker.*`
 */
export async function runRecoveryStep(
  swarm: ListedEngines,
  id: string,
  answers: Readonly<Record<string, string>>,
  context: RunContext,
): Promise<Recovery> {
  const { survey, engines } = await surveyEngines(swarm, context);
  const recovery = planRecovery(survey);
  const step = recovery.steps.find((s) => s.id === id);
  if (step === undefined) {
    throw recoveryErrors.unknownStep({ message: `There is no recovery step "${id}".` });
  }
  // A rebuild while a quorum exists is a mistake, so it is an error. Repeating any other completed step does nothing.
  if (id === 'forceNewCluster' && survey.lead !== undefined) {
    throw recoveryErrors.quorumExists({
      message: `${survey.lead.name} has a quorum, so the swarm is not rebuilt: ${recovery.summary}`,
    });
  }
  if (step.state === 'done') return recovery;
  if (step.state === 'waiting' || step.state === 'blocked') {
    throw recoveryErrors.notNow({
      message: `"${step.title}" can’t be run now. ${step.reason ?? recovery.summary}`,
    });
  }
  const action = ACTIONS[id];
  if (!step.automatic || action === undefined) {
    throw recoveryErrors.byHand({
      message: `"${step.title}" is taken by hand. ${step.reason ?? ''}`.trim(),
    });
  }
  context.log.info(`Recovery: step ${id}.`);
  await action(new RecoveryRun(recoverySituationOf(survey), engines, answers, context));
  context.log.info(`Recovery: step ${id} taken.`);
  return readRecovery(swarm, context);
}

async function updateNode(
  engine: DockerEngine,
  node: SwarmNode,
  change: Record<string, unknown>,
  signal: AbortSignal,
): Promise<void> {
  await callEngine(
    engine,
    (docker) =>
      docker.getNode(node.ID).update({
        _query: { version: String(node.Version.Index) },
        _body: { ...node.Spec, ...change },
      }),
    { purpose: `update the node ${nodeName(node)}`, signal },
  );
}

/** @param entry for the error: "the entry of node1" */
async function removeNode(run: RecoveryRun, id: string, entry: string): Promise<void> {
  const { signal } = run;
  const lead = run.engine(run.situation.lead);
  const purpose = 'remove the entry of a node';
  const request = { purpose, signal };
  await run.waitUntil(`${entry} is gone`, 30, async () => {
    await callEngine(lead, (docker) => docker.getNode(id).remove({ force: true }), request).catch(
      () => undefined,
    );
    return (await listNodes(lead, signal)).some((n) => n.ID === id) ? undefined : true;
  });
}

/** Removes lost managers. Those that still count for the quorum are demoted first. */
async function removeLostManagers(run: RecoveryRun): Promise<void> {
  const { situation, signal, context } = run;
  const lead = run.engine(situation.lead);
  const nodes = removableManagers(situation);
  for (const [done, { ID }] of nodes.entries()) {
    context.progress({
      phase: 'Removing old managers',
      done,
      total: nodes.length,
      unit: 'records',
    });
    const node = (await listNodes(lead, signal)).find((n) => n.ID === ID);
    if (node === undefined) continue;
    if (isVotingManager(node)) {
      await updateNode(lead, node, { Role: 'worker' }, signal);
      await run.waitUntil(`${nodeName(node)} is no longer a manager`, 60, async () =>
        (await listNodes(lead, signal)).some((n) => n.ID === ID && isVotingManager(n))
          ? undefined
          : true,
      );
    }
    await removeNode(run, ID, `the entry of ${nodeName(node)}`);
  }
}

/**
 * Makes one engine leave its old swarm and join as a manager, with the labels and availability of its old node entry.
 */
async function joinAsManager(run: RecoveryRun): Promise<void> {
  const { situation, signal, context } = run;
  const seen = run.selectedEngine(situation.outsiders);
  const engine = run.engine(seen);
  const lead = run.engine(situation.lead);
  const state = await callEngine(
    lead,
    (docker) => docker.swarmInspect(),
    { purpose: 'give its join token', signal },
    swarmStateSchema,
  );
  const JoinToken = state.JoinTokens?.Manager ?? '';
  const leadNode = situation.lead?.nodes?.find((n) => n.ID === situation.lead?.nodeId);
  const manager = leadNode?.ManagerStatus?.Addr ?? '';
  if (JoinToken === '' || manager === '') {
    throw recoveryErrors.notNow({ message: 'The swarm returned no join token.' });
  }
  const previousEntry = findOldNodeEntry(seen, situation.lead?.nodes ?? []);
  if (seen.state !== 'inactive') {
    context.progress({ phase: `${seen.name} leaves the old swarm` });
    await callEngine(engine, (docker) => docker.swarmLeave({ force: true }), {
      purpose: 'leave the old swarm',
      signal,
      timeout: 60,
    });
  }
  context.progress({ phase: `${seen.name} joins` });
  const address = (run.answers['address'] ?? '').trim() || seen.address || '';
  const before = new Set((await listNodes(lead, signal)).map((n) => n.ID));
  await callEngine(
    engine,
    (docker) =>
      docker.swarmJoin({
        ListenAddr: `0.0.0.0:${managerPortOf(manager)}`,
        AdvertiseAddr: address,
        RemoteAddrs: [manager],
        JoinToken,
      }),
    { purpose: `join the swarm of ${managerHostOf(manager)}`, signal, timeout: 60 },
  );
  const joined = await run.waitUntil(`${seen.name} is a manager`, 90, async () =>
    (await listNodes(lead, signal)).find(
      (n) =>
        !before.has(n.ID) &&
        nodeName(n) === seen.name &&
        n.ManagerStatus?.Reachability === 'reachable',
    ),
  );
  if (previousEntry === undefined) return;
  const { Labels, Availability } = previousEntry.Spec;
  await run.waitUntil(`${seen.name} has its labels`, 20, async () => {
    const now = (await listNodes(lead, signal)).find((n) => n.ID === joined.ID);
    if (now === undefined) return undefined;
    // Fails if the node has changed in the meantime. The next attempt reads it again.
    await updateNode(lead, now, { Labels: Labels ?? {}, Availability }, signal);
    return true;
  });
  await removeNode(run, previousEntry.ID, `the old entry of ${seen.name}`);
}

/** Finds the engine's old node entry by ID, or by name if the engine has lost its ID. */
function findOldNodeEntry(
  seen: SurveyedEngine,
  nodes: readonly SwarmNode[],
): SwarmNode | undefined {
  return (
    nodes.find((n) => n.ID === seen.nodeId) ??
    nodes.find((n) => nodeName(n) === seen.name && !isVotingManager(n))
  );
}

/** Waits until managers are reachable and services run. */
async function waitUntilHealthy(run: RecoveryRun): Promise<void> {
  const { signal, context, situation } = run;
  const lead = run.engine(situation.lead);
  const seen = situation.lead;
  if (seen === undefined) return;
  await run.waitUntil(
    'all managers are reachable and all services run',
    300,
    async () => {
      const nodes = await listNodes(lead, signal);
      const now = recoverySituationOf({
        engines: [seen],
        lead: { ...seen, nodes },
        ...(await readSwarmState(lead, signal)),
      });
      const running = now.services.filter((s) => !s.job);
      const tasks = (key: 'running' | 'desired') =>
        running.reduce((sum, s) => sum + Math.min(s[key] ?? 0, s.desired ?? 0), 0);
      const { reachable, all } = now.managers;
      context.progress({
        phase: `${reachable} of ${all} managers reachable; tasks running`,
        done: tasks('running'),
        total: tasks('desired'),
        unit: 'records',
      });
      return reachable === all && now.degradedServices.length === 0 ? true : undefined;
    },
    1000,
  );
}

/** Rotates the join tokens, and the unlock key if autolock is on. */
async function rotateTokens(run: RecoveryRun): Promise<void> {
  const { signal, situation } = run;
  const lead = run.engine(situation.lead);
  run.context.progress({ phase: 'Rotating the join tokens' });
  const state = await callEngine(
    lead,
    (docker) => docker.swarmInspect(),
    { purpose: 'describe its swarm', signal },
    swarmStateSchema,
  );
  await callEngine(
    lead,
    (docker) =>
      docker.swarmUpdate({
        _query: {
          version: String(state.Version.Index),
          rotateWorkerToken: true,
          rotateManagerToken: true,
          rotateManagerUnlockKey: situation.autolock === true,
        },
        _body: state.Spec,
      }),
    { purpose: 'rotate its join tokens', signal },
  );
}
