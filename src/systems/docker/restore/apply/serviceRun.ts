import { stopsOf } from '../../../../core/model/changeGuards';
import type { PlannedChange } from '../../../../core/model/plan';
import { isActiveChange } from '../../../../core/model/restoreChoices';
import { type Definition, definitionId, findDefinition } from '../../archive/layout';
import { isKeptStopped, staysFinished } from '../../changes/idlePrograms';
import { isFinished, isJob, restartConditionOf } from '../../objects/serviceMode';
import { serviceDependencies, targetIds, TargetNames } from '../../swarm/restore/applyObjects';
import { applyService, deleteService, type ServiceStart } from '../../swarm/restore/applyService';
import { managerOf } from '../../swarm/restore/holdServices';
import { placeService } from '../../swarm/restore/placement';
import { awaitDatabases, ownerOf, serversIn } from './awaitDatabases';
import type { ImageRun } from './imageRun';
import { awaitServices } from './reportTasks';
import type { RunState } from './runState';

const nameOf = ({ name, target }: PlannedChange) => target ?? name;

/** Swarm starts no task in a slot whose history has an ended one with the same spec. A job runs with each update. */
function mayHaveEndedTask(saved: Definition, live: Definition | undefined): boolean {
  const hasEnded = isFinished(saved) || isFinished(live) || restartConditionOf(saved) === 'none';
  return hasEnded && !isJob(saved);
}

/**
 * The part of a restore that concerns services:
 *
 *     change those that are stopped for data → (the marks end) → start the databases, until they answer
 *     → start the others → update those that have kept running
 *
 * Swarm reverts only rolling updates. A service that is changed without tasks has none, so it keeps the backup's spec.
 */
export class ServiceRun {
  /** The services that were stopped for a change, and have started again. */
  readonly released: { change: string; name: string }[] = [];
  private readonly changes: PlannedChange[];

  constructor(
    private readonly run: RunState,
    private readonly images: ImageRun,
  ) {
    this.changes = run.request.changes
      .filter((change) => change.kind === 'service' && isActiveChange(change))
      // A deleted service frees its ports.
      .toSorted((a, b) => Number(b.action === 'delete') - Number(a.action === 'delete'));
  }

  /** Call it before the marks end. After a crash, whatever starts these services then starts the backup's release. */
  async changeStopped(): Promise<void> {
    const { run } = this;
    const ready = this.changes.filter((change) => {
      const places = this.stoppedFor(nameOf(change));
      return places.length > 0 && places.every(({ id }) => run.isWritten(id));
    });
    if (ready.length === 0) return;
    await run.readTargetAgain();
    for (const change of ready) await this.write(change, 'held');
  }

  async restore(): Promise<void> {
    const { run } = this;
    const pending = this.changes.filter(({ id }) => !run.results.has(id));
    for (const change of pending.filter(({ action }) => action === 'delete'))
      await this.writeUnlessWaiting(change);
    const stopped = [...run.active.flatMap((change) => stopsOf(change).stops ?? []), ...run.moved];
    const written = pending.filter(({ action }) => action !== 'delete');
    const all = [...new Set([...stopped, ...written.map(nameOf)])];
    const servers = serversIn(run, all);
    const databases = [...new Set(Object.keys(servers).map(ownerOf))];
    const others = all.filter((name) => !databases.includes(name));
    const isRolling = (name: string) =>
      !stopped.includes(name) && this.changeOf(name)?.action === 'update';
    const rolling = others.filter(isRolling);
    const starting = others.filter((name) => !isRolling(name));

    await this.start(databases);
    if (others.length > 0) await awaitDatabases(run, serversIn(run, await this.running(databases)));
    await this.start(starting);
    if (rolling.length > 0) await this.running(starting);
    await this.start(rolling);
    if (rolling.length > 1) await this.repeatReverted(rolling);
  }

  /** Waits for these services, and returns those that have a running task. */
  private async running(names: readonly string[]): Promise<string[]> {
    const states = await awaitServices(this.run, names.filter(this.isMeantToRun));
    return states.flatMap(({ name, running }) => (running > 0 ? name : []));
  }

