import { setTimeout as sleep } from 'node:timers/promises';
import pLimit from 'p-limit';
import { messageOf } from '../../../core/errors';
import type { RunContext, UndoOutcome } from '../../../core/ports';
import { counted, truncatedListText } from '../../../text/figures';
import { listAt, textAt } from '../../shared/jsonValues';
import { isUnconfirmed } from '../../shared/objects/outcomes';
import { NAMESPACES } from '../cluster/survey';
import {
  type Cluster,
  isBeingDeleted,
  PARALLEL_REQUESTS,
  Refusal,
  uidOf,
} from '../cluster/cluster';
import { type Found, readAll } from '../cluster/readAll';
import { CLAIMS, CRDS, isCustom, VOLUMES } from '../objects/known';
import { lossesOf, readCascades } from './cascade';
import { deletePlanned, type Deletion, type PlannedDeletions } from './planDeletions';
import { isUnchanged } from './stored';

const WAIT_SECONDS = 90;

/**
 * A webhook without its server refuses every request. An operator must still run to remove its finalizers. A claim
 * waits for its pods, and a volume for its claim. What goes with another object would be made again before that. The undo
 * itself needs its rights to the end.
 */
const STAGES = [
  'webhooks',
  'custom',
  'other',
  'containers',
  'contents',
  'volumes',
  'access',
] as const;

function stageOf(
  { id, resource, object, isOwnAccess }: Deletion,
  contained: ReadonlySet<string>,
): (typeof STAGES)[number] {
  if (isOwnAccess) return 'access';
  if (/\.(admission|api)registration\.k8s\.io$/.test(resource.id)) return 'webhooks';
  if (resource.id === VOLUMES.id) return 'volumes';
  const isOwned = contained.has(id) && listAt(object.metadata, 'ownerReferences').length > 0;
  if (isCustom(resource) && !isOwned) return 'custom';
  if (contained.has(id)) return 'contents';
  return [NAMESPACES.id, CRDS, CLAIMS].includes(resource.id) ? 'containers' : 'other';
}

/** Deletes the objects of an undo in order, and reports one as done only when it is gone. */
export class DeletionRun {
  /** Those that have not been started. */
  readonly #open: Set<Deletion>;
  /** The paths of those that are still meant to be deleted, or have been. */
  readonly #going: Set<string>;
  /** Those that were sent, and are not reported yet. True if the server has accepted the request. */
  readonly #sent = new Map<Deletion, boolean>();

  constructor(
    private readonly cluster: Cluster,
    private readonly planned: PlannedDeletions,
    private readonly report: (outcome: UndoOutcome) => void,
    private readonly context: RunContext,
    private readonly stop: AbortSignal,
  ) {
    this.#open = new Set(planned.deletions);
    this.#going = new Set(planned.deletions.map(({ id }) => id));
  }

  async run(): Promise<void> {
    try {
      await this.#deleteInStages();
    } catch (error) {
      for (const deletion of this.#sent.keys()) this.#reportUnseen(deletion, messageOf(error));
      throw error;
    }
  }

  /** Reports a deletion whose object can't be read any more. Only finalizers delay one that was accepted. */
  #reportUnseen(deletion: Deletion, message: string): void {
    const { id: path, resource, object, cascade } = deletion;
    const isDelayed =
      [NAMESPACES.id, CRDS].includes(resource.id) ||
      listAt(object.metadata, 'finalizers').length > 0;
    const written = [path, ...cascade.objects];
    if (this.#sent.get(deletion) && !isDelayed) this.report({ path, written, result: 'done' });
    else this.report({ path, written, result: 'failed', isUnknown: true, message });
  }

  async #deleteInStages(): Promise<void> {
    const contained = new Set(this.planned.deletions.flatMap(({ cascade }) => cascade.objects));
    let isFirst = true;
    for (const stage of STAGES) {
      const due = () => [...this.#open].filter((one) => stageOf(one, contained) === stage);
      if (due().length === 0 || this.stop.aborted) continue;
      // The server can't make a deletion depend on what is deleted with it, so that is read again just before.
      await this.#keepChanged(isFirst);
      await this.#stopIfGrown();
      isFirst = false;
      await this.#startAll(due());
      const [stuck] = await this.#waitUntilGone();
      if (stuck !== undefined && stage === 'custom') {
        this.#keep([...this.#open], 'notReached', `${stuck.id} may need it to finish its deletion`);
      }
    }
  }

  #keep(some: readonly Deletion[], result: UndoOutcome['result'], message?: string): void {
    for (const deletion of some) {
      this.#open.delete(deletion);
      this.#sent.delete(deletion);
      this.#going.delete(deletion.id);
      this.report({ path: deletion.id, result, ...(message !== undefined && { message }) });
    }
  }

