import type { RunContext, UndoOutcome } from '../../../../core/ports';
import { fixedPauses, retry } from '../../../../core/util/retry';
import { listText } from '../../../../text/figures';
import { failedWrite } from '../../../shared/objects/outcomes';
import { callEngine } from '../../engine/callEngine';
import { serviceLoginHeaders } from '../../engine/registry';
import type { Docker, SwarmObjectKind } from '../../engine/dockerode';
import type { ClusterEngines } from '../../cluster/engines';
import type { DockerEngine } from '../../engine/engine';
import { EngineStatusError, isStatus, unlessNotFound } from '../../engine/errors';
import { buildCreateRequest, type CreateOptions, NO_IDS } from '../../objects/createRequest';
import { objectAt, pickKeys, type JsonObject } from '../../../shared/jsonValues';
import type { Definition } from '../../archive/layout';
import { asRestarted } from '../../cluster/stoppedServices';
import { isStaleVersion, objectVersion } from '../../swarm/restore/applyObjects';
import { newConfigText } from './decideUndo';
import type { ChangedConfig, FutureService, NewConfig, UndoSteps } from './undoSteps';
import { portsInTheWay } from './ports';
import { withoutPorts } from '../../objects/servicePorts';
import { specToStart, whenPortsAreFree } from '../../swarm/restore/applyService';
import { hadFinished } from '../../changes/idlePrograms';
import { createConfig, deleteObject, replaceConfig } from './replaceConfig';
import { comparableText, configPath, idOf, pathOf, withSpec, type SwarmState } from './swarmState';

/** The engine raises the version for each step of a rolling update. */
const MAX_UPDATE_ATTEMPTS = 10;

type Result = Omit<UndoOutcome, 'path'>;

/** An object is not as it was when the undo was planned. */
class ChangedSincePlan extends Error {}

/** Carries out the steps of an undo. */
export class UndoRun {
  /** What was sent to the engine, by path. */
  readonly written = new Map<string, JsonObject>();
  /** The IDs of the configs that exist at this point, by name. */
  private readonly configIds: Map<string, string>;
  /** The services that have given up ports and wait for their turn, as they are meanwhile. */
  private readonly waiting = new Map<FutureService, { now: Definition; ports: string[] }>();

  constructor(
    private readonly connections: Pick<ClusterEngines, 'journals'>,
    private readonly manager: DockerEngine,
    private readonly now: SwarmState,
    private readonly context: RunContext,
    private readonly stop: AbortSignal,
    private readonly options: CreateOptions & { runsFinished: boolean },
  ) {
    this.configIds = new Map([...now.names.config].map(([id, name]) => [name, id]));
  }

  async run(steps: UndoSteps, report: (outcome: UndoOutcome) => void): Promise<void> {
    const step = async ({ id }: Definition, work: () => Promise<unknown>) =>
      report({ path: pathOf(id), ...(await this.attempt(work)) });
    for (const one of steps.createConfigs) await step(one, () => this.createConfig(one, one.name));
    for (const one of steps.labelConfigs) await step(one.now, () => this.labelConfig(one));
    const added = new Map<NewConfig, Result & { written: string[] }>();
    for (const one of steps.newConfigs) added.set(one, await this.addConfig(one));
    for (const one of steps.deleteServices) await step(one, () => this.delete(one));
    for (const one of steps.replaceBefore) await step(one.now, () => this.replaceConfig(one));
    const notAdded = [...added].flatMap(([one, { result }]) => (result === 'done' ? [] : one));
    const services = new Map<FutureService, Result>();
    const swaps = steps.writeServices.map((owner) => ({
      owner,
      taken: portsInTheWay(owner, steps.writeServices),
    }));
    for (const service of steps.writeServices) {
      const configs = new Map(service.configs);
      for (const { from, target } of notAdded)
        if (configs.get(from.name) === target) configs.set(from.name, from.name);
      if (!service.isUndone && [...configs].every(([named, used]) => named === used)) continue;
      for (const { owner, taken } of swaps)
        if (taken[0]?.taker === service)
          await this.giveUpPorts(
            owner,
            taken.map(({ port }) => port),
          );
      const now = this.waiting.get(service)?.now ?? service.now;
      const write = () => whenPortsAreFree(() => this.writeService({ ...service, configs, now }));
      const result = await this.endWaiting(service, await this.attempt(write));
      services.set(service, result);
      if (service.isUndone) report({ path: service.path, ...result });
    }
    for (const [config, outcome] of added) {
      const rest = outcome.result === 'done' && usersOutcome(config, outcome.written, services);
      report({ path: pathOf(config.now.id), ...outcome, ...rest });
    }
    for (const one of steps.replaceAfter) await step(one.now, () => this.replaceConfig(one));
    for (const one of steps.deleteConfigs) await step(one, () => this.delete(one));
  }

