import { coreErrors, throwIfCancelled } from '../../../../core/errors';
import type { ChangeResult } from '../../../../core/model/model';
import type { PlannedChange } from '../../../../core/model/plan';
import type { PlaceAccess } from '../../../../core/ports';
import { isActiveChange } from '../../../../core/model/restoreChoices';
import type { PlaceUser } from '../../../../core/model/restoreRecord';
import { failedWrite } from '../../../shared/objects/outcomes';
import { pathOf } from '../../objects/paths';
import { isUnfinished } from '../mark';
import { isClaimOf } from '../resources/volumes';
import { isWritten, refuse, type Step } from '../step';
import { StepError } from '../../cluster/waitFor';
import type { ClaimData } from '../write/writeSteps';
import { claimsOf } from '../../objects/pods';
import { heldVersion } from '../../data/site/holding';
import { volumeId } from '../../archive/storedData';
import { checkUsers } from './checkUsers';
import { type DataWriting, type Fill, isActive, problemText, replacesData } from './fill';
import { isDumpOf, writeLoad } from './loads';
import type { Reload } from './planDatabases';
import type { DataPlan } from './planData';
import { assertFits, NoSpaceError, UNTIL_BOUND, UNTIL_STOPPED } from './space';
import { startedPlaces } from './startGuard';
import { Placement, podOf } from './placement';
import { startOrder } from './spreading';
import { withWriter, writeFill, writeReloads, UnplannedFilesError } from './writeFill';

const MISSING_CLAIM: PlaceAccess = {
  look: () => Promise.resolve('missing'),
  runningUsers: () => Promise.resolve([]),
};

