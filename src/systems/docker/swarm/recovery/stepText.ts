import { counted } from '../../../../text/figures';
import { nodeName, type SurveyedEngine, type Situation } from './survey';
import type { RecoveryQuestion } from '../../../../core/ports';

/** Describes the state of an engine in a few words. */
export function engineStateText(engine: SurveyedEngine, situation: Situation): string {
  const version = engine.version === undefined ? '' : `, Docker ${engine.version}`;
  const address = engine.address === undefined ? '' : `, ${engine.address}`;
  const stateText = () => {
    if (engine.state === 'silent') return `does not answer: ${engine.reason ?? 'no reason given'}`;
    if (engine.state === 'locked') return 'locked: waits for the unlock key';
    if (engine.state === 'inactive') return 'in no swarm';
    if (engine === situation.lead) return 'manager, has a quorum';
    if (situation.outsiders.includes(engine)) return 'still in the old swarm';
    if (engine.manager) return situation.lead === undefined ? 'manager, no leader' : 'manager';
    return engine.state === 'active' ? 'worker' : `${engine.state}: ${engine.error ?? ''}`;
  };
  return `${stateText()}${address}${version}`;
}

/** Returns one row for each engine, then one for each manager that only other nodes report. */
export function engineFacts(situation: Situation): [string, string][] {
  const { engines, lead } = situation;
  const facts: [string, string][] = engines.map((e) => [e.name, engineStateText(e, situation)]);
  const known = new Set(engines.map((e) => e.nodeId));
  if (lead !== undefined) {
    for (const node of lead.nodes ?? []) {
      if (node.Spec.Role !== 'manager' || known.has(node.ID)) continue;
      const state = node.ManagerStatus?.Reachability ?? 'no longer a member';
      facts.push([nodeName(node), `manager, ${state}, not listed under engines`]);
    }
    return facts;
  }
  const reportedManagers = new Map(
    engines.flatMap((e) => e.remoteManagers).map((m) => [m.id, m.address] as const),
  );
  for (const [id, address] of reportedManagers) {
    if (known.has(id)) continue;
    facts.push([address, 'manager, reported by another node, not matched to a configured engine']);
  }
  return facts;
}

/** Summarizes the situation in one sentence. */
export function situationSummary(situation: Situation): string {
  const { engines, lead, leaderless, locked, managers, dead, outsiders, degradedServices } =
    situation;
  if (lead === undefined) {
    if (engines.every((e) => e.state === 'silent')) return 'No engine of this cluster answers.';
    if (locked.length > 0) {
      return `${counted(locked.length, 'manager')} locked after a restart; unlocking them may restore the swarm.`;
    }
    if (leaderless.length > 0) {
      return 'The managers that are left have no quorum: services keep running, but nothing can be changed or repaired.';
    }
    return 'No manager of this swarm is left among the engines of this entry.';
  }
  const problems = [
    managers.reachable < managers.all
      ? `${managers.all - managers.reachable} of ${counted(managers.all, 'manager')} can't be reached`
      : undefined,
    dead.length > 0 ? `${counted(dead.length, 'dead manager')} still listed` : undefined,
    outsiders.length > 0 ? `${counted(outsiders.length, 'engine')} not in the swarm` : undefined,
    locked.length > 0 ? `${counted(locked.length, 'manager')} locked` : undefined,
    degradedServices.length > 0
      ? `not at full strength: ${degradedServices.join(', ')}`
      : undefined,
  ].filter((problem) => problem !== undefined);
  const quorumText = `The swarm has a quorum: ${managers.reachable} of ${counted(managers.all, 'manager')} reachable`;
  return problems.length === 0
    ? `${quorumText}, all services run.`
    : `${quorumText}; ${problems.join('; ')}.`;
}

/** Returns a question to select an engine, or none if there is only one. */
export function engineQuestion(
  title: string,
  engines: readonly SurveyedEngine[],
  situation: Situation,
): RecoveryQuestion[] {
  const [first] = engines;
  if (first === undefined || engines.length === 1) return [];
  const options = engines.map((e) => ({
    value: e.where,
    label: e.name,
    detail: engineStateText(e, situation),
  }));
  return [{ field: 'engine', title, value: first.where, options }];
}

export const unlockKeyQuestion: RecoveryQuestion = {
  field: 'unlockKey',
  title: 'Unlock key (SWMKEY-1-…)',
  secret: true,
};
