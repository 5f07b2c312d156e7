import { defined } from '../../../core/util/defined';
import type { PlanLine, ListedQuestion } from '../../../core/model/plan';
import { blocker, warning, info } from '../../../core/model/planLines';
import { isAtLeast } from '../../../core/util/versions';
import { chosenHostAddress, isHostAddress, type RestoreFacts } from './restoreFacts';
import { chooseRestoreImage } from './chooseImage';
import type { SwarmManager, Membership } from '../health/managerHealth';

/** Returns the plan lines about the target: a manager, or an engine that becomes one. */
export function membershipLines(facts: RestoreFacts): PlanLine[] {
  const { node, swarm } = facts;
  if (swarm.state === 'manager') return managerLines(node, swarm.managers);
  return [swarm.state === 'none' ? newSwarmLine(facts) : notManagerBlocker(node, swarm)];
}

function notManagerBlocker(
  node: string,
  swarm: Exclude<Membership, { state: 'manager' | 'none' }>,
) {
  switch (swarm.state) {
    case 'locked':
      return blocker(
        'ucp.locked',
        `The engine of ${node} is locked`,
        'Unlock it first: docker swarm unlock',
      );
    case 'worker':
      return blocker(
        'ucp.worker',
        `${node} is a worker of a swarm`,
        'A restore runs on a manager, or on an engine that is not in a swarm. Configure the engine of a manager.',
      );
    case 'noQuorum':
      return blocker(
        'ucp.noQuorum',
        `The swarm of ${node} has no quorum`,
        'First recover the quorum with "Recover Quorum or Unseal…", or with `repair` on the command line.',
      );
    case 'pending':
      return blocker(
        'ucp.swarmPending',
        `The engine of ${node} is in an unclear swarm state`,
        `${swarm.error ?? 'It is joining a swarm, or failed to join.'} Wait, or leave: docker swarm leave --force`,
      );
  }
}

/** Options of UCP's `restore` in 3.2 and later (docker/docs reference/ucp/3.2/cli/restore.md). */
const SWARM_OPTIONS: readonly ListedQuestion[] = [
  {
    answer: 'dataPathAddress',
    title: 'Address for container traffic, if different',
  },
  { answer: 'swarmPort', title: 'Port of the swarm, if it is not 2377' },
];

function supportsSwarmOptions(facts: RestoreFacts): boolean {
  const version = chooseRestoreImage(facts).image?.version;
  return version !== undefined && isAtLeast(version, '3.2');
}

function newSwarmLine(facts: RestoreFacts): PlanLine {
  const { node, addresses } = facts;
  const answer = chosenHostAddress(facts);
  const proposed = answer ?? addresses[0];
  const questions: ListedQuestion[] = [
    {
      answer: 'hostAddress',
      title: `Address at which other nodes can reach ${node}`,
      ...defined({ value: proposed }),
      action: 'Create a swarm here',
    },
    ...(supportsSwarmOptions(facts) ? SWARM_OPTIONS : []),
  ];
  const { dataPathAddress: data = '', swarmPort: port = '' } = facts.answers;
  const problem =
    data !== '' && !isHostAddress(data)
      ? `"${data}" is neither an address nor the name of an interface.`
      : port !== '' && !/^\d{1,5}$/.test(port)
        ? `"${port}" is not a port.`
        : undefined;
  if (problem !== undefined) {
    return blocker('ucp.badAnswer', problem, undefined, { questions });
  }
  if (answer === undefined || !isHostAddress(answer)) {
    return blocker(
      'ucp.noSwarm',
      `${node} is not in a swarm`,
      answer === undefined
        ? 'The restore creates a new swarm on it (docker swarm init). Enter the address at which other nodes can reach it.'
        : `"${answer}" is neither an address nor the name of an interface.`,
      { questions },
    );
  }
  return warning(
    'ucp.newSwarm',
    `A new swarm is created on ${node}, with the address ${answer}`,
    'UCP does this before the restore (docker swarm init).',
    { questions },
  );
}

function managerLines(node: string, all: readonly SwarmManager[]): PlanLine[] {
  const lines: PlanLine[] = [
    info(
      'ucp.manager',
      `Restored on ${node}, a manager of a swarm with ${all.length === 1 ? 'one manager' : `${all.length} managers`}`,
    ),
  ];
  const down = all.filter(({ isUp }) => !isUp).map(({ name }) => name);
  if (down.length > 0) {
    lines.push(
      warning(
        'ucp.managersDown',
        `Not available: ${down.join(', ')}`,
        'The restore does not wait for them to be healthy. A manager that comes back may still have parts of the old UCP.',
      ),
    );
  }
  return lines;
}