  private async attempt(work: () => Promise<unknown>): Promise<Result> {
    const { signal } = this.context;
    // A cancel does not leave a service without its ports.
    if (this.stop.aborted && (this.waiting.size === 0 || signal.aborted))
      return { result: 'notReached' };
    try {
      await work();
      return { result: 'done' };
    } catch (error) {
      if (signal.aborted) {
        const message = 'It may have been written: the undo was cancelled before Docker responded.';
        return { result: 'failed', isUnknown: true, message };
      }
      if (error instanceof ChangedSincePlan) return { result: 'conflict' };
      // The plan has made sure that no service is left that uses the config.
      if (error instanceof EngineStatusError && /\bis in use by\b/.test(error.engineMessage)) {
        return { result: 'conflict', message: `It was kept: ${error.engineMessage}.` };
      }
      return failedWrite(error);
    }
  }

  /** Docker updates one service at a time, so services can't exchange ports in one step. */
  private async giveUpPorts(service: FutureService, ports: string[]): Promise<void> {
    const { now } = service;
    if (now === undefined) return;
    // If this fails, the write of the service that needs the port reports the problem.
    await this.attempt(async () => {
      await this.update(now, (spec) => withoutPorts(spec, ports));
      const spec = withoutPorts(objectAt(now.value, 'Spec'), ports);
      this.waiting.set(service, { now: withSpec(now, spec), ports });
    });
  }

  /** A service that could not be written gets back the ports that it has given up. */
  private async endWaiting(service: FutureService, result: Result): Promise<Result> {
    const waiting = this.waiting.get(service);
    if (waiting === undefined) return result;
    const EndpointSpec = objectAt(service.now?.value, 'Spec', 'EndpointSpec');
    const putBack = () => this.update(waiting.now, (spec) => ({ ...spec, EndpointSpec }));
    const back = result.result === 'done' ? result : await this.attempt(putBack);
    this.waiting.delete(service);
    if (back.result === 'done') return result;
    const lost = `The undo has removed port ${listText(waiting.ports)} from it. Check its ports.`;
    const message = `${reasonOf(result)} ${lost}`;
    return { ...result, result: 'failed', message, written: [service.path] };
  }

  private configBody(config: Definition, name: string): JsonObject {
    return buildCreateRequest(config, this.now.names, NO_IDS, { name }).body;
  }

  private async createConfig(config: Definition, name: string): Promise<void> {
    const body = this.configBody(config, name);
    const created = createConfig(this.manager, body, this.context.signal);
    this.configIds.set(name, await unlessNameTaken(created));
    this.written.set(configPath(name), body);
  }

  private labelConfig({ from, now }: ChangedConfig): Promise<void> {
    const labels = objectAt(from.value, 'Spec', 'Labels');
    return this.update(now, (spec) => ({ ...spec, Labels: labels }));
  }

  /** The new config is already there if an earlier run was interrupted. */
  private async addConfig({ from, now, target }: NewConfig) {
    const exists = this.configIds.has(target);
    const result = await this.attempt(async () => {
      await this.readUnchanged(now);
      if (!exists) await this.createConfig(from, target);
    });
    return { ...result, written: result.result === 'done' && !exists ? [configPath(target)] : [] };
  }

  private async replaceConfig({ from, now }: ChangedConfig): Promise<void> {
    const { connections, manager, context } = this;
    const body = this.configBody(from, from.name);
    const check = () => this.readUnchanged(now);
    const replaced = replaceConfig(connections, manager, { now, body }, check, context.log);
    this.configIds.set(from.name, await unlessNameTaken(replaced));
    this.written.set(pathOf(from.id), body);
  }