  private readonly isMeantToRun = (name: string): boolean => {
    const change = this.changeOf(name);
    if (change === undefined) return true;
    if (change.action === 'delete' || !this.run.results.isDone(change.id)) return false;
    return this.startOf(change) === 'running';
  };

  /** A release may need the matching release of another service, which it has found only in part. */
  private async repeatReverted(names: readonly string[]): Promise<void> {
    const states = await awaitServices(this.run, names.filter(this.isMeantToRun));
    for (const { name, isReverted } of states) {
      const change = this.changeOf(name);
      if (isReverted && change) await this.apply(change, 'running').catch(() => undefined);
    }
  }

  private async start(names: readonly string[]): Promise<void> {
    if (names.length === 0) return;
    const { replacement } = this.run.request;
    for (const change of names.flatMap((name) => this.changeOf(name) ?? []))
      await this.writeUnlessWaiting(change);
    const problems = await replacement.release(names.map((name) => definitionId('service', name)));
    for (const name of names) {
      const id = definitionId('service', name);
      const waits = problems.has(id) || replacement.waitsFor({ id, places: [] }).length > 0;
      if (waits || this.changeOf(name) !== undefined) continue;
      for (const { id: change, kind } of this.stoppedFor(name))
        if (kind === 'volume') this.released.push({ change, name });
    }
  }

  private async writeUnlessWaiting(change: PlannedChange): Promise<void> {
    const { run } = this;
    if (run.results.has(change.id)) return;
    const id = definitionId('service', nameOf(change));
    const waits =
      change.action === 'delete'
        ? run.request.replacement.waitsFor({ id, places: [] }).length > 0
        : run.waitsForData({ ...run.definition(change.id), id }, change);
    if (waits) run.results.notReached(change.id, 'Its data is half restored.');
    await this.write(change, 'running');
  }

  private async write(change: PlannedChange, start: 'held' | 'running'): Promise<void> {
    const { run } = this;
    const needed =
      change.action === 'delete' ? [] : serviceDependencies(run.definition(change.id), run.source);
    // The plan has already found that the service works without the objects that can't be restored.
    const failed = run.active.find(
      ({ id }) => needed.includes(id) && run.results.failure(id) !== undefined,
    );
    if (failed !== undefined) {
      const reason = run.results.failure(failed.id) ?? '';
      run.results.notReached(change.id, `${failed.id} failed: ${reason}`);
    }
    await run.applyChange(change, () => this.apply(change, start));
  }

  private async apply(change: PlannedChange, start: 'held' | 'running'): Promise<string> {
    const { run } = this;
    const { source, live, request, planning, context } = run;
    if (change.action === 'delete') {
      const added = findDefinition(live.target.definitions, 'service', change.name);
      if (added !== undefined) await deleteService(managerOf(live.reached), added, context.signal);
      await request.replacement.forget(change.id);
      return 'Deleted, because it is not in the backup.';
    }
    const definition = placeService(run.definition(change.id), planning).placed;
    const ids = targetIds(source, live, new TargetNames(request.changes), request.choices);
    const wanted = this.startOf(change);
    const later = this.changes.filter((other) => other !== change && !run.results.has(other.id));
    const runsOther = await this.images.restoreTag(change, definition);
    return applyService({ ...run.changeTask(change), definition }, ids, {
      start: wanted === 'running' ? start : wanted,
      isRepeated:
        runsOther || mayHaveEndedTask(definition, planning.findLive('service', nameOf(change))),
      yielding: later.map(nameOf),
    });
  }

  private startOf({ id }: PlannedChange): ServiceStart {
    const { planning } = this.run;
    const service = this.run.definition(id);
    if (isKeptStopped(service, planning.choices)) return 'stopped';
    return staysFinished(service, planning) ? 'finished' : 'running';
  }

  private changeOf(name: string): PlannedChange | undefined {
    return this.changes.find((change) => nameOf(change) === name);
  }

  /** Lists the changes of data for which a service is stopped. */
  private stoppedFor(name: string): PlannedChange[] {
    return this.run.active.filter(
      (change) => change.kind !== 'service' && stopsOf(change).stops?.includes(name),
    );
  }
}
