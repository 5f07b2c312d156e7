import type { PlanRequest, ShownPlan } from '../../runtime/messages/planMessages';
import type { RestoreChoices } from '../../core/model/model';
import { type AnyPlan, isHostedPlan, isUndoPlan, type PlannedChange } from '../../core/model/plan';
import { manualLine } from '../../core/model/planLines';
import {
  withBlockerAccepted,
  withAnswer,
  withChangesSelected,
  withConflictPolicy,
} from '../../core/model/restoreChoices';
import { lostNodeConflicts } from '../../sheets/lostNodeConflicts';
import { CONFLICT_POLICY_OPTIONS } from '../../sheets/restoreChanges';
import { partChoices } from '../../sheets/tableActions';

/** A button names one of these by its index. */
export const offeredPlans = ({ items }: AnyPlan) => items.flatMap(({ instead = [] }) => instead);

/** The choices on the page, which can be newer than the plan. A restore is offered only when the plan matches them. */
export class PlanState {
  choices: RestoreChoices;
  safetyBackup: boolean;
  /** Errors in the names that are being typed, by object ID. */
  readonly problems = new Map<string, string>();
  /** How often a button has led to another plan of the same backup. */
  switches = 0;
  #hasChosenSafety = false;
  readonly #toggled = new Map<string, boolean>();
  #edit: number;

  constructor(
    public shown: ShownPlan,
    private readonly send: (request: PlanRequest) => void,
    readonly redraw: () => void,
  ) {
    this.choices = shown.choices;
    this.safetyBackup = shown.safetyBackup;
    this.#edit = shown.edit;
  }

  /** Applies an update from the extension. Returns false for a different plan, which needs a new state. */
  receive(shown: ShownPlan): boolean {
    if (shown.series !== this.shown.series) return false;
    this.shown = shown;
    // The extension sets the choices of a second plan, and those of each plan of an undo.
    const isCurrentUndo = isUndoPlan(shown.plan) && shown.edit === this.#edit;
    if (shown.edit > this.#edit || isCurrentUndo) this.choices = shown.choices;
    this.#edit = Math.max(this.#edit, shown.edit);
    if (!this.busy && shown.state === 'planned') this.#toggled.clear();
    return true;
  }

  get busy(): boolean {
    return this.shown.state === 'busy' || this.shown.edit < this.#edit;
  }

  /** Whether the user can change the choices. */
  get isEditable(): boolean {
    return this.shown.outcome === undefined;
  }

  /** Whether the page asks about the safety backup: on a platform, and if it can't be made. */
  get asksAboutSafety(): boolean {
    const { plan } = this.shown;
    if (plan.needsNoSafetyBackup) return false;
    const isRefused = plan.items.some(({ code }) => code === 'core.noSafetyBackup');
    return this.#hasChosenSafety || isRefused || (isHostedPlan(plan) && plan.possible);
  }

  /** Why *Restore…* is disabled, or undefined if it is enabled. */
  get disabledReason(): string | undefined {
    if (this.problems.size > 0) return 'Some of the values are not valid; see below';
    if (this.busy) return 'The plan is being updated';
    const { state, plan } = this.shown;
    if (manualLine(plan.items)) return 'Run the steps below yourself';
    return this.isEditable && state === 'planned' && plan.possible
      ? undefined
      : 'Not possible; see below';
  }

  isChosen = ({ id, chosen }: PlannedChange): boolean => this.#toggled.get(id) ?? chosen;

  choose(changes: readonly PlannedChange[], chosen: boolean): void {
    for (const { id } of changes) this.#toggled.set(id, chosen);
    this.change(withChangesSelected(this.choices, changes, chosen));
  }

  /** Sends new choices to be planned. */
  change(choices: RestoreChoices): void {
    this.choices = choices;
    const safety = this.asksAboutSafety && { safetyBackup: this.safetyBackup };
    this.send({ type: 'choose', edit: ++this.#edit, choices, ...safety });
    this.redraw();
  }

  #chooseSafety(isWanted: boolean): void {
    this.#hasChosenSafety = true;
    this.safetyBackup = isWanted;
    this.change(this.choices);
  }

  #switchTo(choices: RestoreChoices): void {
    this.switches++;
    this.change(choices);
  }

  #replaceWhatDiffers(): void {
    const lost = lostNodeConflicts(this.shown.plan.changes, this.choices);
    if (lost) this.change({ ...this.choices, conflicts: lost.conflicts });
    else this.handleAnswer('conflict', 'replace');
  }

  /** Handles the answer to any question on the page. */
  handleAnswer = (key: string, value: string | boolean): void => {
    const { choices } = this;
    const [kind, id = ''] = key.split(/:(.*)/s);
    const policy = CONFLICT_POLICY_OPTIONS.find((one) => one.value === value)?.value;
    if (kind === 'answer') this.change(withAnswer(choices, id, String(value)));
    else if (kind === 'accept') this.change(withBlockerAccepted(choices, id, value === true));
    else if (kind === 'policy') this.change(withConflictPolicy(choices, id, policy));
    else if (kind === 'overwrite')
      this.change(withConflictPolicy(choices, id, value === true ? 'replace' : undefined));
    else if (kind === 'conflict') this.change({ ...choices, conflict: policy ?? 'skip' });
    else if (kind === 'safety') this.#chooseSafety(value === true);
    else if (value === 'file' || value === 'text') this.send({ type: 'give', id, from: value });
    else this.send({ type: 'forget', id });
  };

  open(type: 'diff' | 'history', path: string): void {
    this.send({ type, path });
  }

  /** Handles a click on any button of the sheet. */
  handleAction = ({ id, on = '' }: { id: string; on?: string | undefined }): void => {
    const only = this.shown.plan.items[Number(on)]?.afterwards?.only;
    if (id === 'afterwards' && only) this.send({ type: id, only });
    const offer = offeredPlans(this.shown.plan)[Number(on)];
    if (id === 'instead' && offer) this.#switchTo({ ...this.choices, ...offer.choices });
    if (id === 'restoreTable')
      this.#switchTo({ answers: this.choices.answers, ...partChoices(on) });
    if (id === 'finish' || id === 'back' || id === 'keep') this.send({ type: 'wayOut', way: id });
    if (id === 'diff' || id === 'diffBase' || id === 'saveTable') this.send({ type: id, path: on });
    if (id === 'cancel' || id === 'patch') this.send({ type: id });
    if (id === 'clearPatch') this.change({ ...this.choices, patch: undefined });
    if (id === 'replaceAll') this.#replaceWhatDiffers();
    if (id === 'readPatch') this.change(this.choices);
    if (id === 'clear') this.handleAnswer(`answer:${on}`, '');
    if (id === 'restore' && !this.disabledReason) this.send({ type: id, edit: this.shown.edit });
    if (id === 'replan' || id === 'otherTarget' || id === 'revert' || id === 'close')
      this.send({ type: id });
  };
}
