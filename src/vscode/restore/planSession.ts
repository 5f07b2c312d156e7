import { setTimeout } from 'node:timers/promises';
import type { PlanOutcome, PlanInputs, ShownPlan } from '../../runtime/messages/planMessages';
import { type AnyPlan, isUndoPlan } from '../../core/model/plan';
import { defined } from '../../core/util/defined';
import { toErrorInfo } from '../../core/errors';
import type { RestoreChoices } from '../../core/model/model';

/** Secret values as base64, by the ID of the change. They are kept in memory only, and never shown. */
type SecretValues = Record<string, string>;

/** The plan that the user saw and confirmed, and the secret values that it was made with. */
interface ConfirmedPlan<Plan> {
  plan: Plan;
  payloads: SecretValues;
}

interface ReplanInputs<Plan> extends PlanInputs {
  payloads: SecretValues;
  /** The previous plan. What it has read is reused, so the next plan is quicker. */
  known: Plan;
  /** The cluster may have changed since `known` was made, so it has to be read again. */
  isOutdated?: true;
}

/** Plans the same source and cluster again. */
export type Replan<Plan = AnyPlan> = (
  inputs: ReplanInputs<Plan>,
  signal: AbortSignal,
) => Promise<Plan>;

/** Planning starts this long after the last change, so that typing a name makes one plan and not one for each letter. */
const DEBOUNCE_MS = 300;

/**
 * The state of a plan's page. Replans shortly after the choices change, discards outdated results, and confirms
 * only the plan that the page showed.
 *
 * `shown.edit` is the version of the choices. The page sends it with *Restore…*, and `confirm` refuses any other version
 * than the current one, so nobody starts a plan that they have not seen.
 */
export class PlanSession<Plan extends AnyPlan = AnyPlan> {
  /** The state that is sent to the page. It contains no secret values. */
  shown: ShownPlan<Plan>;
  #secretValues: SecretValues = {};
  /** Aborts the planning that is running. */
  #planning: AbortController | undefined;
  /** Set while `waitForConfirmation` waits. */
  #resolveConfirmation: ((confirmed?: ConfirmedPlan<Plan>) => void) | undefined;
  readonly #ending = new AbortController();
  /** The plan that was shown at the last `replan`. The cluster may have changed since, so a plan that follows it reads the cluster again. */
  #outdatedPlan: Plan | undefined;

  constructor(
    first: Omit<ShownPlan<Plan>, 'edit' | 'state' | 'choices'>,
    private readonly options: { replan: Replan<Plan>; onChange: () => void; debounceMs?: number },
  ) {
    this.shown = { ...first, edit: 0, state: 'planned', choices: first.plan.choices ?? {} };
  }

  /**
   * Plans again with new choices.
   *
   * @param edit the version that the page has given to these choices. Default: the next one
   */
  choose(choices: RestoreChoices, edit?: number, safetyBackup = this.shown.safetyBackup): void {
    if (this.#isEditable) void this.#planAfterDelay({ choices, safetyBackup }, edit);
  }

  /**
   * Sets or removes a secret value that the backup can't contain.
   *
   * @param secretValue base64, or undefined to remove the value
   */
  setSecretValue(id: string, secretValue: string | undefined): void {
    if (!this.#isEditable) return;
    this.#secretValues = defined({ ...this.#secretValues, [id]: secretValue }) as SecretValues;
    void this.#planAfterDelay(this.shown);
  }

  /** Plans the same choices again, after planning failed or a restore was refused or incomplete. */
  replan(): void {
    this.#outdatedPlan = this.shown.plan;
    const { outcome } = this.shown;
    const mayPlan =
      outcome === undefined || outcome.kind === 'failed' || outcome.kind === 'cancelled';
    if (mayPlan && !this.#hasEnded) void this.#planAfterDelay(this.shown);
  }

  /** Waits until the user selects *Restore…*. Resolves to undefined if the page is closed or shows another plan. */
  waitForConfirmation(): Promise<ConfirmedPlan<Plan> | undefined> {
    if (this.#hasEnded) return Promise.resolve(undefined);
    return new Promise((resolve) => (this.#resolveConfirmation = resolve));
  }

  /**
   * Handles *Restore…*: passes the plan to `waitForConfirmation`, and returns it. Returns undefined if `edit` is not the
   * current version, or the plan has a blocker.
   */
  confirm(edit: number): ConfirmedPlan<Plan> | undefined {
    const { plan, state } = this.shown;
    const isCurrent = this.#isEditable && state === 'planned' && edit === this.shown.edit;
    if (!isCurrent || !plan.possible) return undefined;
    const confirmed = { plan, payloads: this.#secretValues };
    if (this.#resolveConfirmation === undefined) return confirmed;
    // With an outcome, the choices can't be changed while the last question is open.
    this.setOutcome({ kind: 'asked' });
    this.#resolveConfirmation(confirmed);
    this.#resolveConfirmation = undefined;
    return confirmed;
  }

  /** @param outcome undefined if the user did not confirm and can keep choosing */
  setOutcome(outcome: PlanOutcome | undefined): void {
    this.#show({ outcome });
  }

  /** From now on, the page belongs to this restore. */
  setRestore(restoreId: string, outcome: PlanOutcome): void {
    this.#show({ restoreId, outcome });
  }

  /** Aborted when the page is closed or shows another plan. */
  get ended(): AbortSignal {
    return this.#ending.signal;
  }

  /** Stops planning and discards the secret values. */
  end(): void {
    this.#ending.abort();
    this.#planning?.abort();
    this.#secretValues = {};
    this.#resolveConfirmation?.();
  }

  get #hasEnded(): boolean {
    return this.ended.aborted;
  }

  /** Whether the user can change the choices. */
  get #isEditable(): boolean {
    return !this.#hasEnded && this.shown.outcome === undefined;
  }

  #show(change: Partial<ShownPlan<Plan>>): void {
    this.shown = { ...this.shown, ...change };
    if (this.shown.outcome === undefined) delete this.shown.restoreId;
    if (!this.#hasEnded) this.options.onChange();
  }

  /** Aborts any earlier planning, so that only the result for the newest choices is shown. Never rejects. */
  async #planAfterDelay({ choices, safetyBackup }: PlanInputs, pageEdit = 0): Promise<void> {
    this.#planning?.abort();
    this.#planning = new AbortController();
    const { signal } = this.#planning;
    const edit = Math.max(this.shown.edit + 1, pageEdit);
    this.#show({
      choices,
      safetyBackup,
      edit,
      state: 'busy',
      error: undefined,
      outcome: undefined,
    });
    try {
      await setTimeout(this.options.debounceMs ?? DEBOUNCE_MS, undefined, { signal });
      const known = this.shown.plan;
      const inputs: ReplanInputs<Plan> = {
        choices,
        safetyBackup,
        payloads: this.#secretValues,
        known,
      };
      if (known === this.#outdatedPlan) inputs.isOutdated = true;
      const plan = await this.options.replan(inputs, signal);
      // The choices of an undo name each change. The new plan can have other changes, so the page gets `plan.choices`.
      const plannedChoices = isUndoPlan(plan) ? plan.choices : choices;
      if (!signal.aborted) this.#show({ plan, choices: plannedChoices, state: 'planned' });
    } catch (error) {
      const { message, next, code } = toErrorInfo(error);
      if (!signal.aborted) this.#show({ error: { message, next, code }, state: 'failed' });
    }
  }
}

/** What can be done with a session without knowing the type of its plan. */
export type AnySession = Omit<PlanSession, 'waitForConfirmation'>;
