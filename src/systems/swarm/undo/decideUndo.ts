import type { UndoNote } from '../../../core/ports';
import { shellWord } from '../../../text/escape';
import { listText } from '../../../text/figures';
import { serviceSchema } from '../../shared/docker/cluster/apiSchemas';
import type { UnresolvedReference } from '../archive/createRequest';
import type { Definition } from '../archive/layout';
import { isJob, modeText } from '../restore/plan/decideService';
import { mountedVolumes } from '../volumes';
import { inPortOrder, portsInTheWay, portsOf } from './ports';
import { configPath, haveSameData, newNameOf, pathOf, type SwarmState } from './swarmState';

/** A service as the undo leaves it. */
export interface FutureService {
  path: string;
  name: string;
  /** Its definition in the earlier backup. For a service that is not undone itself, the current one. */
  definition: Definition;
  state: SwarmState;
  now: Definition | undefined;
  isUndone: boolean;
  /** For each config that the definition names, the config that the service will use. */
  configs: ReadonlyMap<string, string>;
}

/** A config that exists now, with other data than before. */
export interface ChangedConfig {
  from: Definition;
  now: Definition;
}

/** A config in use, whose previous value is added under a new name. */
export interface NewConfig extends ChangedConfig {
  target: string;
  /** The services that will use the new config. */
  users: FutureService[];
}

/** In the order in which they are carried out. */
export interface UndoSteps {
  createConfigs: Definition[];
  labelConfigs: ChangedConfig[];
  newConfigs: NewConfig[];
  deleteServices: Definition[];
  /** Configs that no service uses at this point. */
  replaceBefore: ChangedConfig[];
  writeServices: FutureService[];
  /** Configs that only the replaced definitions of services used. */
  replaceAfter: ChangedConfig[];
  deleteConfigs: Definition[];
}

export interface UndoDecision {
  steps: UndoSteps;
  /** By path. */
  notes: Map<string, UndoNote>;
}

/** Decides how the services and configs at these paths get back their state in `from`. */
export function decideUndo(
  paths: readonly string[],
  from: SwarmState,
  now: SwarmState,
): UndoDecision {
  const refused = new Map<string, UndoNote>();
  // An object that stays as it is can be in the way of others, so they are decided again.
  for (;;) {
    const left = paths.filter((path) => !refused.has(path));
    const attempt = new Attempt(new Set(left), from, now);
    const more = attempt.refusals();
    if (more.length === 0) {
      return { steps: attempt.steps, notes: new Map([...refused, ...attempt.notes()]) };
    }
    for (const [path, reason] of more) refused.set(path, { cannot: true, reason });
  }
}

const namesOf = (services: readonly { name: string }[]) =>
  `${services.length === 1 ? 'service' : 'services'} ${listText(services.map(({ name }) => name))}`;

/** The steps for one set of paths, if none of them is refused. */
class Attempt {
  readonly steps: UndoSteps = {
    createConfigs: [],
    labelConfigs: [],
    newConfigs: [],
    deleteServices: [],
    replaceBefore: [],
    writeServices: [],
    replaceAfter: [],
    deleteConfigs: [],
  };
  private readonly services: FutureService[];
  /** The new names, by the name in use. */
  private readonly renamed = new Map<string, string>();

