import * as vscode from 'vscode';
import {
  type PolicyRequest,
  policyRequestSchema,
  type ShownPolicy,
} from '../../runtime/messages/policyMessages';
import type { EditedPolicy } from '../../core/config/editPolicy';
import { defined } from '../../core/util/defined';
import type { PlanLine } from '../../core/model/plan';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import type { StatefulPage } from '../pages/statefulPage';
import { dismiss, wasDismissed } from '../ui/dismissal';
import type { DialogText } from '../ui/messages/dialog';
import { editorLine } from '../ui/messages/editorLine';

/** A change that is planned, but not saved. */
export interface PlannedChange {
  items: PlanLine[];
  /** What would be sent to a platform. */
  request?: string;
  diff: { title: string; before: vscode.Uri; after: vscode.Uri };
  question: (DialogText & { buttons: [string] }) | undefined;
  /** Also shows the new settings. */
  save(abort: AbortController): Promise<void>;
  /** Plans the same change for the backups as they are listed now. Returns undefined if they are not known. */
  planAgain?: () => PlannedChange | undefined;
}

/** The steps of the policy's form: a change is planned, reviewed, and only then saved. */
export abstract class FormSteps {
  /** Cancels the current step. */
  protected abort = new AbortController();
  #change: PlannedChange | undefined;
  #reviews = 0;

  constructor(
    protected readonly services: Services,
    protected entry: ClusterEntry,
    protected readonly page: StatefulPage<ShownPolicy>,
    private readonly onSaved: () => void,
  ) {}

  /** Shows the current settings. */
  protected abstract read(): Promise<void>;

  protected abstract plan(edited: EditedPolicy, kind: string): Promise<PlannedChange>;

  protected get shown(): ShownPolicy {
    return this.page.shown;
  }

  protected get isIdle(): boolean {
    return this.shown.busy === undefined && this.shown.review === undefined;
  }

  async open(): Promise<void> {
    if (this.isIdle) await this.refresh();
    else this.page.post();
  }

  async closeReview(): Promise<void> {
    this.page.clear('review', 'problem');
    this.page.post();
    await this.#closeDiff();
  }

  dispose(): void {
    // A confirmed change continues; its notification can cancel it.
    if (this.shown.busy !== 'saving') this.abort.abort();
    void this.#closeDiff();
  }

  /** Resolves when the page's request has been handled. */
  async receive(message: unknown): Promise<void> {
    const { data, error } = policyRequestSchema.safeParse(message);
    if (data)
      await this.handleRequest(data).catch((failure: unknown) => this.page.showError(failure));
    else this.services.log.warn(`Cluster page: a request was not understood: ${error.message}`);
  }

  protected async handleRequest(request: PolicyRequest): Promise<void> {
    if (request.type === 'ready') this.page.post();
    if (request.type === 'ready' && this.shown.draft !== undefined) this.page.markUnsaved(true);
    if (request.type === 'cancel') this.abort.abort();
    if (request.type === 'keep') {
      this.page.clear('draft');
      this.page.markUnsaved(request.draft !== '');
    }
    if (this.shown.busy !== undefined) return;
    if (request.type === 'refresh') await this.refresh();
    if (request.type === 'review') await this.#review(request.edited, request.kind, request.saves);
    if (request.type === 'diff') await this.#showDiff();
    if (request.type === 'save') await this.#save(Number(request.on));
    if (request.type === 'back') await this.closeReview();
  }

  protected refresh(): Promise<boolean> {
    this.page.clear('review');
    return this.#runStep('reading', () => this.read());
  }

  /** @returns whether it succeeded */
  async #runStep(
    busy: NonNullable<ShownPolicy['busy']>,
    run: () => Promise<void>,
  ): Promise<boolean> {
    this.abort = new AbortController();
    await this.page.whileBusy(busy, run);
    return this.shown.problem === undefined;
  }

  async #review(edited: EditedPolicy, kind: string, saves = false): Promise<void> {
    this.page.clear('review');
    const savesAtOnce = () =>
      saves && this.shown.review?.items.every(({ severity }) => severity === 'info') === true;
    await this.#runStep('planning', async () => {
      this.#showReview(await this.plan(edited, kind), kind, ++this.#reviews);
      if (!savesAtOnce()) await this.#showDiff();
    });
    if (savesAtOnce()) await this.#save(this.#reviews);
  }

  #showReview(change: PlannedChange, kind: string, number: number): void {
    this.#change = change;
    const { items, request, question } = change;
    const review = { kind, number, items: items.map(editorLine), asks: question !== undefined };
    this.page.update({ review: { ...review, ...defined({ request }) } });
  }

  /** Lets an open review follow the backups, e.g. after one was pinned. */
  protected updateReview(): void {
    const { review, busy } = this.shown;
    if (review === undefined || busy !== undefined) return;
    const change = this.#change?.planAgain?.();
    if (change) this.#showReview(change, review.kind, review.number);
  }

  async #showDiff(): Promise<void> {
    if (!this.shown.review || !this.#change || this.page.isClosed) return;
    const { title, before, after } = this.#change.diff;
    await vscode.commands.executeCommand('vscode.diff', before, after, `${title}: now ↔ after`, {
      viewColumn: vscode.ViewColumn.Beside,
      preserveFocus: true,
      preview: true,
    });
  }

  async #closeDiff(): Promise<void> {
    const { tabGroups } = vscode.window;
    const after = this.#change?.diff.after.toString();
    // Closing a tab with unsaved edits of the configuration would ask about them.
    const isOwn = ({ input, isDirty }: vscode.Tab) =>
      input instanceof vscode.TabInputTextDiff && input.modified.toString() === after && !isDirty;
    await tabGroups.close(
      tabGroups.all.flatMap(({ tabs }) => tabs.filter(isOwn)),
      true,
    );
  }

  async #save(number: number): Promise<void> {
    this.updateReview();
    const { review } = this.shown;
    const change = this.#change;
    const isBlocked = review?.items.some(({ severity }) => severity === 'blocker');
    if (!change || review?.number !== number || isBlocked) {
      // The page is out of date.
      this.page.post();
      return;
    }
    const { question } = change;
    if (question && !(await this.#runStep('asked', () => this.#confirm(question)))) return;
    await this.#runStep('saving', async () => {
      await change.save(this.abort);
      this.page.clear('review');
      this.page.update({ saved: review.kind });
      this.onSaved();
    });
    const { problem } = this.shown;
    await this.#closeDiff();
    if (this.page.isClosed || problem === undefined) return;
    const overtaken = (await this.refresh()) && problem.code === 'core.planChanged';
    this.page.update({ problem, ...(overtaken && { overtaken }) });
  }

  async #confirm(question: NonNullable<PlannedChange['question']>): Promise<void> {
    if (await wasDismissed(this.services.ui.decide(question)))
      dismiss('You did not confirm the change. Nothing was changed.');
  }
}
