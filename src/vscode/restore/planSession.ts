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

/** Plans the same source and cluster again. If `known` `isOutdated`, the cluster may have changed since. */
export type Replan<Plan = AnyPlan> = (
  planOptions: PlanInputs & { payloads: SecretValues; known: Plan; isOutdated?: true },
  signal: AbortSignal,
) => Promise<Plan>;

/** Long enough for a name to be typed, short enough to feel immediate. */
const DEBOUNCE_MS = 300;

/**
 * The state of a plan's page. Replans shortly after the choices change, discards outdated results, and confirms
 * only the plan that the page showed.
 */
export class PlanSession<Plan extends AnyPlan = AnyPlan> {
  /** The state that is sent to the page. It contains no secret values. */
  shown: ShownPlan<Plan>;
  #secretValues: SecretValues = {};
  #running: AbortController | undefined;
  #resolveConfirmation: ((confirmed?: ConfirmedPlan<Plan>) => void) | undefined;
  #ended = false;
  /** A plan after which the cluster may have changed. */
  #outdated: Plan | undefined;

  constructor(
    first: Omit<ShownPlan<Plan>, 'edit' | 'state' | 'choices'>,
    private readonly options: { replan: Replan<Plan>; onChange: () => void; debounceMs?: number },
  ) {
    this.shown = { ...first, edit: 0, state: 'planned', choices: first.plan.choices ?? {} };
  }

  /**
   * Applies new choices.
   *
   * @param edit the page's edit number
   */
  choose(choices: RestoreChoices, edit: number, safetyBackup = this.shown.safetyBackup): void {
    if (this.#isEditable) void this.#plan({ choices, safetyBackup }, edit);
  }

  /**
   * Sets or removes a secret value that the backup can't contain.
   *
   * @param secretValue base64, or undefined to remove the value
   */
  setSecretValue(id: string, secretValue: string | undefined): void {
    if (!this.#isEditable) return;
    this.#secretValues = defined({ ...this.#secretValues, [id]: secretValue }) as SecretValues;
    void this.#plan(this.shown);
  }

  /** Plans the same choices again, after planning failed or a restore was refused or incomplete. */
  replan(): void {
    this.#outdated = this.shown.plan;
    const kind = this.shown.outcome?.kind ?? 'failed';
    if (!this.#ended && (kind === 'failed' || kind === 'cancelled')) void this.#plan(this.shown);
  }

  /** Waits until the user selects *Restore…*. Resolves to undefined if the page is closed or shows another plan. */
  waitForConfirmation(): Promise<ConfirmedPlan<Plan> | undefined> {
    if (this.#ended) return Promise.resolve(undefined);
    return new Promise((resolve) => (this.#resolveConfirmation = resolve));
  }

  /** Returns the plan to restore, or undefined if the page showed another plan or the restore is not possible. */
  confirm(edit: number): ConfirmedPlan<Plan> | undefined {
    const { plan, state } = this.shown;
    const isCurrent = this.#isEditable && state === 'planned' && edit === this.shown.edit;
    if (!isCurrent || !plan.possible) return undefined;
    const confirmed = { plan, payloads: this.#secretValues };
    if (this.#resolveConfirmation) this.setOutcome({ kind: 'asked' });
    this.#resolveConfirmation?.(confirmed);
    this.#resolveConfirmation = undefined;
    return confirmed;
  }

  /** @param outcome undefined if the user did not confirm and can keep choosing */
  setOutcome(outcome: PlanOutcome | undefined): void {
    this.#show({ outcome });
  }

  /** Stops planning and discards the secret values. */
  end(): void {
    this.#ended = true;
    this.#running?.abort();
    this.#secretValues = {};
    this.#resolveConfirmation?.();
  }

  /** Whether the user can change the choices. */
  get #isEditable(): boolean {
    return !this.#ended && this.shown.outcome === undefined;
  }

  #show(change: Partial<ShownPlan<Plan>>): void {
    this.shown = { ...this.shown, ...change };
    if (!this.#ended) this.options.onChange();
  }

  async #plan({ choices, safetyBackup }: PlanInputs, pageEdit = 0): Promise<void> {
    this.#running?.abort();
    const { signal } = (this.#running = new AbortController());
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
      const planOptions = {
        choices,
        safetyBackup,
        payloads: this.#secretValues,
        known: this.shown.plan,
        ...(this.shown.plan === this.#outdated && { isOutdated: true as const }),
      };
      const plan = await this.options.replan(planOptions, signal);
      // The choices of an undo name each change, and a newer plan can have other changes.
      const planned = isUndoPlan(plan) ? plan.choices : choices;
      if (!signal.aborted) this.#show({ plan, choices: planned, state: 'planned' });
    } catch (error) {
      const { message, next, code } = toErrorInfo(error);
      if (!signal.aborted) this.#show({ error: { message, next, code }, state: 'failed' });
    }
  }
}

/** What can be done with a session without knowing the type of its plan. */
export type AnySession = Omit<PlanSession, 'waitForConfirmation'>;