  constructor(
    private readonly paths: ReadonlySet<string>,
    private readonly from: SwarmState,
    private readonly now: SwarmState,
  ) {
    const { steps } = this;
    const future = [
      ...now.services.filter((one) => !this.has(one)).map((one) => this.future(one, now)),
      ...from.services.filter((one) => this.has(one)).map((one) => this.future(one, from)),
    ];
    const staying = new Set(future.map(({ name }) => name));
    steps.deleteServices = now.services.filter(({ name }) => !staying.has(name));
    const usedNow = new Set(future.flatMap((one) => (one.now ? now.configsOf(one.now) : [])));
    const usedLater = new Set(future.flatMap(({ configs }) => [...configs.values()]));
    const added: (ChangedConfig & { target: string })[] = [];
    for (const path of paths) {
      const [before, live] = [from.at(path), now.at(path)];
      const { kind, name = '' } = before ?? live ?? {};
      if (kind !== 'config') continue;
      if (before === undefined) {
        if (live !== undefined) steps.deleteConfigs.push(live);
      } else if (live === undefined) steps.createConfigs.push(before);
      else {
        const config = { from: before, now: live };
        if (haveSameData(before, live)) steps.labelConfigs.push(config);
        else if (!usedNow.has(name)) steps.replaceBefore.push(config);
        else if (!usedLater.has(name)) steps.replaceAfter.push(config);
        else added.push({ ...config, target: newNameOf(before) });
      }
    }
    for (const { from: config, target } of added) this.renamed.set(config.name, target);
    this.services = future.map((service) => {
      const configs = [...service.configs].map(
        ([named, used]) => [named, this.renamed.get(used) ?? used] as const,
      );
      return { ...service, configs: new Map(configs) };
    });
    steps.newConfigs = added.map((config) => ({
      ...config,
      users: this.usersOf(config.target).filter(
        ({ isUndone, configs }) => isUndone || configs.has(config.from.name),
      ),
    }));
    const redirected = new Set(steps.newConfigs.flatMap(({ users }) => users));
    steps.writeServices = inPortOrder(
      this.services.filter((one) => one.isUndone || redirected.has(one)),
    );
  }

  /** Returns paths with the reason why they can't be undone. Later checks assume that the earlier ones found nothing. */
  refusals(): [string, string][] {
    const { newConfigs, writeServices, deleteConfigs } = this.steps;
    const find = <T>(
      list: readonly T[],
      definition: (one: T) => Definition,
      reason: (one: T) => string | undefined,
    ) =>
      list.flatMap((one): [string, string][] => {
        const text = reason(one);
        return text === undefined ? [] : [[pathOf(definition(one).id), text]];
      });
    const files = [...this.paths].flatMap((path) => this.from.at(path) ?? this.now.at(path) ?? []);
    const undone = writeServices.filter(({ isUndone }) => isUndone);
    const checks = [
      () => find(files, (one) => one, fileRefusal),
      () =>
        find(
          newConfigs,
          ({ from }) => from,
          (one) => this.nameRefusal(one),
        ),
      () =>
        find(
          undone,
          ({ definition }) => definition,
          (one) => this.serviceRefusal(one),
        ),
      () =>
        find(
          deleteConfigs,
          (one) => one,
          (one) => this.deleteRefusal(one),
        ),
    ];
    for (const check of checks) {
      const found = check();
      if (found.length > 0) return found;
    }
    return [];
  }

  *notes(): Iterable<[string, UndoNote]> {
    const { newConfigs, writeServices, replaceBefore, replaceAfter } = this.steps;
    for (const { from, target, users } of newConfigs) {
      const reason = `A config that is in use can't be changed, so its previous value is added as a new config. ${newConfigText(from.name, target, users)}`;
      yield [pathOf(from.id), { reason, target, affects: users.map(({ path }) => path).sort() }];
    }
    for (const { from } of [...replaceBefore, ...replaceAfter]) {
      const reason =
        "A config's data can't be changed, so the config is deleted and created again.";
      yield [pathOf(from.id), { reason }];
    }
    for (const service of writeServices.filter(({ isUndone }) => isUndone)) {
      const reason = [...this.remarks(service)].join(' ');
      if (reason !== '') yield [service.path, { reason }];
    }
  }

  private has({ id }: Definition): boolean {
    return this.paths.has(pathOf(id));
  }

  /** Returns the config that will have this name, apart from new names. */
  private futureConfig(name: string): Definition | undefined {
    const isUndone = this.paths.has(configPath(name));
    return (isUndone ? this.from.config(name) : undefined) ?? this.now.config(name);
  }

