import { throwIfCancelled } from '../../../../core/errors';
import type { ChangeResult } from '../../../../core/model';
import type { PlannedChange } from '../../../../core/plan';
import type { PlaceAccess } from '../../../../core/ports';
import { isActiveChange } from '../../../../core/restoreChoices';
import type { User } from '../../../../core/restoreRecord';
import { pathOf } from '../../../shared/kubernetesObjects/paths';
import { isClaimOf } from '../../restore/resources/volumes';
import { isWritten, refuse } from '../../restore/step';
import type { Step } from '../../restore/step';
import type { ClaimData } from '../../restore/write/writeSteps';
import { claimsOf } from '../pods';
import { heldVersion } from '../site/holding';
import { volumeId } from '../storedData';
import { isActive, problemText } from './fill';
import type { Fill } from './fill';
import { isDumpOf, writeLoad } from './loads';
import type { DataPlan } from './planData';
import { startedPlaces } from './startGuard';
import { writeFill } from './writeFill';
import type { DataWriting } from './writeFill';

const MISSING_CLAIM: PlaceAccess = {
  look: () => Promise.resolve('missing'),
  runningUsers: () => Promise.resolve([]),
};

/** Keeps workloads from being written while their claim lacks its data. */
export function linkWorkloads({ fills }: DataPlan, steps: readonly Step[]): void {
  for (const { step: claim, changes } of fills) {
    if (!changes.some(({ chosen }) => chosen)) continue;
    const { ref } = claim;
    const users = steps.filter(
      (one) =>
        one.ref.namespace === ref.namespace &&
        (isClaimOf(one, ref) || claimsOf(one.wanted).includes(ref.name)),
    );
    for (const user of users) user.needs.push(claim);
    const blocked = changes.find(({ action }) => action === 'cannot');
    if (blocked === undefined || !['create', 'finish'].includes(claim.action)) continue;
    for (const step of [claim, ...users].filter(isWritten))
      refuse(step, 'needsOther', `It needs ${blocked.id}, which can't be restored.`);
  }
}

/**
 * Carries out the plan of the data, among the objects. Held workloads are written before they are released, so that no
 * newer version of a program starts on the older data.
 */
export class DataWriter implements ClaimData {
  readonly results: ChangeResult[] = [];
  readonly #nodes = new Map<string, string | undefined>();
  readonly #fills: Fill[];
  readonly #users: User[];
  #settling: Promise<void> | undefined;

  constructor(
    private readonly plan: DataPlan,
    private readonly writing: DataWriting,
  ) {
    this.#fills = plan.fills.filter(isActive);
    this.#users = this.#fills.flatMap(({ users }) => users);
  }

  async adoptHeld(steps: readonly Step[]): Promise<void> {
    for (const step of steps.filter(isWritten)) {
      if (step.live && this.#users.some(({ id }) => id === pathOf(step.ref)))
        step.live = await heldVersion(this.writing.run.cluster, step, step.live);
    }
  }

  /** A claim is marked before it is created, because pods that wait for it would take it while it is empty. */
  async beforeClaims(missing: ReadonlySet<Step>): Promise<void> {
    for (const fill of this.#fills) {
      const { live, needs } = fill.step;
      if (live === undefined && !needs.some((one) => missing.has(one)))
        await this.writing.replacement.begin(volumeId(fill), MISSING_CLAIM);
    }
  }

  async fillClaims(missing: ReadonlySet<Step>): Promise<Step[]> {
    const unfilled = [];
    for (const fill of this.#fills) {
      const isDone = await this.#attempt(fill.changes, async () =>
        missing.has(fill.step)
          ? { result: 'notReached', message: 'it needs its claim' }
          : writeFill(this.writing, fill, this.#nodes),
      );
      if (!isDone) unfilled.push(fill.step);
    }
    this.writing.run.helpers.dismiss();
    return unfilled;
  }

  async waitsFor(step: Step): Promise<string | undefined> {
    const places = startedPlaces(step);
    if (!this.#fills.some((fill) => places.includes(volumeId(fill)))) return undefined;
    await this.#settle();
    return this.writing.replacement.waitsFor({ id: pathOf(step.ref), places })[0];
  }

  /** Starts the workloads, and loads the dumps into them. */
  async finish(): Promise<void> {
    const { run, data, replacement } = this.writing;
    await this.#settle();
    // The core tries again at the end, and reports what still fails.
    await replacement.release(this.#users.map(({ id }) => id));
    for (const load of this.plan.loads.filter(({ change }) => isActiveChange(change))) {
      const held = this.#users.find(
        (user) => isDumpOf(user.id, load.dump) && replacement.waitsFor(user).length > 0,
      );
      await this.#attempt([load.change], async () => {
        if (held) return { result: 'notReached', message: `${held.name} is kept stopped` };
        await writeLoad(run, data, load);
        return { result: 'done' };
      });
    }
  }

  #settle(): Promise<void> {
    return (this.#settling ??= this.writing.replacement.settle());
  }

  /** Returns false if the work failed. */
  async #attempt(
    changes: readonly PlannedChange[],
    work: () => Promise<Omit<ChangeResult, 'id'>>,
  ): Promise<boolean> {
    const outcome = await work().catch((error: unknown) => {
      throwIfCancelled(this.writing.run.context.signal);
      return { result: 'failed', message: problemText(error) } as const;
    });
    for (const { id } of changes.filter(isActiveChange)) this.results.push({ id, ...outcome });
    return outcome.result !== 'failed';
  }
}