const isUnbound = ({ space }: Fill) => space === UNTIL_BOUND;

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
    if (blocked === undefined || (claim.live && !(isWritten(claim) && isUnfinished(claim))))
      continue;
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
  readonly #placement: Placement;
  readonly #fills: Fill[];
  readonly #reloads = new Map<string, [Reload, ...Reload[]]>();
  readonly #users: PlaceUser[];
  #settling: Promise<void> | undefined;

  constructor(
    private readonly plan: DataPlan,
    private readonly writing: DataWriting,
  ) {
    this.#placement = new Placement(writing.run.cluster, plan.replicas);
    // A new volume may turn out too small, which must be known before any file is deleted.
    this.#fills = plan.fills
      .filter(isActive)
      .sort(
        (a, b) =>
          (isUnbound(a) && isUnbound(b) ? startOrder(podOf(a), podOf(b)) : 0) ||
          Number(isUnbound(b)) - Number(isUnbound(a)),
      );
    for (const reload of plan.reloads.filter(isActive)) {
      const place = volumeId(reload.request);
      this.#reloads.set(place, [reload, ...(this.#reloads.get(place) ?? [])]);
    }
    this.#users = [...this.#fills, ...plan.reloads].flatMap(({ users }) => users);
  }

  /**
   * Checks the claims that only the stop has freed, and finds the nodes on which new volumes are needed.
   *
   * @throws `core.notRestorable`
   */
  async checkStopped(): Promise<void> {
    const waiting = new Set(this.#fills.filter(isUnbound).map(podOf));
    for (const fill of this.#fills.filter((one) => !isUnbound(one))) {
      const isUnchecked = fill.space === UNTIL_STOPPED;
      if (!isUnchecked && !waiting.has(podOf(fill))) continue;
      const others = this.#fills.filter((one) => one !== fill);
      await withWriter(this.writing.run, fill, this.#placement, async (helper) => {
        if (isUnchecked) await assertFits(fill, others, helper, this.writing);
      }).catch((error: unknown) => {
        if (!(error instanceof StepError)) throw error;
        throw coreErrors.notRestorable({
          message: `${volumeId(fill)} can't be restored, so nothing was written. ${error.message}`,
          next: 'Remove the cause, and restore again.',
        });
      });
    }
  }

  async adoptHeld(steps: readonly Step[]): Promise<void> {
    for (const step of steps.filter(isWritten)) {
      if (step.live && this.#users.some(({ id }) => id === pathOf(step.ref)))
        step.live = await heldVersion(this.writing.run.cluster, step, step.live);
    }
  }

  /** A claim is marked before it is created, because pods that wait for it would take it while it is empty. */
  async beforeClaims(missing: ReadonlySet<Step>, round: ReadonlySet<Step>): Promise<void> {
    // The next mark then also reaches the namespaces that were missing in an earlier round.
    if (this.results.length > 0) await this.writing.replacement.settle();
    for (const fill of this.#fills.filter(({ step }) => round.has(step))) {
      const { live, needs } = fill.step;
      if (live === undefined && !needs.some((one) => missing.has(one)))
        await this.writing.replacement.begin(volumeId(fill), MISSING_CLAIM);
    }
  }

  async fillClaims(missing: ReadonlySet<Step>, round: ReadonlySet<Step>): Promise<Step[]> {
    const unfilled = [];
    const tooSmall: string[] = [];
    for (const [at, fill] of this.#fills.entries()) {
      if (!round.has(fill.step)) continue;
      const result = await this.#attempt(fill.changes, async () => {
        if (missing.has(fill.step)) return { result: 'notReached', message: 'it needs its claim' };
        if (tooSmall[0] !== undefined && fill.changes.some(replacesData))
          return {
            result: 'notReached',
            message: `its files were kept, because ${tooSmall[0]} is too small`,
          };
        const later = this.#fills.slice(at + 1);
        return writeFill(this.writing, fill, later, this.#placement).catch((error: unknown) => {
          if (error instanceof NoSpaceError) tooSmall.push(volumeId(fill));
          throw error;
        });
      });
      if (result === 'failed' || result === 'notReached') unfilled.push(fill.step);
    }
    this.#settling = undefined;
    return unfilled;
  }

  async afterClaims(): Promise<void> {
    this.writing.run.helpers.dismiss();
    // Several servers can share a claim, which is complete only with all of them.
    for (const all of this.#reloads.values()) {
      const changes = all.flatMap((one) => one.changes);
      await this.#attempt(changes, () => writeReloads(this.writing, all[0].request, all));
    }
  }

  async waitsFor(step: Step): Promise<string | undefined> {
    const places = startedPlaces(step);
    const written = [...this.#fills.map(volumeId), ...this.#reloads.keys()];
    if (!written.some((id) => places.includes(id))) return undefined;
    await this.#settle();
    return this.writing.replacement.waitsFor({ id: pathOf(step.ref), places })[0];
  }

  /** Starts the workloads, and loads the dumps into them. */
  async finish(): Promise<void> {
    const { replacement } = this.writing;
    await this.#settle();
    // The core tries again at the end, and reports what still fails.
    await replacement.release(this.#users.map(({ id }) => id));
    for (const load of this.plan.loads.filter(({ change }) => isActiveChange(change))) {
      const held = this.#users.find(
        (user) => isDumpOf(user.id, load.dump) && replacement.waitsFor(user).length > 0,
      );
      await this.#attempt([load.change], async () => {
        if (held) return { result: 'notReached', message: `${held.name} is kept stopped` };
        await writeLoad(this.writing, load);
        return { result: 'done' };
      });
    }
  }

  /** Call it when the workloads have started. */
  check(results: readonly ChangeResult[]): Promise<ChangeResult[]> {
    const reloads = this.plan.reloads
      .filter(isActive)
      .map(({ request, changes }) => ({ ...request, changes }));
    return checkUsers(this.writing.run, [...this.#fills, ...reloads], results);
  }

  #settle(): Promise<void> {
    return (this.#settling ??= this.writing.replacement.settle());
  }

  async #attempt(
    changes: readonly PlannedChange[],
    work: () => Promise<Omit<ChangeResult, 'id'>>,
  ): Promise<ChangeResult['result']> {
    const outcome = await work().catch((error: unknown) => {
      throwIfCancelled(this.writing.run.context.signal);
      return {
        ...failedWrite(error),
        message: problemText(error),
        ...(error instanceof UnplannedFilesError && { needsNewPlan: true as const }),
      } as const;
    });
    for (const { id } of changes.filter(isActiveChange)) this.results.push({ id, ...outcome });
    return outcome.result;
  }
}
