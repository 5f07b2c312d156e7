import { setTimeout as delay } from 'node:timers/promises';
import { messageOf, throwIfCancelled } from '../../../../core/errors';
import type { RunContext } from '../../../../core/ports';
import { listText } from '../../../../text/figures';
import { poll } from '../../../../core/util/poll';
import type { HelperContainers } from '../../helperContainers/helperContainers';
import type { DockerEngine } from '../../engine/engine';
import type { DockerConnections } from '../../cluster/connections';
import { ContainerPause } from './containerPause';
import { listRunningContainers, readWrites, type RunningContainer } from './containers';
import { EngineEvents } from './engineEvents';
import { ServerLock } from './serverLock';
import type { VolumeGroup } from './volumeGroups';
import { GuardContainer } from './guardContainer';
import { needsGuardContainer, unguardedWarning } from './guardPlan';
import { GuardProcess } from './guardProcess';
import { GuardError, type PauseGuard } from './pauseGuard';
import { HealthWatch } from './healthWatch';
import { findPauseExclusion, type PauseRules } from './pauseRules';
import { isExpired, readPauseRecords, resumeAbandonedPauses } from './pauseRecords';
import { checkPauseLimit, splitAtPauseLimit, type ContentSizes } from './pauseLimit';
import { VolumeWatch, writersOf } from './volumeWatch';

/** How often the pause of another backup is checked. */
const POLL_INTERVAL_MS = 250;

export interface PausingReaderOptions {
  connections: DockerConnections;
  rules: PauseRules;
  engineOf: (volume: VolumeGroup['volumes'][number]) => DockerEngine;
  helpers: (engine: DockerEngine) => HelperContainers;
  /** Sizes that an engine does not report are missing. */
  sizes: Promise<ContentSizes>;
  /** How long a pause may last. */
  limitSeconds: number;
  note: (text: string) => void;
}

/** The pause and the watch that protect a group of volumes from writes. */
interface WriteGuard {
  engine: DockerEngine;
  watch: VolumeWatch;
  pause: ContainerPause | ServerLock | undefined;
  /** The ID of the container that goes on running under a `ServerLock`. */
  locked?: string;
}

/** Reads volumes while nothing writes to them, by pausing the containers that do. */
export class PausingReader {
  readonly #events = new Map<DockerEngine, Promise<EngineEvents>>();
  readonly #pauses: ContainerPause[] = [];
  readonly #health: HealthWatch;
  /** The engines on which a guard container does not run. */
  readonly #unguarded = new Set<DockerEngine>();
  #guardProcess: GuardProcess | undefined;

  constructor(
    private readonly options: PausingReaderOptions,
    private readonly context: RunContext,
  ) {
    this.#health = new HealthWatch(context, options.note);
  }

  /** Yields the groups to read. A project that is too large for one pause is split. */
  async *split(planned: readonly VolumeGroup[]): AsyncGenerator<VolumeGroup> {
    const { sizes, limitSeconds: limit, note } = this.options;
    for (const group of planned) {
      const canSplit = group.projects !== undefined && group.users?.length !== 0;
      const { groups, reason } = splitAtPauseLimit(
        group,
        canSplit ? await sizes : new Map(),
        limit,
      );
      if (reason !== undefined) note(reason);
      yield* groups;
    }
  }

