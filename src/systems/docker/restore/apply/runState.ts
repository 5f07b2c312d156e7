import pLimit from 'p-limit';
import { coreErrors, isCancellation, messageOf, throwIfCancelled } from '../../../../core/errors';
import type { PlannedChange } from '../../../../core/model/plan';
import type { RunContext, PlaceAccess, PlaceWrite } from '../../../../core/ports';
import { isActiveChange } from '../../../../core/model/restoreChoices';
import { blockedPlaces } from '../../../../core/model/restoreRecord';
import { loadsInto } from '../../changes/loads';
import type { NodeEngine } from '../../cluster/engines';
import type { RunHelpers } from '../../helperContainers/runHelpers';
import type { DatabaseDump, Definition } from '../../archive/layout';
import type { DockerConnections } from '../../cluster/connections';
import { placeIdOf, placesNeededBy, placesUsedBy } from '../../changes/placeIds';
import { constrainService } from '../../cluster/stoppedServices';
import { isAbandoned, movesFor } from '../../swarm/restore/abandonedPlaces';
import { managerOf } from '../../swarm/restore/holdServices';
import { runningUsers } from '../places/runningUsers';
import { writesPlace } from '../places/plannedData';
import type { LiveSecrets } from '../folders/targetFolders';
import type { RestoreSource, Planning, TargetFacts } from '../../changes/model';
import { emptyPlanning } from '../plan/planner';
import { readTarget, type LiveTarget } from '../../changes/target';
import type { ApplyRequest } from '../request';
import { RestoreResults } from './results';
import type { ChangeTask } from '../../changes/changeTask';
import { stopsOf } from '../../../../core/model/changeGuards';
import { targetNodeFor } from '../../changes/targetNode';
import { replacesContainer } from '../../compose/projects/changeKinds';
import { containerUser } from '../../compose/projects/hold';
import { stoppedIds } from '../../compose/projects/stops';

/** What all parts of a running restore share. */
export class RunState {
  readonly results: RestoreResults;
  /** The changes that restore an object of the backup. */
  readonly active: PlannedChange[];
  readonly helpers: RunHelpers;
  /** Found before a machine's first folder is written, because that can change Compose files. */
  readonly liveSecrets: LiveSecrets = new Map();
  source: RestoreSource;
  /** Set when the backup's head has been read. */
  live!: LiveTarget;
  /** The places that were begun, by the IDs of their changes. */
  readonly writes = new Map<string, PlaceWrite>();
  /** The IDs of the dumps that were loaded. */
  readonly loaded = new Set<string>();
  /** The names of the services that have followed their data from a lost node. */
  readonly moved = new Set<string>();
  /** Places can end at the same time, and their services must move only once. */
  private readonly inTurn = pLimit(1);

  constructor(
    readonly swarm: DockerConnections,
    readonly request: ApplyRequest,
    readonly context: RunContext,
  ) {
    this.source = request.source;
    this.results = new RestoreResults(request.changes);
    this.active = request.changes.filter(
      (change) => isActiveChange(change) && change.action !== 'delete',
    );
    this.helpers = swarm.helpersFor('restore', context.log);
  }

  async readTargetAgain(): Promise<void> {
    const { swarm, context } = this;
    this.live = await readTarget(await swarm.reach(context.signal, context.log), context);
  }

  /** Answers questions about the backup and the target. It has no decisions. */
  get planning(): Planning {
    const { choices, payloads } = this.request;
    const facts: TargetFacts = { images: new Map(), contents: new Map() };
    return emptyPlanning({
      source: this.source,
      target: this.live.target,
      facts,
      choices,
      payloads,
    });
  }

  /** Call it before a change touches its volume, folder or file. @throws as `Replacement.begin` */
  async beginWriting(change: PlannedChange, look: PlaceAccess['look']): Promise<void> {
    const definition = this.definition(change.id);
    if (!writesPlace({ change, definition }, this)) return;
    const id = placeIdOf(definition, change.target, this.planning);
    const on = this.engineOf(definition);
    const access = {
      look,
      runningUsers: () => runningUsers(on, id, change, this.live.target.definitions),
    };
    this.writes.set(change.id, await this.request.replacement.begin(id, access));
  }

  /** The dumps that a place still waits for. */
  unloadedIn(place: string): DatabaseDump[] {
    const input = { source: this.source, target: this.live.target, choices: this.request.choices };
    return loadsInto(place, this.active, input).filter(({ id }) => !this.loaded.has(id));
  }

  isWritten(id: string): boolean {
    return this.results.isDone(id) && this.unloadedIn(id).length === 0;
  }

  /** A place stays half restored until the services that were stopped for it are those of the backup. */
  private awaitsServices(id: string): boolean {
    const { changes } = this.request;
    const stopped = changes.flatMap((change) =>
      change.id === id ? (stopsOf(change).stops ?? []) : [],
    );
    return changes.some(
      (change) =>
        change.kind === 'service' &&
        isActiveChange(change) &&
        stopped.includes(change.target ?? change.name) &&
        !this.results.isDone(change.id),
    );
  }

