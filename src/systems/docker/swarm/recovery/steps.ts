import {
  managerPortOf,
  recoverySituationOf,
  type Situation,
  type Survey,
  type SurveyedEngine,
} from './survey';
import { stepsAfterQuorum } from './stepsAfterQuorum';
import { engineFacts, engineQuestion, situationSummary, unlockKeyQuestion } from './stepText';
import { commentText, shellWord } from '../../../../text/escape';
import { counted } from '../../../../text/figures';
import type { Recovery, RecoveryStep } from '../../../../core/ports';

/** Derives the recovery steps from the survey alone, so that a recovery can be interrupted and continued. */
export function planRecovery(survey: Survey): Recovery {
  const situation = recoverySituationOf(survey);
  const steps = [
    checkManagersStep(situation),
    ...(noManagerLeft(situation) ? [coldStartStep(situation)] : []),
    copyRaftStep(situation),
    unlockStep(situation),
    decryptKeyStep(situation),
    forceNewClusterStep(situation),
    ...stepsAfterQuorum(situation),
  ];
  const healthy =
    situation.lead !== undefined && !steps.some((s) => s.state === 'next' && s.id !== 'restore');
  return {
    summary: situationSummary(situation),
    state: situation.lead === undefined ? 'lost' : healthy ? 'healthy' : 'degraded',
    steps,
  };
}

function noManagerLeft({ lead, leaderless, locked, engines }: Situation): boolean {
  const anyResponds = engines.some((e) => e.state !== 'silent');
  return lead === undefined && leaderless.length === 0 && locked.length === 0 && anyResponds;
}

function checkManagersStep(situation: Situation): RecoveryStep {
  const anyResponds = situation.engines.some((e) => e.state !== 'silent');
  return {
    id: 'look',
    title: 'Check the managers',
    detail:
      'The state of all configured engines is read. List the engines of all managers under `engines`, ' +
      'because the managers that are not listed may still have a quorum.',
    state: anyResponds ? 'done' : 'next',
    ...(!anyResponds && {
      reason:
        'No engine responds. Start at least one manager (systemctl start docker) or fix the connection, then refresh.',
    }),
    destructive: false,
    automatic: false,
    commands: ['docker info', 'docker node ls'],
    facts: engineFacts(situation),
  };
}

function coldStartStep({ engines }: Situation): RecoveryStep {
  const idle = engines.filter((e) => e.state === 'inactive').map((e) => e.name);
  const root = shellWord(
    engines.find((e) => e.rootDir !== undefined)?.rootDir ?? '/var/lib/docker',
  );
  return {
    id: 'cold',
    title: 'Start one manager again',
    detail:
      (idle.length > 0 ? `In no swarm: ${idle.join(', ')}. ` : '') +
      '1. If one of them was a manager until force-new-cluster was tried with autolock on: do not init and do not join, ' +
      'its data is whole. Restart the engine; it comes back locked. ' +
      '2. If a copy of a manager’s Raft state exists: put it back while the engine is stopped, on a machine with the ' +
      'same address and the same Docker version as the manager had, then refresh. ' +
      '3. If only a backup of definitions exists: begin a new swarm and restore the backup into it.',
    state: 'next',
    destructive: false,
    automatic: false,
    handover: 'restore',
    commands: [
      '# 1. after force-new-cluster with autolock on',
      'systemctl restart docker',
      '# 2. from a copy of the Raft state; raft/tar.* of a backup, joined and unpacked with gzip, is such a tar',
      'systemctl stop docker docker.socket',
      `mv ${root}/swarm ${root}/swarm.old`,
      `tar -x -C ${root} -f swarm-MANAGER.tar`,
      'systemctl start docker',
      '# 3. a new swarm, for a backup of definitions and volumes',
      'docker swarm init --advertise-addr ADDRESS',
    ],
  };
}

function copyRaftStep({ lead, leaderless, locked, engines }: Situation): RecoveryStep {
  const manager = leaderless[0] ?? locked[0] ?? lead;
  const root = shellWord(manager?.rootDir ?? '/var/lib/docker');
  const needed = lead === undefined && manager !== undefined;
  return {
    id: 'copyRaft',
    title: 'Copy the Raft state first',
    detail:
      'All that the swarm knows lies in this folder of a manager. With a copy, whatever goes wrong from here on can be ' +
      'taken back. The safe way is with the engine stopped, by hand; a backup with the part "Raft state" copies it ' +
      'while the engine runs.',
    state: needed || lead !== undefined ? 'optional' : 'waiting',
    ...(engines.every((e) => e.state === 'silent') && { reason: 'No engine answers.' }),
    destructive: false,
    consequence: 'Containers on that machine stop while the engine is stopped.',
    automatic: false,
    handover: 'backup',
    commands: [
      ...(manager === undefined ? [] : [`# on ${commentText(manager.name)}`]),
      'systemctl stop docker docker.socket',
      `tar -c -C ${root} -f ${shellWord(`swarm-${manager?.name ?? 'MANAGER'}.tar`)} swarm`,
      'systemctl start docker',
    ],
  };
}

