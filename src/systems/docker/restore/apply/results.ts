import { defined } from '../../../../core/util/defined';
import type { PlannedChange } from '../../../../core/model/plan';
import type { ChangeResult } from '../../../../core/model/model';
import { isActiveChange, staysMissing } from '../../../../core/model/restoreChoices';
import { failedWrite } from '../../../shared/objects/outcomes';
import { definitionId } from '../../archive/layout';
import type { PlanInput, RestoreSource, VolumeState } from '../../changes/model';
import { compareObjects } from '../plan/planner';
import { isUnnamedVolume } from '../../inventory/unnamedVolumes';
import { isMountedByName, unnamedMountText, UNKNOWN_SERVICE_NOTE } from '../../changes/unnamed';
import { changesOnlyState } from '../../compose/projects/changeKinds';
import { backupNodeNames, nodeRemovalText, targetNodeFor } from '../../changes/targetNode';
import { volumeStateId } from '../../changes/decideVolume';

/** Collects the result of each chosen change. */
export class RestoreResults {
  private readonly byId = new Map<string, ChangeResult>();
  private readonly chosen: readonly PlannedChange[];

  constructor(changes: readonly PlannedChange[]) {
    // What stays missing is neither done nor unchanged. The plan has named it.
    this.chosen = changes.filter((change) => change.chosen && !staysMissing(change));
    for (const change of this.chosen) if (!isActiveChange(change)) this.set(inactiveResult(change));
  }

  /** The number of results so far. */
  get count(): number {
    return this.byId.size;
  }

  has(id: string): boolean {
    return this.byId.has(id);
  }

  isDone(id: string): boolean {
    return this.byId.get(id)?.result === 'done';
  }

  /** Returns why a change was not applied. Undefined if it was applied or is still pending. */
  failure(id: string): string | undefined {
    const found = this.byId.get(id);
    const isMissing = found?.result === 'failed' || found?.result === 'notReached';
    return isMissing ? (found.message ?? '') : undefined;
  }

  done(id: string, message: string): void {
    this.set({ id, result: 'done', message });
  }

  failed(id: string, message: string): void {
    this.set({ id, result: 'failed', message });
  }

  /** Unlike `failed`, it allows for a write that the engine has carried out without a response. */
  writeFailed(id: string, error: unknown): void {
    this.set({ id, ...failedWrite(error) });
  }

  hasUnknown(): boolean {
    return this.soFar().some(({ isUnknown }) => isUnknown);
  }

  /** Marks a change as not reached, unless it already has a result. */
  notReached(id: string, message: string): void {
    if (!this.has(id)) this.set({ id, result: 'notReached', message });
  }

  /** Appends to the message of a change's result. */
  appendMessage(id: string, more: string): void {
    const found = this.byId.get(id);
    if (found !== undefined)
      this.set({ ...found, message: `${found.message ?? ''} ${more}`.trim() });
  }

  /** As `ChangeResult.problem`. */
  addProblem(id: string, problem: string | undefined): void {
    const found = this.byId.get(id);
    if (found !== undefined && problem !== undefined)
      this.set({ ...found, problem: `${found.problem ?? ''} ${problem}`.trim() });
  }

  addDifference(id: string, difference: string): void {
    const found = this.byId.get(id);
    if (found !== undefined) this.set({ ...found, difference });
  }

  /** Marks all pending changes as not reached. */
  markRestNotReached(message: string): void {
    for (const { id } of this.chosen) this.notReached(id, message);
  }

  doneIds(): string[] {
    return [...this.byId.values()].flatMap(({ id, result }) => (result === 'done' ? [id] : []));
  }

  /** Returns all results in the order of the plan. */
  all(): ChangeResult[] {
    this.markRestNotReached('It was not in the backup.');
    return this.soFar();
  }

  soFar(): ChangeResult[] {
    return this.chosen.flatMap(({ id }) => this.byId.get(id) ?? []);
  }

