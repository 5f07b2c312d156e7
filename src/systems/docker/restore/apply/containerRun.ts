import { isCancellation, messageOf } from '../../../../core/errors';
import { stopsOf } from '../../../../core/model/changeGuards';
import type { PlannedChange } from '../../../../core/model/plan';
import type { PlaceUser } from '../../../../core/model/restoreRecord';
import { isActiveChange } from '../../../../core/model/restoreChoices';
import { takenAddressText } from '../../objects/containers/addresses';
import { applyContainer, type NodeChangeTask } from '../../compose/containers/apply';
import { referencedContainers, containerVolumes } from '../../objects/containers/references';
import {
  beginReplaceJournal,
  isContainerPaused,
  pauseContainer,
  startContainer,
  type ReplaceJournal,
} from '../../compose/containers/replace';
import { neededToRun } from '../../inventory/containerScope';
import type { RunState } from './runState';
import { containerStateOf } from '../../inventory/heldState';
import { containerUser } from '../../compose/projects/hold';
import { isTransient, sortByDependencies } from '../../objects/containers/order';
import { awaitDatabases, ownerOf, serversIn } from './awaitDatabases';
import { removeEngineObject } from '../../helperContainers/helperContainers';
import { usersToHold } from '../places/plannedData';
import {
  changesOnlyState,
  DATA_NOT_RESTORED,
  displacesContainer,
  isHeldBack,
  SECOND_WRITER,
  KEPT_STOPPED,
} from '../../compose/projects/changeKinds';
import { StartConditions, type Member } from '../../compose/projects/conditions';
import { isAwaitedBy, keepsRunning } from '../../compose/projects/dependsOn';
import { inOrder, startsAfter } from '../../compose/projects/inOrder';
import { liveMembers } from '../../compose/projects/members';
import { plannedMembers, type PlannedMember } from './plannedMembers';
import { knownContainerNames } from '../../compose/projects/users';
import { textAt } from '../../../shared/jsonValues';

/** The part of a restore that concerns containers that belong to no service. */
export class ContainerRun {
  /** The containers before the restore. */
  private before: Member[] = [];
  /** The IDs of those that ran, and are held. */
  private readonly stopped = new Set<string>();
  private members: PlannedMember[] = [];
  /** The containers that have a new ID. */
  private readonly displaced: PlannedMember[] = [];
  private replacing: Promise<ReplaceJournal> | undefined;

  constructor(private readonly run: RunState) {}

  /** Call it before anything is changed. */
  begin(): void {
    const { run } = this;
    this.members = plannedMembers(run);
    this.before = sortByDependencies(liveMembers(run.live, knownContainerNames(run.planning)));
    this.noteStopped(
      usersToHold(
        run.active.filter(({ kind }) => kind !== 'container'),
        run.planning,
        run.live,
      ),
    );
  }

  /** The plan replaces the containers of a volume that is created again. */
  async removeUsersOf(volume: PlannedChange): Promise<void> {
    const node = this.run.nodeOf(this.run.definition(volume.id));
    for (const { name, value, on, node: from } of this.before.toReversed()) {
      if (from !== node || !containerVolumes(value).includes(volume.name)) continue;
      await removeEngineObject(on.engine, 'container', name, { force: true, v: false });
    }
  }

  /** Restores the chosen containers and starts the stopped ones, each after those that it needs. */
  async restore(): Promise<void> {
    const { run } = this;
    await this.makeWay();
    const conditions = new StartConditions(this.members, run.context);
    // New containers take turns, because they can share an image to tag or an empty volume to fill.
    const mayBeCreated = ({ change, value }: PlannedMember) =>
      change !== undefined || referencedContainers(value, new Map()).length > 0;
    const waitsFor = (member: PlannedMember, earlier: PlannedMember) =>
      startsAfter(member, earlier) || (mayBeCreated(member) && mayBeCreated(earlier));
    const bringBack = async (member: PlannedMember) => {
      try {
        await this.bringBack(member, conditions);
        if (this.displaced.includes(member)) await this.keepPaused(member);
      } catch (error) {
        if (run.context.signal.aborted || isCancellation(error)) throw error;
        conditions.markUnstarted(member);
        await this.giveUp(member, messageOf(error));
      }
    };
    const [first, clients] = this.databasesFirst();
    await inOrder(first, waitsFor, bringBack);
    const started = first.filter((member) => !conditions.isUnstarted(member));
    await awaitDatabases(
      run,
      serversIn(
        run,
        started.filter(this.starts).map(({ name }) => name),
      ),
    );
    await inOrder(clients, waitsFor, bringBack);
    // Reported last, so that the containers that need these are created too.
    for (const { id, code, reason = '' } of run.active) {
      if (code === DATA_NOT_RESTORED && run.results.isDone(id))
        run.results.failed(id, `Created. ${reason}`);
    }
  }

  /** Splits off the databases with what they need, if other containers of their projects start too. */
  private databasesFirst(): [PlannedMember[], PlannedMember[]] {
    const starting = this.members.filter(this.starts);
    const names = starting.map(({ name }) => name);
    const owners = Object.keys(serversIn(this.run, names)).map(ownerOf);
    const first = new Set(starting.filter(({ name }) => owners.includes(name)));
    // The loop also visits what it adds.
    for (const member of first) {
      const earlier = this.members.slice(0, this.members.indexOf(member));
      for (const other of earlier) if (startsAfter(member, other)) first.add(other);
    }
    const stacks = [...first].map(({ stack }) => stack);
    if (!starting.some((member) => !first.has(member) && stacks.includes(member.stack)))
      return [[], this.members];
    return [
      this.members.filter((member) => first.has(member)),
      this.members.filter((member) => !first.has(member)),
    ];
  }

