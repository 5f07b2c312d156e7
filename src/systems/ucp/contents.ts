import { defined } from '../../core/util/defined';
import type { ContentsGroup, ContentsItem } from '../../core/model/model';
import type { RunContext } from '../../core/ports';
import type { UcpConnections } from './api/connections';
import { backupCandidates, findManagerProblem, readManagers, type UcpManager } from './managers';

/** Reads the managers for the tree view. The user can choose one for the backup. */
export async function readUcpContents(
  connections: UcpConnections,
  context: RunContext,
): Promise<ContentsGroup[]> {
  const found = await readManagers(connections, context);
  const picked = backupCandidates(found)[0]?.name;
  const { main, manager, unreached } = found.reached;
  const unreachedNames = unreached.map(({ node, where }) => node ?? where);
  const warning =
    manager === undefined
      ? `The engine on ${main.node} is not a swarm manager, so the other managers are unknown.`
      : unreachedNames.length > 0
        ? `Not reached: ${unreachedNames.join(', ')}.`
        : undefined;
  return [
    {
      id: 'managers',
      title: 'Managers',
      items: found.managers.map((one) => managerItem(one, one.name === picked)),
      ...defined({ warning }),
    },
  ];
}

function managerItem(manager: UcpManager, isPicked: boolean): ContentsItem {
  const { name, node, leader, engine, controller } = manager;
  const problem = findManagerProblem(manager);
  const descriptionParts = [
    controller === undefined
      ? engine === undefined
        ? 'not checked'
        : 'without UCP'
      : (controller.version ?? 'unknown version'),
    ...(leader ? ['leader'] : []),
    ...(isPicked ? ['makes the backup'] : []),
  ];
  const facts: [string, string | undefined][] = [
    ['Version', controller?.version],
    ['Controller', controller?.status],
    ['Role', node === undefined ? undefined : leader ? 'leader' : 'manager'],
    ['Reachability', node?.ManagerStatus?.Reachability],
    ['Address', node?.ManagerStatus?.Addr ?? engine?.info.Swarm?.NodeAddr],
    ['Engine', engine?.info.ServerVersion ?? node?.Description?.Engine?.EngineVersion],
    ['Reached at', engine?.engine.where],
    ['Reason', problem],
  ];
  return {
    id: `manager/${name}`,
    kind: 'manager',
    name,
    description: descriptionParts.join(', '),
    state:
      problem === undefined
        ? 'good'
        : engine === undefined
          ? 'unknown'
          : controller?.running === true
            ? 'warning'
            : 'bad',
    ...(engine === undefined && { outOfReach: true }),
    facts: facts.filter((fact): fact is [string, string] => !!fact[1]),
  };
}
