import { messageOf } from '../../../../core/errors';
import type { PlannedChange } from '../../../../core/plan';
import { conflictPolicyOf, isActiveChange } from '../../../../core/restoreChoices';
import { removeEngineObject } from '../../cluster/helperContainers';
import { definitionId } from '../../archive/layout';
import { isOneOff, isTransient, sortByDependencies } from '../../containers/order';
import { containerVolumes } from '../../containers/references';
import { startContainer, stopContainer } from '../../containers/replace';
import { policyToStayStopped, setRestartPolicy } from '../../containers/restartPolicy';
import type { RunState } from '../../restore/apply/runState';
import { NOT_IN_BACKUP, recreatesVolume, writesData } from './changeKinds';
import type { Member } from './conditions';
import { liveMembers, type PlannedMember } from './members';
import { halfRestoredText, StoppedContainers } from './stoppedContainers';
import { knownContainerNames } from './users';

/** Stops the containers that a plan names, and knows which of them may start again. */
export class Standstill {
  private readonly stopped: StoppedContainers;
  /** The containers before the restore, each after those that it needs. */
  private before: Member[] = [];
  /** The data that an earlier restore left half restored. */
  private inherited: string[] = [];

  constructor(private readonly run: RunState) {
    this.stopped = new StoppedContainers(run.swarm.journals, run.context.log);
  }

  /** Stops the users of the data and networks that change. From then on, that data counts as half restored. */
  async begin(): Promise<void> {
    const { run, stopped } = this;
    const names = knownContainerNames({ source: run.source, target: run.live.target });
    this.before = sortByDependencies(liveMembers(run.live, names));
    await stopped.adoptInterrupted();
    this.inherited = stopped.entries.flatMap(({ unfinished }) => unfinished);
    const changes = run.active.filter(({ kind }) => kind !== 'container');
    await this.stopFor(changes);
    const writing = changes.filter((one) => writesData(one) && !run.results.has(one.id));
    await stopped.record(
      stopped.entries.map((entry) => {
        const own = writing.filter((one) => this.stops(one, entry.id));
        const ids = [...entry.unfinished, ...own.map((one) => this.targetIdOf(one))];
        return { ...entry, unfinished: [...new Set(ids)] };
      }),
    );
    for (const change of writing.filter(recreatesVolume)) {
      await this.removeUsers(change).catch((error: unknown) => run.fail(change.id, error));
    }
  }

  /** Stops what is in the way of the containers that are replaced. Call it when all data is written. */
  async stopForContainers(): Promise<void> {
    const { run } = this;
    await this.settle();
    await this.stopFor(run.active.filter(({ kind }) => kind === 'container'));
    const surplus = run.request.changes.filter((one) => one.code === NOT_IN_BACKUP);
    for (const change of surplus.filter(isActiveChange)) {
      await run.applyChange(change, async () => {
        const found = this.existing(change.id);
        await this.stopped.drop(change.id);
        if (found !== undefined) {
          const { on, name, value } = found;
          await stopContainer(on.engine, name, name);
          const policy = policyToStayStopped(value);
          if (policy !== undefined)
            await setRestartPolicy(on.engine, name, policy, run.context.signal);
        }
        return 'Stopped, because it is not in the backup.';
      });
    }
  }

  existing(id: string): Member | undefined {
    return this.before.find((one) => one.id === id);
  }

  canRecreate(id: string): boolean {
    const found = this.existing(id);
    return found !== undefined && !isTransient(found.value);
  }

  isStopped(id: string): boolean {
    return this.stopped.find(id) !== undefined;
  }

  waitsForData(id: string): boolean {
    return (this.stopped.find(id)?.unfinished.length ?? 0) > 0;
  }

  /** Records that a container is as it should be. */
  release(id: string): Promise<void> {
    return this.stopped.drop(id);
  }

