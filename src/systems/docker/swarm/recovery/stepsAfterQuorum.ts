import type { SwarmNode } from '../../engine/apiSchemas';
import { nodeName, type Situation } from './survey';
import { engineQuestion, engineStateText } from './stepText';
import { commentText, shellWord } from '../../../../text/escape';
import { counted } from '../../../../text/figures';
import type { RecoveryStep } from '../../../../core/ports';

/** The steps that need a quorum. */
export function stepsAfterQuorum(situation: Situation): RecoveryStep[] {
  const steps = [
    removeOldStep,
    restoreStep,
    joinOthersStep,
    healthyStep,
    rotateStep,
    autolockOnStep,
  ];
  const waiting = situation.lead === undefined ? NO_QUORUM : {};
  return steps.map((step) => ({ ...step(situation), ...waiting }));
}

const NO_QUORUM = { state: 'waiting', reason: 'The swarm has no quorum yet.' } as const;

/** Returns the dead managers, or if there are none, the absent ones that may still come back. */
export function removableManagers({ dead, absent }: Situation): SwarmNode[] {
  return dead.length > 0 ? dead : absent;
}

function removeOldStep(situation: Situation): RecoveryStep {
  const { dead, absent } = situation;
  const names = removableManagers(situation);
  const demote = dead.length === 0;
  return {
    id: 'removeOld',
    title: 'Remove the entries of dead managers',
    detail:
      dead.length > 0
        ? 'The swarm was rebuilt without them, so they can’t use these entries any more. Machines that still work have to join again.'
        : 'A lost manager still counts for the majority, until it is demoted and removed.',
    state: dead.length > 0 ? 'next' : absent.length > 0 ? 'optional' : 'done',
    destructive: true,
    consequence: `Their labels go with them, and the tasks they had are started elsewhere.${
      demote && absent.length > 0
        ? ' If one of them works again, it has to leave the swarm and join again.'
        : ''
    }`,
    automatic: true,
    commands:
      names.length === 0
        ? ['docker node rm --force NODE']
        : names.flatMap((n) => [
            ...(demote ? [`docker node demote ${shellWord(n.ID)}`] : []),
            `docker node rm --force ${shellWord(n.ID)}`,
          ]),
    facts: names.map((n) => [nodeName(n), nodeStateText(n)]),
  };
}

function nodeStateText(node: SwarmNode): string {
  const labels = Object.entries(node.Spec.Labels ?? {}).map(([k, v]) => `${k}=${v}`);
  const state = node.Status?.State ?? 'unknown';
  return labels.length === 0 ? state : `${state}; labels ${labels.join(', ')}`;
}

function restoreStep({ services }: Situation): RecoveryStep {
  return {
    id: 'restore',
    title: 'Restore missing objects',
    detail:
      services.length === 0
        ? 'The swarm has no services. Restore a backup: the plan lists each object.'
        : `The swarm knows ${counted(services.length, 'service')}. Whether that is all, the plan of the newest backup tells: it leaves what is there and brings back what is missing, such as node labels and volumes.`,
    state: services.length === 0 ? 'next' : 'optional',
    destructive: false,
    automatic: false,
    handover: 'restore',
    commands: ['docker service ls', 'docker network ls', 'docker volume ls'],
  };
}

function joinOthersStep(situation: Situation): RecoveryStep {
  const { lead, outsiders, managers } = situation;
  const address =
    lead?.nodes?.find((n) => n.ID === lead.nodeId)?.ManagerStatus?.Addr ?? 'MANAGER:2377';
  const questions = engineQuestion('Which engine joins?', outsiders, situation);
  const fewManagersNote =
    managers.all === 2
      ? 'Two managers are no safer than one, because both are needed for a majority. '
      : managers.all === 1
        ? 'If a single manager fails, the swarm stops. '
        : '';
  return {
    id: 'joinOthers',
    title: 'Let the others join as managers',
    detail:
      `${fewManagersNote}An engine that was in the old swarm leaves it and joins the new one, one at a time; labels and ` +
      'availability of its old entry are carried over while that entry is there. Three managers survive the loss of one, five of two. ' +
      'The token is a secret: the first command prints it in your own terminal.',
    state: outsiders.length > 0 ? 'next' : managers.all >= 3 ? 'done' : 'optional',
    ...(lead !== undefined &&
      outsiders.length === 0 &&
      managers.all < 3 && {
        reason: 'No further engine of this entry answers; add machines by hand with the commands.',
      }),
    destructive: true,
    consequence:
      'On the engine that leaves, the containers of the old swarm’s services are stopped; its volumes stay.',
    automatic: lead !== undefined && outsiders.length > 0,
    questions: [
      ...questions,
      {
        field: 'address',
        title: 'Address under which the others reach it (empty: Docker finds it)',
        optional: true,
        value: outsiders.length === 1 ? (outsiders[0]?.address ?? '') : '',
      },
    ],
    commands: [
      `# on ${commentText(lead?.name ?? 'the manager that lives')}`,
      'docker swarm join-token manager',
      '# on the one that joins',
      'docker swarm leave --force',
      `docker swarm join --token TOKEN ${shellWord(address)}`,
    ],
    facts: outsiders.map((e) => [e.name, engineStateText(e, situation)]),
  };
}

function healthyStep({ managers, degradedServices, services }: Situation): RecoveryStep {
  const isHealthy = managers.reachable === managers.all && degradedServices.length === 0;
  return {
    id: 'healthy',
    title: 'Wait until everything is running',
    detail: 'All managers are reachable, and every service runs as many tasks as it should.',
    state: isHealthy ? 'done' : 'next',
    destructive: false,
    automatic: true,
    commands: ['docker node ls', 'docker service ls'],
    facts: [
      ['Managers', `${managers.reachable} of ${managers.all} reachable`],
      ...services
        .filter((s) => !s.job && s.desired !== undefined)
        .map((s): [string, string] => [s.name, `${s.running ?? 0} of ${s.desired ?? 0} tasks`]),
    ],
  };
}

function rotateStep({ autolock }: Situation): RecoveryStep {
  const key = autolock === true ? ['docker swarm unlock-key --rotate'] : [];
  return {
    id: 'rotate',
    title: 'Rotate the join tokens',
    detail: `After an outage, others may know the tokens. Nodes in the swarm are not affected.${
      autolock === true
        ? ' The unlock key is rotated too; show the new one with docker swarm unlock-key, and store it in a safe place.'
        : ''
    }`,
    state: 'optional',
    destructive: autolock === true,
    consequence:
      autolock === true
        ? 'The old tokens and the old unlock key become invalid.'
        : 'The old tokens become invalid.',
    automatic: true,
    commands: [
      'docker swarm join-token --rotate worker',
      'docker swarm join-token --rotate manager',
      ...key,
    ],
  };
}

function autolockOnStep({ autolock }: Situation): RecoveryStep {
  return {
    id: 'autolockOn',
    title: 'Turn autolock on again if it was on',
    detail:
      'Rebuilding turns it off. The command prints a new unlock key in your own terminal: keep it where you find it ' +
      'when no swarm is running.',
    state: autolock === true ? 'done' : 'optional',
    destructive: false,
    automatic: false,
    commands: ['docker swarm update --autolock=true', 'docker swarm unlock-key'],
  };
}