  private async writeService(service: FutureService): Promise<void> {
    const { path, name, definition, state, now, configs } = service;
    const findConfig = (named: string) => {
      const used = configs.get(named) ?? named;
      const id = this.configIds.get(used);
      return id === undefined ? undefined : { id, name: used };
    };
    const options = service.isUndone ? this.options : {};
    const { body, unresolved } = state.specFor(definition, this.now, findConfig, options);
    const missing = unresolved.find(({ kind }) => kind !== 'node');
    if (missing !== undefined)
      throw new Error(`It needs the ${missing.kind} ${missing.name}, which was not created.`);
    const staysFinished = !this.options.runsFinished && hadFinished(definition, now) !== false;
    const spec = specToStart(
      body,
      staysFinished ? 'finished' : 'running',
      this.context.clock.now(),
    );
    if (now !== undefined) {
      // Another value of `ForceUpdate` would restart the tasks, even if only a label changes.
      return this.update(now, (present) => ({
        ...spec,
        TaskTemplate: {
          ...objectAt(spec, 'TaskTemplate'),
          ...pickKeys(objectAt(present, 'TaskTemplate'), 'ForceUpdate'),
        },
      }));
    }
    const { signal } = this.context;
    const purpose = `create the service ${name}`;
    const headers = await serviceLoginHeaders(this.manager, body, signal);
    await unlessNameTaken(
      callEngine(this.manager, (docker) => docker.createService(spec), {
        headers,
        purpose,
        signal,
      }),
    );
    this.written.set(path, body);
  }

  /** Updates with check-and-set. A higher version with the same definition is the engine's own work. */
  private async update(now: Definition, change: (spec: JsonObject) => JsonObject): Promise<void> {
    const { signal } = this.context;
    const purpose = `update the ${now.kind} ${now.name}`;
    let live = now;
    const write = async () => {
      const body = change(objectAt(live.value, 'Spec'));
      const options = { _query: { version: objectVersion(live.value) }, _body: body };
      try {
        await callEngine(this.manager, (docker) => handleOf(docker, now).update(options), {
          headers: await serviceLoginHeaders(this.manager, body, signal),
          purpose,
          signal,
        });
        this.written.set(pathOf(now.id), objectAt(asRestarted({ Spec: body }), 'Spec'));
      } catch (error) {
        // A changed or deleted object also makes the engine refuse for other reasons than its version.
        if (error instanceof EngineStatusError) live = await this.readUnchanged(now);
        throw error;
      }
    };
    await retry(write, fixedPauses(isStaleVersion, { attempts: MAX_UPDATE_ATTEMPTS, pauseMs: 0 }));
  }

  /** Docker has no check-and-set for deleting. An object that was created again has another ID, and is safe. */
  private async delete(now: Definition): Promise<void> {
    await this.readUnchanged(now);
    await deleteObject(this.manager, now, idOf(now) ?? '', this.context.signal);
  }

  /** @throws ChangedSincePlan */
  private async readUnchanged(now: Definition): Promise<Definition> {
    const request = { purpose: `read the ${now.kind} ${now.name}`, signal: this.context.signal };
    const value = await unlessNotFound(
      callEngine<JsonObject>(this.manager, (docker) => handleOf(docker, now).inspect(), request),
    );
    const { names } = this.now;
    const live = withSpec(now, objectAt(value && asRestarted(value), 'Spec'));
    if (value === undefined || comparableText(live, names) !== comparableText(now, names))
      throw new ChangedSincePlan();
    return { ...now, value };
  }
}

function handleOf(docker: Docker, definition: Definition) {
  return docker.getObject(definition.kind as SwarmObjectKind, idOf(definition) ?? '');
}

function unlessNameTaken<T>(creating: Promise<T>): Promise<T> {
  return creating.catch((error: unknown) => {
    throw isStatus(error, 409) ? new ChangedSincePlan() : error;
  });
}

function reasonOf({ result, message }: Partial<Result> = {}): string {
  if (message !== undefined) return message;
  return result === 'notReached'
    ? 'The undo was cancelled.'
    : 'It was changed after the plan was made.';
}

/** A config with a new name is undone once all its services use it. */
function usersOutcome(
  { from, target, users }: NewConfig,
  created: readonly string[],
  results: ReadonlyMap<FutureService, Result>,
): Result {
  const moved = users.filter((one) => results.get(one)?.result === 'done');
  const left = users.filter((one) => results.get(one)?.result !== 'done');
  const sentences = [
    `Its previous value is in the new config ${target}.`,
    ...(moved.length > 0 ? [newConfigText(from.name, target, moved)] : []),
    ...left.map((one) => {
      return `The service ${one.name} does not use ${target}. ${reasonOf(results.get(one))}`;
    }),
  ];
  const hasFailed = left.some((one) => results.get(one)?.result !== 'conflict');
  return {
    result: hasFailed ? 'failed' : left.length > 0 ? 'conflict' : 'done',
    ...(left.some((user) => results.get(user)?.isUnknown) && { isUnknown: true }),
    message: sentences.join(' '),
    written: [...created, ...moved.map(({ path }) => path)],
  };
}
