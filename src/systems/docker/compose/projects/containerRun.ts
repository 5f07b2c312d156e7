import { setTimeout as sleep } from 'node:timers/promises';
import { isCancellation, messageOf } from '../../../../core/errors';
import type { PlannedChange } from '../../../../core/plan';
import { objectAt } from '../../../shared/jsonValues';
import { takenAddressText } from '../../containers/addresses';
import { applyContainer, type NodeChangeTask } from '../../containers/apply';
import { referencedContainers } from '../../containers/references';
import {
  beginReplaceJournal,
  inspectContainer,
  startContainer,
  type ReplaceJournal,
} from '../../containers/replace';
import { neededToRun } from '../../containers/scope';
import type { RunState } from '../../restore/apply/runState';
import {
  changesOnlyState,
  DATA_NOT_RESTORED,
  displacesContainer,
  isHeldBack,
  SECOND_WRITER,
} from './changeKinds';
import { StartConditions } from './conditions';
import { isAwaitedBy, keepsRunning } from './dependsOn';
import { plannedMembers, type PlannedMember } from './members';
import { Standstill } from './standstill';

/** Most containers that can't start have exited after this time. */
const START_CHECK_DELAY_MS = 500;

/** The part of a restore that concerns containers that belong to no service. */
export class ContainerRun {
  readonly standstill: Standstill;
  private members: PlannedMember[] = [];
  /** The containers that have a new ID. */
  private readonly displaced: PlannedMember[] = [];
  private readonly started: PlannedMember[] = [];
  private replacing: Promise<ReplaceJournal> | undefined;

  constructor(private readonly run: RunState) {
    this.standstill = new Standstill(run);
  }

  /** Stops the containers that use the data and networks that change. Call it before any of these is written. */
  async stop(): Promise<void> {
    this.members = plannedMembers(this.run);
    await this.standstill.begin();
  }

  /** Restores the chosen containers and starts the stopped ones, each after those that it needs. */
  async restore(): Promise<void> {
    const { run, standstill } = this;
    await standstill.stopForContainers();
    if (this.members.some(({ change }) => change !== undefined)) await run.readTargetAgain();
    const conditions = new StartConditions(this.members, run.context);
    for (const member of this.members) {
      try {
        await this.bringBack(member, conditions);
      } catch (error) {
        if (run.context.signal.aborted || isCancellation(error)) throw error;
        conditions.markUnstarted(member);
        await standstill.giveUp(member, messageOf(error));
      }
    }
    // Reported last, so that the containers that need these are created too.
    for (const { id, code, reason = '' } of run.active) {
      if (code === DATA_NOT_RESTORED && run.results.isDone(id))
        run.results.failed(id, `Created. ${reason}`);
    }
    await this.reportEarlyExits();
  }

  /** @throws if the container should run, and does not */
  private async bringBack(member: PlannedMember, conditions: StartConditions): Promise<void> {
    const { run, standstill } = this;
    const { id, name, on, change } = member;
    const failed = change && this.failedDependency(change);
    if (change && failed !== undefined) run.results.notReached(change.id, failed);
    const isPending = change !== undefined && !run.results.has(change.id);
    const starts = isPending
      ? keepsRunning(member) && !isHeldBack(change)
      : standstill.isStopped(id);
    if (standstill.waitsForData(id)) {
      if (change) run.results.notReached(change.id, 'Its data may be half restored.');
      conditions.markUnstarted(member);
      return;
    }
    const obstacle = starts ? await conditions.obstacleOf(member) : undefined;
    if (obstacle !== undefined) throw new Error(`${obstacle}. See its log, then restore again.`);
    const taken = starts
      ? await takenAddressText(member, on.engine, run.context.signal)
      : undefined;
    if (taken !== undefined) {
      // The advice needs a container to start.
      if (isPending && change.action === 'create') await this.apply(member, change, false);
      throw new Error(taken);
    }
    if (isPending) {
      await run.applyChange(change, () => this.apply(member, change, starts));
      if (run.results.isDone(change.id)) return standstill.release(id);
    }
    if (this.isDetached(member)) await this.attachAgain(member);
    else if (standstill.isStopped(id)) await startContainer(on.engine, name, name);
    else if (change !== undefined && change.action === 'create') conditions.markUnstarted(member);
    await standstill.release(id);
  }

  /** Only failed changes count: the plan has found that the container works without what can't be restored. */
  private failedDependency(change: PlannedChange): string | undefined {
    const { results, active, source } = this.run;
    const failed = neededToRun(this.run.definition(change.id), source.definitions).find(
      ({ id }) => results.failure(id) !== undefined && active.some((one) => one.id === id),
    );
    return failed && `It needs ${failed.id}, which failed.`;
  }

  private async apply(member: PlannedMember, change: PlannedChange, starts: boolean) {
    let message = 'Started.';
    if (changesOnlyState(change)) await startContainer(member.on.engine, member.name, member.name);
    else message = await applyContainer(this.nodeTask(change), starts);
    if (displacesContainer(change, this.run.request)) this.displaced.push(member);
    if (starts) this.started.push(member);
    if (starts || change.action === 'update') return message;
    if (change.code === SECOND_WRITER) return 'Created, and not started: its data is in use.';
    return isAwaitedBy(member, this.members)
      ? message
      : 'Created, and not started: it was stopped.';
  }

  /** Whether an existing container refers to one that was replaced. The engine has stored that one's ID. */
  private isDetached({ id, node, value }: PlannedMember): boolean {
    const references = referencedContainers(value, new Map());
    return (
      this.standstill.canRecreate(id) &&
      this.displaced.some((one) => one.node === node && references.includes(one.name))
    );
  }

  /** Creates an existing container again, with its own settings. */
  private async attachAgain(member: PlannedMember): Promise<void> {
    const definition = this.standstill.existing(member.id);
    if (definition === undefined) return;
    const { id, kind, name } = definition;
    const change = { id, kind, name, action: 'update', chosen: true } as const;
    const task = { ...this.taskBase(), change, definition, on: member.on };
    await applyContainer({ ...task, changes: [], choices: {} }, this.standstill.isStopped(id));
    this.displaced.push(member);
  }

  private async reportEarlyExits(): Promise<void> {
    if (this.started.length === 0) return;
    await sleep(START_CHECK_DELAY_MS, undefined, { signal: this.run.context.signal });
    for (const { on, name, change } of this.started) {
      const state = objectAt(await inspectContainer(on.engine, name), 'State');
      if (change === undefined || (state.Running === true && state.Restarting !== true)) continue;
      const note = `It ended with exit code ${Number(state.ExitCode)}: see its log.`;
      this.run.results.appendMessage(change.id, note);
    }
  }

  /** Containers that could not be put back or started stay in the journals for the next run. */
  async close(): Promise<void> {
    await this.standstill.close();
    const journal = await this.replacing?.catch(() => undefined);
    if (journal === undefined) return;
    if (journal.entries.length === 0) await journal.clear();
    else journal.leaveForCleanup();
  }

  nodeTask(change: PlannedChange): NodeChangeTask {
    const definition = this.run.definition(change.id);
    return { ...this.taskBase(), change, definition, on: this.run.engineOf(definition) };
  }

  private taskBase(): Omit<NodeChangeTask, 'change' | 'definition' | 'on'> {
    const { source, live, helpers, context, request, swarm } = this.run;
    const journal = () => (this.replacing ??= beginReplaceJournal(swarm.journals, context.log));
    return {
      source,
      live,
      helpers,
      context,
      changes: request.changes,
      choices: request.choices,
      journal,
    };
  }
}