  /** Reports to the core the places whose changes are done. */
  completeWrites(): Promise<void> {
    return this.inTurn(() => this.completeDoneWrites());
  }

  private async completeDoneWrites(): Promise<void> {
    for (const [id, write] of this.writes) {
      if (!this.isWritten(id) || this.awaitsServices(id)) continue;
      await this.moveServices(id)
        .then(() => this.retireContainers(id))
        .then(() => write.complete())
        .catch((error: unknown) => this.results.failed(id, messageOf(error)));
      if (this.results.isDone(id)) this.writes.delete(id);
    }
  }

  /** Runs before a mark ends. After a crash, nothing then starts a container of another release on the restored data. */
  private async retireContainers(id: string): Promise<void> {
    const { changes, replacement } = this.request;
    const { target, engines } = this.live;
    const stopped = this.active.flatMap((change) =>
      change.id === id ? stoppedIds(change, this.nodeOf(this.definition(id))) : [],
    );
    const replaced = changes.filter(isActiveChange).flatMap((change) => {
      if (change.action === 'delete') return change.id;
      if (!replacesContainer(change)) return [];
      return placeIdOf(this.definition(change.id), change.target, this.planning);
    });
    const users = target.definitions.flatMap((live) => {
      const on = engines.get(live.node ?? '');
      const isRetired = stopped.includes(live.id) && replaced.includes(live.id);
      if (live.kind !== 'container' || on === undefined || !isRetired) return [];
      const user = containerUser(live, on, []);
      return { ...user, state: { ...user.state, running: false, policy: 'no', retries: 0 } };
    });
    await replacement.hold(users);
  }

  /** Runs before the mark on a lost node ends, so that no service can start there. */
  private async moveServices(id: string): Promise<void> {
    const { active, planning, live, context } = this;
    if (!isAbandoned(id, active, planning)) return;
    for (const { service, constraints } of movesFor(id, active, planning) ?? []) {
      await constrainService(managerOf(live.reached), service.name, constraints, context.signal);
      this.moved.add(service.name);
    }
  }

  /** Whether a container or a service of the target must not start. @param change the one that restores it */
  waitsForData(user: Definition, change: PlannedChange | undefined): boolean {
    const { changes, replacement } = this.request;
    const { definitions, records = [] } = this.live.target;
    const marked = blockedPlaces(records);
    if (marked.size === 0) return false;
    const places = change
      ? placesNeededBy(this.definition(change.id), marked, changes, this.planning)
      : placesUsedBy(user, marked, definitions);
    if (replacement.waitsFor({ id: user.id, places }).length === 0) return false;
    if (change) this.results.notReached(change.id, 'Its data is half restored.');
    return true;
  }

  /** Applies one change. A failure is recorded, and the other changes continue. */
  async applyChange({ id }: PlannedChange, apply: () => Promise<string>): Promise<void> {
    if (this.results.has(id)) return;
    this.context.progress({
      phase: `Restoring ${id}`,
      done: this.results.count,
      total: this.request.changes.length,
      unit: 'records',
    });
    throwIfCancelled(this.context.signal);
    try {
      this.results.done(id, await apply());
    } catch (error) {
      this.fail(id, error);
    }
  }

  changeTask(change: PlannedChange): ChangeTask {
    const { source, live, context, request } = this;
    const { id, kind } = change;
    const { choices, payloads } = request;
    const secretValue = kind === 'secret' ? (payloads[id] ?? source.secrets[id]) : undefined;
    const manager = managerOf(live.reached);
    const definition = this.definition(id);
    return { change, definition, source, live, manager, choices, secretValue, context };
  }

  /** Records why a change failed. @throws the error, if the run was cancelled */
  fail(id: string, error: unknown): void {
    this.results.writeFailed(id, error);
    if (this.context.signal.aborted || isCancellation(error)) throw error;
    this.context.log.error(`${id}: ${messageOf(error)}`);
  }

  /** Returns the name of the target's node for an object that belongs to a single node. */
  nodeOf({ node = '' }: Pick<Definition, 'node'>): string {
    const { source, live, request } = this;
    return (
      targetNodeFor(node, { source, target: live.target, choices: request.choices })?.name ?? node
    );
  }

  engineOf({ node: from = '' }: Pick<Definition, 'node'>): NodeEngine {
    const on = this.live.engines.get(this.nodeOf({ node: from }));
    if (on !== undefined) return on;
    throw coreErrors.planChanged({
      message: `The engine of ${from} is no longer connected.`,
    });
  }

  definition(id: string): Definition {
    const found = this.source.definitions.find((one) => one.id === id);
    if (found !== undefined) return found;
    throw coreErrors.planChanged({ message: `The backup does not contain ${id}.` });
  }
}
