import { setTimeout } from 'node:timers/promises';
import type { PlanOutcome, PlanWish, ShownPlan } from '../../app/messages/planMessages';
import { defined } from '../../core/defined';
import { toErrorInfo } from '../../core/errors';
import type { RestoreChoices } from '../../core/model';
import type { AnyPlan } from '../../core/plan';

/** Base64, by the id of the change. In memory only, and never shown. */
type Payloads = Record<string, string>;

/** What a person confirmed: the plan that they saw, and the payloads it was made with. */
export interface ConfirmedPlan {
  plan: AnyPlan;
  payloads: Payloads;
}

/** Plans the same source and cluster once more. `known` spares reading the backup again. */
export type Replan = (
  wish: PlanWish & { payloads: Payloads; known: AnyPlan },
  signal: AbortSignal,
) => Promise<AnyPlan>;

/** Long enough for a name to be typed, short enough to feel immediate. */
const DEBOUNCE_MS = 300;

/**
 * One plan on a page while its choices change: plans anew when they have come to rest, drops answers that another
 * choice has overtaken, and hands out for a restore only what the page showed as planned.
 */
export class PlanSession {
  /** What the page is sent. Payloads are not in it. */
  shown: ShownPlan;
  #payloads: Payloads = {};
  #running: AbortController | undefined;
  #decide: ((confirmed?: ConfirmedPlan) => void) | undefined;
  #ended = false;

  constructor(
    first: Omit<ShownPlan, 'edit' | 'state' | 'choices'>,
    private readonly options: { replan: Replan; onChange: () => void; debounceMs?: number },
  ) {
    this.shown = { ...first, edit: 0, state: 'planned', choices: first.plan.choices ?? {} };
  }

  /** The person chose otherwise. @param edit of the page */
  choose(choices: RestoreChoices, edit: number, safetyBackup = this.shown.safetyBackup): void {
    if (this.#open) void this.#plan({ choices, safetyBackup }, edit);
  }

  /** The person gave what the backup can't hold, or took it back (undefined). @param payload base64 */
  give(id: string, payload: string | undefined): void {
    if (!this.#open) return;
    this.#payloads = defined({ ...this.#payloads, [id]: payload }) as Payloads;
    void this.#plan(this.shown);
  }

  /** Plans the same choices once more: after a failure to plan, or after a restore that is not complete. */
  replan(): void {
    const kind = this.shown.outcome?.kind ?? 'failed';
    if (!this.#ended && (kind === 'failed' || kind === 'cancelled')) void this.#plan(this.shown);
  }

  /** Waits for *Restore…*. Undefined when the page was closed or shows another plan; for a dry run, at once. */
  decision(): Promise<ConfirmedPlan | undefined> {
    if (this.shown.dryRun || this.#ended) return Promise.resolve(undefined);
    return new Promise((resolve) => (this.#decide = resolve));
  }

  /** What is to be restored; undefined when the page showed something else, or it is not possible. */
  confirm(edit: number): ConfirmedPlan | undefined {
    const { plan, state, dryRun } = this.shown;
    const isCurrent = this.#open && state === 'planned' && edit === this.shown.edit;
    if (!isCurrent || !plan.possible || dryRun) return undefined;
    const confirmed = { plan, payloads: this.#payloads };
    if (this.#decide) this.setOutcome({ kind: 'asked' });
    this.#decide?.(confirmed);
    this.#decide = undefined;
    return confirmed;
  }

  /** @param outcome undefined if the person did not confirm, and can go on choosing */
  setOutcome(outcome: PlanOutcome | undefined): void {
    this.#show({ outcome });
  }

  /** Plans no more and forgets the payloads. */
  end(): void {
    this.#ended = true;
    this.#running?.abort();
    this.#payloads = {};
    this.#decide?.();
  }

  /** The person's turn. */
  get #open(): boolean {
    return !this.#ended && this.shown.outcome === undefined;
  }

  #show(change: Partial<ShownPlan>): void {
    this.shown = { ...this.shown, ...change };
    if (!this.#ended) this.options.onChange();
  }

  async #plan({ choices, safetyBackup }: PlanWish, pageEdit = 0): Promise<void> {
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
      const wish = { choices, safetyBackup, payloads: this.#payloads, known: this.shown.plan };
      const plan = await this.options.replan(wish, signal);
      if (!signal.aborted) this.#show({ plan, state: 'planned' });
    } catch (error) {
      const { message, next, code } = toErrorInfo(error);
      if (!signal.aborted) this.#show({ error: { message, next, code }, state: 'failed' });
    }
  }
}
