import type { RestoreChoices } from '../../../../core/model';
import type { RunContext } from '../../../../core/ports';
import { homeFolder } from '../../../../core/util/home';
import type { DockerConnections } from '../../cluster/connections';
import { pathOnMachine } from '../../data/folders/machine';
import { IN_HOME, MOVE_ANSWER } from './moveFolders';

/** Replaces the `~` of answered folders, if all engines run on the machine that has the user's home folder. */
export async function withHomeExpanded(
  docker: DockerConnections,
  choices: RestoreChoices,
  { signal, log }: Pick<RunContext, 'signal' | 'log'>,
): Promise<RestoreChoices> {
  const inHome = Object.entries(choices.answers ?? {}).filter(
    ([key, to]) => key.startsWith(MOVE_ANSWER) && IN_HOME.test(to),
  );
  if (inHome.length === 0) return choices;
  const { all } = await docker.reach(signal, log);
  const homes = await Promise.all(all.map((on) => pathOnMachine(docker, on, homeFolder(), signal)));
  const [home] = homes;
  if (home?.startsWith('/') !== true || homes.some((one) => one !== home)) return choices;
  const expanded = inHome.map(([key, to]): [string, string] => [key, home + to.slice(1)]);
  return { ...choices, answers: { ...choices.answers, ...Object.fromEntries(expanded) } };
}