  /**
   * @param read reads the volumes, and calls `done` after their last byte; `isPaused` returns whether containers are
   *   waiting
   * @returns why the volumes count as read live, as a sentence, or undefined if nothing wrote to them
   */
  async read(
    group: VolumeGroup,
    read: (done: () => Promise<void>, isPaused: () => boolean) => Promise<void>,
  ): Promise<string | undefined> {
    const writeGuard = group.live ?? (await this.#begin(group));
    if (typeof writeGuard === 'string') {
      await read(
        () => Promise.resolve(),
        () => false,
      );
      return writeGuard;
    }
    let ended: Promise<string | undefined> | undefined;
    const end = () => (ended ??= this.#end(writeGuard));
    try {
      await read(
        async () => {
          await end();
        },
        () => writeGuard.pause?.isOver === false,
      );
    } catch (error) {
      writeGuard.watch.stop();
      await writeGuard.pause?.end();
      throw error;
    }
    return end();
  }

  /** Resolves when all containers run again and all pause records are removed. */
  async close(): Promise<void> {
    await Promise.all(this.#pauses.map((pause) => pause.endAndCleanUp()));
    this.#guardProcess?.close();
    for (const events of this.#events.values()) {
      void events.then((one) => one.close()).catch(() => undefined);
    }
  }

  /** Waits for the health checks of the containers that were paused. */
  waitUntilHealthy(): Promise<void> {
    return this.#health.close();
  }

  /** @returns the write guard, or a sentence that says why containers can't be paused */
  async #begin(group: VolumeGroup): Promise<WriteGuard | string> {
    const { signal } = this.context;
    const [volume] = group.volumes;
    if (volume === undefined) return 'There is nothing to read.';
    const engine = this.options.engineOf(volume);
    let watch: VolumeWatch | undefined;
    try {
      const events = await this.#eventsOf(engine);
      for (let attempt = 0; ; attempt++) {
        watch = new VolumeWatch(events, group.volumes, (id) => readWrites(engine, id, signal));
        const result = await this.#tryToBegin(group, engine, watch, attempt === 0);
        if (typeof result === 'object') return result;
        watch.stop();
        if (result !== undefined) return result;
        await this.#waitForOtherPauses(engine);
        // Backups that begin at the same moment both give way, so they must not try again together.
        await delay(Math.random() * attempt * POLL_INTERVAL_MS, undefined, { signal });
      }
    } catch (error) {
      watch?.stop();
      throwIfCancelled(signal);
      const reason = messageOf(error);
      return `No container was paused: ${reason.replace(/([^.])$/, '$1.')}`;
    }
  }

  /** As `#begin`, but returns undefined if another backup may have to end its pause first. */
  async #tryToBegin(
    group: VolumeGroup,
    engine: DockerEngine,
    watch: VolumeWatch,
    isFirstAttempt: boolean,
  ): Promise<WriteGuard | string | undefined> {
    const { signal, progress } = this.context;
    const { rules, sizes, limitSeconds } = this.options;
    const users = usersOf(group, await listRunningContainers(engine, signal), rules);
    const running = users.filter(({ isRunning }) => isRunning);
    const idle = users.filter(({ isRunning }) => !isRunning);
    if (idle.length > 0 && (isFirstAttempt || (await this.#mayBeOtherPause(engine, idle, watch))))
      return undefined;
    if (running.length === 0) {
      watch.start(users);
      return { engine, watch, pause: undefined };
    }
    const why =
      running.map((one) => findPauseExclusion(one, rules)).find((one) => one) ??
      checkPauseLimit(group.volumes, running, await sizes, limitSeconds);
    if (why !== undefined) return why;
    const { lockable } = group;
    if (lockable && running.every(({ id }) => id === lockable.container)) {
      watch.start(users);
      const lock = await ServerLock.begin(lockable.backup, limitSeconds, this.context);
      if (lock) return { engine, watch, pause: lock, locked: lockable.container };
    }
    progress({ phase: `Pausing ${listText(running.map(({ name }) => name))}` });
    const node = group.volumes[0]?.node ?? engine.where;
    const pause = await this.#pause(engine, node, running, () => watch.start(users));
    return pause && { engine, watch, pause };
  }

  /** Whether another backup may be the reason why these containers did not run when they were listed. */
  async #mayBeOtherPause(
    engine: DockerEngine,
    idle: readonly RunningContainer[],
    watch: VolumeWatch,
  ): Promise<boolean> {
    const { signal } = this.context;
    const records = await readPauseRecords(engine, signal);
    if (![...records.values()].every(isExpired)) return true;
    // A pause that has ended since the listing has no record either.
    const now = await listRunningContainers(engine, signal);
    return idle.some(
      ({ id }) => watch.wasResumed(id) || now.some((one) => one.id === id && one.isRunning),
    );
  }

  async #pause(
    engine: DockerEngine,
    node: string,
    containers: readonly RunningContainer[],
    onPausing: () => void,
  ): Promise<ContainerPause | undefined> {
    const { limitSeconds: limit } = this.options;
    const helpers = this.options.helpers(engine);
    const begin = () => {
      const place = { engine, node, helpers, guard: this.#guardOn(engine, helpers) };
      return ContainerPause.begin(place, containers, limit, this.context, onPausing);
    };
    const pause = await begin().catch((error: unknown) => {
      if (!(error instanceof GuardError)) throw error;
      const { title, detail = '' } = unguardedWarning(node, error);
      this.context.log.warn(`${title}. ${detail}`);
      this.#unguarded.add(engine);
      return begin();
    });
    if (pause === undefined) return undefined;
    this.#pauses.push(pause);
    pause.onResumed(() => this.#health.watch(engine, node, containers));
    return pause;
  }

  #guardOn(engine: DockerEngine, helpers: HelperContainers): PauseGuard {
    const { connections, rules } = this.options;
    const target = connections.targetOf(engine);
    if (target === undefined) throw new Error(`How ${engine.where} is reached is not known.`);
    if (needsGuardContainer(target, rules) && !this.#unguarded.has(engine))
      return new GuardContainer(engine, target.host, helpers);
    return (this.#guardProcess ??= new GuardProcess(connections.env)).on(target, helpers);
  }

  /** @returns why something may have written to the volumes */
  async #end({ engine, watch, pause, locked }: WriteGuard): Promise<string | undefined> {
    const { signal } = this.context;
    try {
      if (pause?.earlyEndReason === undefined)
        await watch.finish(
          (await listRunningContainers(engine, signal)).filter(({ id }) => id !== locked),
        );
    } catch (error) {
      if (!signal.aborted) return `It is not known whether something wrote to it. ${String(error)}`;
    } finally {
      watch.stop();
      await pause?.end();
    }
    return pause?.earlyEndReason ?? watch.problem;
  }

  /** Waits for the pauses of other backups, and ends those that were abandoned. */
  async #waitForOtherPauses(engine: DockerEngine): Promise<void> {
    const { signal, progress } = this.context;
    const readIfExpired = async () => {
      const records = [...(await readPauseRecords(engine, signal))];
      // An old record may name the containers of a current pause, so it is handled last.
      if (records.every(([, record]) => isExpired(record))) return records;
      progress({ phase: 'Waiting for another backup of this cluster' });
      return undefined;
    };
    const expired = (await poll(readIfExpired, { seconds: Infinity, signal })) ?? [];
    await resumeAbandonedPauses(
      expired.map(([id, record]) => ({ engine, node: engine.where, id, record })),
      this.context,
    );
  }

  #eventsOf(engine: DockerEngine): Promise<EngineEvents> {
    const existing = this.#events.get(engine);
    if (existing !== undefined) return existing;
    const events = EngineEvents.follow(engine, this.context.signal);
    this.#events.set(engine, events);
    return events;
  }
}

/** Lists the containers to pause: the writers, and with them all others of the group's projects that may be paused. */
function usersOf(
  { volumes, projects }: VolumeGroup,
  containers: readonly RunningContainer[],
  rules: PauseRules,
): RunningContainer[] {
  const writers = writersOf(containers, volumes);
  if (writers.length === 0) return [];
  const isInProject = (one: RunningContainer) =>
    one.isRunning &&
    projects?.names.includes(one.project ?? '') === true &&
    findPauseExclusion(one, rules) === undefined;
  return containers.filter((one) => writers.includes(one) || isInProject(one));
}
