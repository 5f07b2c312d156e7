import { isDeepStrictEqual } from 'node:util';
import type { SeededRandom } from '../../../support/random/seededRandom';
import type { SimpleState } from './simpleSwarm';

const CONFIGS = ['c1', 'c2', 'c3', 'c4'];
const SERVICES = ['s1', 's2', 's3', 's4'];
const KINDS = [
  ['configs', 'config'],
  ['services', 'service'],
] as const;

/** Changes, adds or deletes about this share of the objects. There are few values, so that some come back. */
export function changeRandomly(state: SimpleState, draw: SeededRandom, share: number): SimpleState {
  const configs = new Map(Object.entries(state.configs));
  for (const name of draw.subset(CONFIGS, share)) {
    const label = draw.chance(0.3) && { label: draw.pick(['x', 'y']) };
    if (draw.chance(0.2)) configs.delete(name);
    else configs.set(name, { data: draw.pick(['a', 'b', '\0binary']), ...label });
  }
  const services = new Map(Object.entries(state.services));
  for (const name of draw.subset(SERVICES, share)) {
    const used = Object.fromEntries(draw.subset(CONFIGS).map((one) => [one, one]));
    if (draw.chance(0.2)) services.delete(name);
    else services.set(name, { value: draw.pick(['1', '2']), configs: used });
  }
  for (const [name, { value, configs: used = {} }] of services) {
    const files = Object.entries(used).filter(([, config]) => configs.has(config));
    services.set(name, { value, ...(files.length > 0 && { configs: Object.fromEntries(files) }) });
  }
  return { configs: Object.fromEntries(configs), services: Object.fromEntries(services) };
}

const usersOf = ({ services }: SimpleState, config: string) =>
  Object.entries(services).flatMap(([name, { configs = {} }]) =>
    Object.values(configs).includes(config) ? name : [],
  );

/**
 * Works out the state after an undo, and what is reported.
 * @param newNames the names that the undo has reported for previous values, by config
 */
export function modelUndo(
  [from, to, now]: readonly [SimpleState, SimpleState, SimpleState],
  newNames: Readonly<Record<string, string>>,
) {
  const conflicts: string[] = [];
  const undone = new Set<string>();
  for (const [list, kind] of KINDS) {
    for (const name of Object.keys({ ...from[list], ...to[list] })) {
      const [before, after, live] = [from, to, now].map((state) => state[list][name]);
      if (isDeepStrictEqual(before, after) || isDeepStrictEqual(before, live)) continue;
      if (isDeepStrictEqual(after, live)) undone.add(`${kind}/${name}`);
      else conflicts.push(`${kind}/${name}`);
    }
  }
  const merge = <T>(kind: string, before: Record<string, T>, live: Record<string, T>) => ({
    ...Object.fromEntries(Object.entries(live).filter(([name]) => !undone.has(`${kind}/${name}`))),
    ...Object.fromEntries(Object.entries(before).filter(([name]) => undone.has(`${kind}/${name}`))),
  });
  const merged = (): SimpleState =>
    structuredClone({
      configs: merge('config', from.configs, now.configs),
      services: merge('service', from.services, now.services),
    });
  const cannot: string[] = [];
  const refuse = (path: string) => undone.delete(path) && cannot.push(path);
  for (const name of CONFIGS.filter((one) => !(one in merged().configs) && one in from.configs))
    for (const user of usersOf(merged(), name)) refuse(`service/${user}`);
  for (const name of CONFIGS.filter((one) => !(one in merged().configs)))
    if (usersOf(merged(), name).length > 0) refuse(`config/${name}`);
  const state = merged();
  const renamed: string[] = [];
  for (const [name, config] of Object.entries(state.configs)) {
    const live = now.configs[name];
    const users = usersOf(state, name);
    const isInUse = usersOf(now, name).some((user) => user in state.services) && users.length > 0;
    if (live === undefined || live.data === config.data || !isInUse) continue;
    const newName = newNames[name] ?? '(not reported)';
    renamed.push(name);
    Object.assign(state.configs, { [name]: live, [newName]: config });
    for (const user of users)
      Object.assign(state.services[user]?.configs ?? {}, { [name]: newName });
  }
  return { state, conflicts: conflicts.sort(), cannot: cannot.sort(), renamed: renamed.sort() };
}