  /** @param isFirst nothing has been deleted yet, so a missing object is somebody else's change */
  async #keepChanged(isFirst: boolean): Promise<void> {
    const all = await readAll(this.cluster, [...this.#open]);
    for (const one of this.#open) {
      const found = all.get(one.id);
      if (found instanceof Refusal) this.#keep([one], 'failed', found.message);
      else if (found ? !isBeingDeleted(found) && !isUnchanged(one, found) : isFirst) {
        this.#keep([one], 'conflict');
      }
    }
  }

  async #stopIfGrown(): Promise<void> {
    const open = [...this.#open];
    const { byPath, unread } = await readCascades(this.cluster, open);
    const confirmed = new Set(this.planned.deletions.flatMap(({ losses }) => losses));
    const grown = new Set([
      ...[...byPath.values()]
        .flatMap((cascade) => lossesOf(cascade, this.#going))
        .filter((loss) => !confirmed.has(loss)),
      ...unread.filter((id) => !this.planned.unread.includes(id)).map((id) => `unlisted ${id}`),
    ]);
    if (grown.size === 0) return;
    const list = truncatedListText([...grown]);
    this.#keep(open, 'notReached', `the undo would now delete more than its plan shows: ${list}`);
  }

  /** After a failure it sends no more, but waits for the answers to what it has sent. */
  async #startAll(deletions: readonly Deletion[]): Promise<void> {
    const errors: unknown[] = [];
    await pLimit(PARALLEL_REQUESTS).map(deletions, async (deletion) => {
      if (errors.length === 0 && !this.stop.aborted)
        await this.#start(deletion).catch((error: unknown) => errors.push(error));
    });
    if (errors.length > 0) throw errors[0];
  }

  async #start(deletion: Deletion): Promise<void> {
    this.#open.delete(deletion);
    this.#sent.set(deletion, false);
    const refusal = await deletePlanned(this.cluster, deletion);
    const found = refusal && (await this.cluster.get(deletion));
    if (refusal === undefined || found === undefined || isBeingDeleted(found))
      this.#sent.set(deletion, true);
    else if (refusal.status === 409) this.#keep([deletion], 'conflict');
    else if (isUnconfirmed(refusal)) {
      this.#reportUnseen(deletion, refusal.message);
      this.#sent.delete(deletion);
      this.#going.delete(deletion.id);
    } else this.#keep([deletion], 'failed', refusal.message);
  }

  /** Returns those that are still there. */
  async #waitUntilGone(): Promise<Deletion[]> {
    const { clock, progress } = this.context;
    const end = clock.now().getTime() + WAIT_SECONDS * 1000;
    const left = this.#sent;
    const stuck: Deletion[] = [];
    for (let pauseMs = 50; ; pauseMs = Math.min(1000, pauseMs * 2)) {
      const all = await readAll(this.cluster, [...left.keys()]);
      const isOver = this.stop.aborted || clock.now().getTime() >= end;
      for (const deletion of left.keys()) {
        const found = all.get(deletion.id);
        const outcome = { path: deletion.id, written: [deletion.id, ...deletion.cascade.objects] };
        if (found instanceof Refusal && deletion.isOwnAccess)
          this.#reportUnseen(deletion, found.message);
        else if (!(found instanceof Refusal) && (!found || uidOf(found) !== uidOf(deletion.object)))
          this.report({ ...outcome, result: 'done' });
        else if (isOver) {
          stuck.push(deletion);
          this.report({ ...outcome, result: 'failed', message: stuckText(found) });
        } else continue;
        left.delete(deletion);
      }
      if (left.size === 0) return stuck;
      progress({ phase: `Waiting for the cluster to delete ${counted(left.size, 'object')}` });
      await sleep(pauseMs);
    }
  }
}

function stuckText(found: Found): string {
  const start = "its deletion has begun and can't be stopped";
  if (found instanceof Refusal) return `${start}, but it could not be read: ${found.message}`;
  const finalizers = listAt(found, 'metadata', 'finalizers').flatMap((one) =>
    typeof one === 'string' ? `it waits for the finalizer ${one}` : [],
  );
  const conditions = listAt(found, 'status', 'conditions')
    .filter((one) => textAt(found, 'kind') === NAMESPACES.kind && textAt(one, 'status') === 'True')
    .flatMap((one) => textAt(one, 'message') ?? []);
  return [`${start}, but it still exists`, ...finalizers, ...conditions].join('; ');
}