  private future(definition: Definition, state: SwarmState): FutureService {
    const path = pathOf(definition.id);
    const now = this.now.at(path);
    const isUndone = state === this.from;
    // An earlier undo may have moved the service to a new config, and away from the value that the old name still has.
    const used = (name: string): string => {
      const config = isUndone && !this.paths.has(configPath(name)) && this.from.config(name);
      if (!config || now === undefined) return name;
      return this.now.configsOf(now).includes(newNameOf(config)) ? newNameOf(config) : name;
    };
    const configs = new Map(state.configsOf(definition).map((name) => [name, used(name)]));
    return { path, name: definition.name, definition, state, now, isUndone, configs };
  }

  private usersOf(config: string): FutureService[] {
    return this.services.filter(({ configs }) => [...configs.values()].includes(config));
  }

  private nameRefusal({ from, target }: NewConfig): string | undefined {
    const other = this.futureConfig(target);
    if (other === undefined || haveSameData(other, from)) return undefined;
    return `It is in use, and the name for its previous value, ${target}, is taken by another config. Delete that config, then undo again.`;
  }

  private deleteRefusal({ name }: Definition): string | undefined {
    const users = this.usersOf(name);
    if (users.length === 0) return undefined;
    return `It can't be deleted, because it is used by the ${namesOf(users)}. Remove it there with docker service update --config-rm, then undo again.`;
  }

  private missing({ definition, state, configs }: FutureService): UnresolvedReference[] {
    return state.specFor(definition, this.now, (name) =>
      this.renamed.has(name) || this.futureConfig(configs.get(name) ?? name)
        ? { id: name, name }
        : undefined,
    ).unresolved;
  }

  private serviceRefusal(service: FutureService): string | undefined {
    const { definition, now } = service;
    if (now !== undefined && modeText(now) !== modeText(definition)) {
      return `It is ${modeText(now)} and was ${modeText(definition)}. Docker can't change that. Delete the service, then undo again and overwrite the conflict.`;
    }
    const missing = this.missing(service).filter(({ kind }) => kind !== 'node');
    if (missing.length > 0) {
      const needs = listText(missing.map(({ kind, name }) => `the ${kind} ${name}`));
      const options = missing.map(({ kind, name }) => `--only ${shellWord(`${kind}:${name}`)}`);
      const [exist, it] = missing.length === 1 ? ['exists', 'it'] : ['exist', 'them'];
      return `Its previous definition needs ${needs}, which no longer ${exist}. Create ${it}, or restore ${it} from the earlier backup (restore ${options.join(' ')}), then undo again.`;
    }
    for (const port of portsOf(definition)) {
      const other = this.services.find(
        (one) => one !== service && portsOf(one.definition).includes(port),
      );
      if (other !== undefined) {
        return `Its previous definition publishes port ${port}, which the service ${other.name} publishes now. Give that service another port, then undo again.`;
      }
    }
    return undefined;
  }

  private *remarks(service: FutureService): Iterable<string> {
    const { definition } = service;
    if (isJob(definition)) yield 'It is a job: it runs again.';
    for (const { port, taker } of portsInTheWay(service, this.steps.writeServices))
      yield `It is updated twice: it first gives up port ${port}, so that the service ${taker.name} can take that port.`;
    for (const { name } of this.missing(service))
      yield `Its placement names the node ${name}, which is no longer in the swarm.`;
    const hasVolume = (state: SwarmState, volume: string) =>
      state.definitions.some(({ kind, name }) => kind === 'volume' && name === volume);
    for (const volume of mountedVolumes(serviceSchema.parse(definition.value))) {
      if (hasVolume(this.from, volume) && !hasVolume(this.now, volume))
        yield `Its volume ${volume} no longer exists, and Docker creates an empty one. To get the files back, restore the volume first.`;
    }
  }
}

/** Says which services move to a new config. */
export function newConfigText(name: string, target: string, users: readonly FutureService[]) {
  const verbs = users.length === 1 ? 'restarts and uses' : 'restart and use';
  return `The ${namesOf(users)} ${verbs} ${target}. The config ${name} is kept with its current value.`;
}

function fileRefusal({ node }: Definition): string | undefined {
  if (node === undefined) return undefined;
  return 'It is a file that a Compose project mounts, not a config of the swarm. Restore it from the earlier backup instead.';
}