function unlockStep(situation: Situation): RecoveryStep {
  const { locked } = situation;
  const questions = engineQuestion('Unlock which manager?', locked, situation);
  return {
    id: 'unlock',
    title: 'Unlock the managers',
    detail:
      'A manager with autolock waits for its unlock key after each restart. If more than half of the managers are ' +
      'only locked, unlocking them brings the swarm back as it was, and nothing has to be rebuilt. Where the others ' +
      'are lost for good, this does not help: decrypt the key instead and restart the engine. The answer is ' +
      'needed for this step only; it is not kept.',
    state: locked.length > 0 ? 'next' : 'done',
    destructive: false,
    automatic: true,
    questions: [...questions, unlockKeyQuestion],
    commands: ['docker swarm unlock'],
    facts: locked.map((e) => [e.name, 'locked']),
  };
}

/** Returns the managers whose key may have to be decrypted before a rebuild. */
export function decryptableManagers({
  leaderless,
  locked,
}: Pick<Situation, 'leaderless' | 'locked'>): SurveyedEngine[] {
  return [...leaderless, ...locked];
}

function decryptKeyStep(situation: Situation): RecoveryStep {
  const { lead } = situation;
  const managers = decryptableManagers(situation);
  const root = shellWord(managers[0]?.rootDir ?? '/var/lib/docker');
  const questions = engineQuestion('On which manager?', managers, situation);
  return {
    id: 'openKey',
    title: 'Decrypt the manager’s key (only with autolock)',
    detail:
      'With autolock on, force-new-cluster fails and throws the manager out of the swarm (moby#36852), and without a ' +
      'quorum autolock can’t be turned off. What can be done: the manager’s key file is opened with the unlock key, as ' +
      'it would be without autolock. Use this step only if the other managers are permanently lost. A manager that is ' +
      'locked, or was unlocked and found no leader, has to be restarted afterwards (systemctl restart docker). ' +
      'Without autolock there is nothing to do here; the next step looks for itself before it changes anything.',
    state: lead !== undefined ? 'done' : managers.length > 0 ? 'optional' : 'waiting',
    destructive: true,
    consequence:
      'From then on the key of this manager and its Raft log lie unprotected on its disk, as they do in a swarm ' +
      'without autolock. The previous file is kept as swarm-node.key.locked.',
    automatic: true,
    questions: [...questions, unlockKeyQuestion],
    commands: [
      '# "BEGIN ENCRYPTED PRIVATE KEY": autolock is on',
      `head -1 ${root}/swarm/certificates/swarm-node.key`,
      '# how to open it by hand: docs/swarm-recovery.md',
    ],
  };
}

function forceNewClusterStep(situation: Situation): RecoveryStep {
  const { lead, leaderless, locked, managers } = situation;
  const [first] = leaderless;
  const others = [
    ...new Set(leaderless.flatMap((e) => e.remoteManagers.map((m) => m.address))),
  ].filter((address) => leaderless.length > 1 || address !== managerAddress(first));
  const address = first?.address ?? 'ADDRESS';
  const questions = engineQuestion('Rebuild on which manager?', leaderless, situation);
  return {
    id: 'forceNewCluster',
    title: 'Rebuild the swarm on one manager',
    detail:
      'One manager becomes a new single-manager swarm with all its services, networks, configs and secrets. Tasks usually ' +
      'keep running, but some may be restarted. Be sure that the other managers are really gone: one that lives on elsewhere with ' +
      'a majority would make two swarms out of one.',
    state:
      lead !== undefined
        ? 'done'
        : locked.length > 0 || leaderless.length === 0
          ? 'waiting'
          : 'next',
    ...(lead !== undefined
      ? { reason: `A quorum exists: ${managers.reachable} of ${counted(managers.all, 'manager')}.` }
      : locked.length > 0
        ? { reason: 'Unlock the managers first: together they may have a quorum.' }
        : leaderless.length === 0
          ? { reason: 'No manager is there to rebuild on. A worker can’t be used.' }
          : {}),
    destructive: true,
    consequence:
      'All other managers are forgotten and must leave the old swarm and join the new one. Data that they had and this ' +
      'one did not is lost.' +
      (others.length > 0 ? ` Forgotten: ${others.join(', ')}.` : ''),
    automatic: true,
    ...(questions.length > 0 && { questions }),
    commands: [
      ...(first === undefined ? [] : [`# on ${commentText(first.name)}`]),
      `docker swarm init --force-new-cluster --advertise-addr ${shellWord(address)}`,
      'docker node ls',
    ],
  };
}

function managerAddress(engine: SurveyedEngine | undefined): string | undefined {
  return engine?.remoteManagers.find((m) => m.id === engine.nodeId)?.address;
}

/** Returns the listen address of a manager, in the form for `swarm init`. */
export function listenAddress(engine: SurveyedEngine): string {
  return `0.0.0.0:${managerPortOf(managerAddress(engine))}`;
}