  private readonly starts = (member: PlannedMember): boolean =>
    member.change
      ? keepsRunning(member) && !isHeldBack(member.change)
      : this.stopped.has(member.id);

  /** Stops what is in the way of the containers that are replaced, and deletes those that the backup lacks. */
  private async makeWay(): Promise<void> {
    const { run } = this;
    const changes = run.active.filter(
      ({ id, kind }) => kind === 'container' && !run.results.has(id),
    );
    const users = usersToHold(changes, run.planning, run.live);
    await run.request.replacement.hold(users);
    this.noteStopped(users);
    for (const change of run.request.changes.filter(isActiveChange)) {
      if (change.kind !== 'container' || change.action !== 'delete') continue;
      const found = this.existing(change.id);
      // Going back must find it as it was.
      if (found && run.waitsForData(found, undefined))
        run.results.notReached(change.id, 'Its data is half restored.');
      await run.applyChange(change, async () => {
        if (found) await this.delete(found);
        return 'Deleted, because it is not in the backup.';
      });
    }
  }

  private async delete(container: Member): Promise<void> {
    const { on, name, value } = container;
    // This gives it the time to end that its settings ask for.
    await this.run.request.replacement.hold([containerUser(container, on, [])]);
    const id = textAt(value, 'Id') ?? name;
    await removeEngineObject(on.engine, 'container', id, { force: true, v: false });
    await this.run.request.replacement.forget(container.id);
  }

  private noteStopped(users: readonly PlaceUser[]): void {
    for (const user of users) if (containerStateOf(user)?.running) this.stopped.add(user.id);
  }

  private existing(id: string): Member | undefined {
    return this.before.find((one) => one.id === id);
  }

  /** Stops a container, so that its release does not start it. */
  private async keepStopped(id: string): Promise<void> {
    const found = this.existing(id);
    if (found === undefined) return;
    const user = containerUser(found, found.on, []);
    const state = { ...user.state, running: false };
    await this.run.request.replacement.hold([{ ...user, state }]);
    this.stopped.delete(id);
  }

  /** Reports a container that does not start, as a failure of its change or of one that stopped it. */
  private async giveUp({ id, name, change }: PlannedMember, reason: string): Promise<void> {
    const { results, active, context } = this.run;
    context.log.error(`${name} was not started: ${reason}`);
    if (change !== undefined && !results.has(change.id)) {
      results.failed(change.id, `It was not started: ${reason}`);
      // The existing one may be a newer version, which does not fit the restored data.
      if (this.stopped.has(id)) await this.keepStopped(id);
      return;
    }
    const cause = active.find(
      (done) =>
        results.isDone(done.id) &&
        stopsOf(done).stopsContainers?.some((stopped) => id.endsWith(`/${stopped}`)),
    );
    if (cause !== undefined)
      results.failed(cause.id, `It was restored, but ${name} did not start again: ${reason}`);
  }

  /** @throws if the container should run, and does not */
  private async bringBack(member: PlannedMember, conditions: StartConditions): Promise<void> {
    const { run } = this;
    const { id, on, change } = member;
    const failed = change && this.failedDependency(change);
    if (change && failed !== undefined) run.results.notReached(change.id, failed);
    const isPending = change !== undefined && !run.results.has(change.id);
    const starts = isPending ? keepsRunning(member) && !isHeldBack(change) : this.stopped.has(id);
    if (run.waitsForData(member, change)) {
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
      if (run.results.isDone(change.id)) return;
    }
    if (this.isDetached(member)) await this.attachAgain(member);
    else if (this.stopped.has(id)) {
      const problem = (await run.request.replacement.release([id])).get(id);
      if (problem !== undefined) throw new Error(problem);
    } else if (change?.action === 'create') conditions.markUnstarted(member);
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
    if (change.code === KEPT_STOPPED) return `${message} It is kept stopped.`;
    if (starts || change.action === 'update') return message;
    if (change.code === SECOND_WRITER) return 'Created, and not started: its data is in use.';
    if (!isAwaitedBy(member, this.members)) return 'Created, and not started: it was stopped.';
    return member.mayRun ? message : 'Created, and not started: it had completed.';
  }

  /** Whether an existing container refers to one that was replaced. The engine has stored that one's ID. */
  private isDetached({ id, node, value }: PlannedMember): boolean {
    const references = referencedContainers(value, new Map());
    const found = this.existing(id);
    return (
      found !== undefined &&
      !isTransient(found.value) &&
      this.displaced.some((one) => one.node === node && references.includes(one.name))
    );
  }

  /** Creates an existing container again, with its own settings. */
  private async attachAgain(member: PlannedMember): Promise<void> {
    const definition = this.existing(member.id);
    if (definition === undefined) return;
    const { id, kind, name } = definition;
    const change = { id, kind, name, action: 'update', chosen: true } as const;
    const task = { ...this.taskBase(), change, definition, on: member.on };
    await applyContainer({ ...task, changes: [], choices: {} }, this.stopped.has(id));
    this.displaced.push(member);
  }

  /** A container that takes the place of a paused one is paused too. */
  private async keepPaused({ id, on, name }: PlannedMember): Promise<void> {
    if (isContainerPaused(this.existing(id)?.value)) await pauseContainer(on.engine, name, name);
  }

  /** Containers that could not be put back stay in the journal for the next run. */
  async close(): Promise<void> {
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