  private set(result: ChangeResult): void {
    this.byId.set(result.id, result);
  }
}

/** Returns the result for a change that needs nothing done, or can't be applied. */
export function inactiveResult({ id, action, reason }: PlannedChange): ChangeResult {
  if (action === 'cannot') {
    return { id, result: 'notReached', ...defined({ message: reason }) };
  }
  const message = action === 'conflict' ? 'It differs from the backup, and was kept.' : reason;
  return { id, result: 'left', ...defined({ message }) };
}

/** Only these can be compared by their definitions alone. */
const DEFINED_KINDS = ['service', 'network', 'config'];

/** Returns the IDs of the chosen definitions that are as in the backup. */
export function equalObjects(
  input: Omit<PlanInput, 'facts'>,
  changes: readonly PlannedChange[],
): string[] {
  const isLeft = ({ chosen, action, kind, code }: PlannedChange) =>
    chosen && action === 'leave' && code === undefined && DEFINED_KINDS.includes(kind);
  const planned = new Set(changes.filter(isLeft).map(({ id }) => id));
  if (planned.size === 0) return [];
  const compared = compareObjects({ ...input, facts: { images: new Map(), contents: new Map() } });
  return compared.flatMap(({ id, action }) => (planned.has(id) && action === 'leave' ? id : []));
}

/**
 * Plans again against the current state. A change that is still needed is a difference.
 *
 * @param equal the IDs of the objects that needed no write
 */
export function checkApplied(
  input: Omit<PlanInput, 'facts'>,
  active: readonly PlannedChange[],
  equal: readonly string[],
  results: RestoreResults,
): void {
  const contents = new Map<string, VolumeState>();
  for (const { id, kind, name, target } of active) {
    const definition = input.source.definitions.find((one) => one.id === id);
    if (kind !== 'volume' || definition === undefined) continue;
    const node = targetNodeFor(definition.node ?? '', input)?.name ?? '';
    // The engine has accepted the whole content. Later writes by a service are not a failure of the restore.
    const targetId = definitionId('volume', target ?? name, node);
    contents.set(volumeStateId(id, targetId, input.source), 'same');
  }
  const replanned = compareObjects({ ...input, facts: { images: new Map(), contents } });
  const expected = new Set([...equal, ...results.doneIds()]);
  for (const change of replanned) {
    // `watchStarts` reports a container that has ended since its start.
    if (!expected.has(change.id) || change.action === 'leave' || changesOnlyState(change)) continue;
    const differences = change.differences?.join(', ') ?? change.reason ?? 'it does not exist';
    results.addDifference(change.id, `It differs from the backup: ${differences}.`);
  }
}

/** Adds to the last result of each lost node how to remove the node. */
export function reportLostNodes(input: PlanInput, results: RestoreResults): void {
  for (const name of backupNodeNames(input.source)) {
    const text = nodeRemovalText(name, input);
    const last = input.source.definitions.findLast(
      ({ id, node }) => node === name && results.isDone(id),
    );
    if (text !== undefined && last !== undefined) results.appendMessage(last.id, text);
  }
}

/** Adds to the results of unnamed volumes which service mounts them now. */
export function reportUnnamedMounts(
  source: RestoreSource,
  active: readonly PlannedChange[],
  results: RestoreResults,
): void {
  for (const { id, kind, name, target } of active) {
    if (kind !== 'volume' || !results.isDone(id)) continue;
    const user = source.manifest.volumes.find((one) => one.id === id)?.mountedBy;
    if (user === undefined) {
      if (isUnnamedVolume(target ?? name) && !isMountedByName(source.definitions, name))
        results.appendMessage(id, UNKNOWN_SERVICE_NOTE);
      continue;
    }
    const service = `service/${user.service}`;
    const isRestored = results.has(service) && results.failure(service) === undefined;
    results.appendMessage(id, unnamedMountText(user, isRestored));
  }
}