  /** Reports a container that does not start, as a failure of its change or of those that stopped it. */
  async giveUp({ id, name, change }: PlannedMember, reason: string): Promise<void> {
    const { results, active, context } = this.run;
    context.log.error(`${name} was not started: ${reason}`);
    if (change !== undefined && !results.has(change.id)) {
      results.failed(change.id, `It was not started: ${reason}`);
      return this.release(id);
    }
    const cause = active.find((one) => this.stops(one, id) && results.isDone(one.id));
    if (cause !== undefined) {
      results.failed(cause.id, `It was restored, but ${name} did not start again: ${reason}`);
    }
  }

  /** Says which containers stay stopped, and what to do. */
  get advice(): string | undefined {
    return halfRestoredText(this.stopped.entries);
  }

  /** Starts the containers that a run that ended early has left stopped, if their data is complete. */
  async abort(): Promise<void> {
    await this.settle();
    for (const { id, name, on } of this.before) {
      if (!this.isStopped(id) || this.waitsForData(id)) continue;
      try {
        await startContainer(on.engine, name, name);
        await this.release(id);
      } catch (error) {
        this.run.context.log.error(`${name} could not be started again: ${messageOf(error)}`);
      }
    }
  }

  async close(): Promise<void> {
    const { advice } = this;
    const { active, results, context } = this.run;
    if (advice !== undefined) {
      context.log.warn(advice);
      const failed = active.find(({ id }) => results.failure(id) !== undefined);
      if (failed !== undefined) results.appendMessage(failed.id, advice);
    }
    await this.stopped.close();
  }

  /** Stops containers, each before those that it needs. If one does not stop, its changes fail. */
  private async stopFor(changes: readonly PlannedChange[]): Promise<void> {
    const { run, stopped } = this;
    for (const { id, name, on, value } of [...this.before].reverse()) {
      const causes = changes.filter((one) => this.stops(one, id) && !run.results.has(one.id));
      if (causes.length === 0) continue;
      run.context.signal.throwIfAborted();
      run.context.progress({ phase: `Stopping ${name}` });
      if (!this.isStopped(id) && !isOneOff(value)) {
        await stopped.record([{ id, name, unfinished: [] }]);
      }
      await stopContainer(on.engine, name, name).catch((error: unknown) => {
        for (const cause of causes) run.fail(cause.id, error);
      });
    }
  }

  /** The plan replaces these containers. */
  private async removeUsers(volume: PlannedChange): Promise<void> {
    const node = this.run.nodeOf(this.run.definition(volume.id));
    for (const { name, value, on, node: from } of [...this.before].reverse()) {
      if (from !== node || !containerVolumes(value).includes(volume.name)) continue;
      await stopContainer(on.engine, name, name);
      await removeEngineObject(on.engine, `/containers/${name}`, { force: true, v: false });
    }
  }

  /** Records which data is complete. Only "replace" repairs what an earlier restore left. */
  private async settle(): Promise<void> {
    const { results, request } = this.run;
    if (this.advice === undefined) return;
    const complete = request.changes
      .filter(({ id, chosen, action }) => results.isDone(id) || (chosen && action === 'leave'))
      .filter((change) => writesData(change) && this.run.definition(change.id).node !== undefined)
      .flatMap((change) => {
        const id = this.targetIdOf(change);
        const isReplaced = conflictPolicyOf(request.choices, change.id) === 'replace';
        return isReplaced || !this.inherited.includes(id) ? id : [];
      });
    await this.stopped.record(
      this.stopped.entries.map((entry) => ({
        ...entry,
        unfinished: entry.unfinished.filter((id) => !complete.includes(id)),
      })),
    );
  }

  private stops(change: PlannedChange, container: string): boolean {
    if (change.stopsContainers === undefined) return false;
    const node = this.run.nodeOf(this.run.definition(change.id));
    return change.stopsContainers.some((one) => definitionId('container', one, node) === container);
  }

  private targetIdOf({ id, target }: PlannedChange): string {
    const definition = this.run.definition(id);
    return definitionId(definition.kind, target ?? definition.name, this.run.nodeOf(definition));
  }
}
