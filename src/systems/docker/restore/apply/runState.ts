import { coreErrors, isCancellation, messageOf } from '../../../../core/errors';
import type { PlannedChange } from '../../../../core/plan';
import type { ItemisedAdapter, RunContext } from '../../../../core/ports';
import { isActiveChange } from '../../../../core/restoreChoices';
import type { NodeEngine } from '../../cluster/engines';
import { RunHelpers } from '../../cluster/helperContainers';
import type { Definition } from '../../archive/layout';
import type { DockerConnections } from '../../connections';
import type { LiveSecrets } from '../folders/targetFolders';
import type { RestoreSource } from '../model';
import { targetNodeFor } from '../plan/planner';
import { readTarget, type LiveTarget } from '../target';
import { RestoreResults } from './results';
import { NOT_IN_BACKUP } from '../../compose/projects/changeKinds';

export type ApplyRequest = Parameters<ItemisedAdapter['applyChanges']>[0];

/** What all parts of a running restore share. */
export class RunState {
  readonly results: RestoreResults;
  /** The changes that restore an object of the backup. */
  readonly active: PlannedChange[];
  readonly helpers: RunHelpers;
  /** Found before a machine's first folder is written, because that can change Compose files. */
  readonly liveSecrets: LiveSecrets = new Map();
  /** Set when the backup's head has been read. */
  source!: RestoreSource;
  live!: LiveTarget;

  constructor(
    readonly swarm: DockerConnections,
    readonly request: ApplyRequest,
    readonly context: RunContext,
  ) {
    this.results = new RestoreResults(request.changes);
    this.active = request.changes.filter(
      (one) => isActiveChange(one) && one.code !== NOT_IN_BACKUP,
    );
    this.helpers = new RunHelpers(swarm.journals, 'restore', context.log);
  }

  async readTargetAgain(): Promise<void> {
    const { swarm, context } = this;
    this.live = await readTarget(await swarm.reach(context.signal, context.log), context);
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
    try {
      this.results.done(id, await apply());
    } catch (error) {
      this.fail(id, error);
    }
  }

  /** Records why a change failed. @throws the error, if the run was cancelled */
  fail(id: string, error: unknown): void {
    if (this.context.signal.aborted || isCancellation(error)) throw error;
    this.context.log.error(`${id}: ${messageOf(error)}`);
    this.results.failed(id, messageOf(error));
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
