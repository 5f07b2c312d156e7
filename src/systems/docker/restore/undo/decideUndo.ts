import type { UndoNote } from '../../../../core/ports';
import { listText } from '../../../../text/figures';
import { definitionId, type Definition } from '../../archive/layout';
import type { PlanInput } from '../../changes/model';
import { inPortOrder, portsInTheWay } from './ports';
import { checkService, interruptions } from './restoreChecks';
import { configPath, haveSameData, idOf, newNameOf, pathOf, type SwarmState } from './swarmState';
import type { ChangedConfig, FutureService, NewConfig, UndoSteps } from './undoSteps';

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
  input: PlanInput,
): UndoDecision {
  const refused = new Map<string, UndoNote>();
  // An object that stays as it is can be in the way of others, so they are decided again.
  for (;;) {
    const left = paths.filter((path) => !refused.has(path));
    const attempt = new Attempt(new Set(left), from, now, input);
    const more = attempt.refusals();
    if (more.length === 0) {
      return { steps: attempt.steps, notes: new Map([...refused, ...attempt.notes()]) };
    }
    for (const [path, note] of more) refused.set(path, note);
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
    private readonly input: PlanInput,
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
      const before = from.at(path);
      const live = now.at(path);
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
  refusals(): [string, UndoNote][] {
    const { newConfigs, writeServices, deleteConfigs } = this.steps;
    const find = <T>(
      list: readonly T[],
      definition: (one: T) => Definition,
      reason: (one: T) => string | undefined,
    ) =>
      list.flatMap((one): [string, UndoNote][] => {
        const text = reason(one);
        return text === undefined
          ? []
          : [[pathOf(definition(one).id), { cannot: true, reason: text }]];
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
        undone
          .map((one): [string, UndoNote] => [one.path, this.check(one)])
          .filter(([, { cannot }]) => cannot),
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
      const affects = users.map(({ path }) => path).sort();
      yield [pathOf(from.id), { reason, target, affects, ...interruptions(users, this.input) }];
    }
    for (const { from } of [...replaceBefore, ...replaceAfter]) {
      const reason =
        "A config's data can't be changed, so the config is deleted and created again.";
      yield [pathOf(from.id), { reason }];
    }
    for (const service of writeServices.filter(({ isUndone }) => isUndone)) {
      const note = { ...this.check(service), ...interruptions([service], this.input) };
      const reason = [note.reason, ...this.remarks(service)].filter(Boolean).join(' ');
      if (reason !== '') yield [service.path, { ...note, reason }];
      else if (note.stops ?? note.restarts) yield [service.path, note];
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

  /** Checks a service against the other services and its configs, as the undo leaves them. */
  private check(service: FutureService): UndoNote {
    const configs = [...service.configs].flatMap(([name, used]) => {
      const config = this.futureConfig(this.renamed.has(name) ? name : used);
      return config === undefined ? [] : { ...config, name, id: definitionId('config', name) };
    });
    const services = this.services.map(({ definition }) => definition);
    return checkService(service, [...services, ...configs], this.input);
  }

  private *remarks(service: FutureService): Iterable<string> {
    for (const { port, taker } of portsInTheWay(service, this.steps.writeServices))
      yield `It is updated twice: it first gives up port ${port}, so that the service ${taker.name} can take that port.`;
    for (const [id, name] of this.from.referencesOf(service.definition, 'secret')) {
      if (idOf(this.now.at(pathOf(definitionId('secret', name)))) !== id)
        yield `Its secret ${name} was replaced since the earlier backup, and keeps its current value.`;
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
