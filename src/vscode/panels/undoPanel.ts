import type { UndoTarget } from '../../app/operations/undoOperations';
import { toErrorInfo } from '../../core/errors';
import { selectExactly } from '../../core/operations/undo/selection';
import type { UndoChoices, UndoPlan } from '../../core/operations/undo/undoPlan';
import { noticeText } from '../../core/sheet';
import { defined } from '../../core/util/defined';
import { commands } from '../../ids';
import { undoConfirmation, undoResultSheet } from '../../sheets/undo';
import { truncatedListText } from '../../text/figures';
import { compareBackupObjectWithLive } from '../commands/contents/compareObject';
import { runCommand, showCommandError } from '../commands/runCommand';
import { runOperation } from '../commands/runOperation';
import type { BackupChanges } from '../editors/comparisonTabs';
import type { Services } from '../services';
import { isSafetyBackupEnabled } from '../settings';
import type { ClusterEntry } from '../store/clusterStore';
import { StatefulPage } from './statefulPage';
import type { SheetRequest } from './statefulPage';
import {
  afterCancelText,
  canStartUndo,
  undoPageSheet,
  unseenOverwrites,
  withOverwrite,
  withUndoAnswer,
} from './undoPageSheet';
import { isSameCluster } from '../../app/clusterEntry';
import type { UndoPageState } from './undoPageSheet';

interface PlannedUndo extends Pick<UndoPageState, 'plan' | 'backupNames'> {
  entry: ClusterEntry;
  target: UndoTarget;
  planOther(changes: BackupChanges): Promise<unknown>;
}

const CHANGE_WORDS = { added: 'was added', changed: 'was changed', removed: 'was deleted' };

/** The page of an undo: its plan, the user's choices, and its result. */
export class UndoPanel {
  readonly page: StatefulPage<UndoPageState>;
  #abort = new AbortController();

  constructor(
    private readonly services: Services,
    private readonly planned: PlannedUndo,
  ) {
    const { plan, backupNames } = planned;
    this.page = new StatefulPage<UndoPageState>(services, {
      screen: 'sheet',
      title: `Undo: ${plan.cluster}`,
      logPrefix: `Undo in ${plan.cluster}`,
      shown: { plan, backupNames, choices: plan.choices },
      sheet: undoPageSheet,
      transientKeys: [],
      receive: (request) =>
        void runCommand(services, commands.undoChanges, () =>
          this.receive(request as SheetRequest),
        ),
      onClose: () => {
        // A confirmed undo continues; its notification can cancel it.
        if (this.page.shown.busy === 'planning') this.#abort.abort();
      },
    });
  }

  /** Resolves when the request is done. */
  async receive({ type, on = '', value }: SheetRequest): Promise<void> {
    const { page, planned } = this;
    const { busy, result } = page.shown;
    if (type === 'ready') page.post();
    else if (type === 'cancel') this.#abort.abort();
    else if (type === 'from' || type === 'to') await this.#compareWithNow(type, on);
    else if (busy === 'asked' || busy === 'running') page.post();
    else if (type === 'choose') await this.#choose();
    else if (type === 'replan') await this.#planAgain();
    else if (type === 'undo' && canStartUndo(page.shown)) await this.#confirmAndUndo();
    else if (type === 'answer') await this.#plan(withUndoAnswer(page.shown, on, value));
    else if (type === 'revert' && result?.revert) {
      const { from, to, ...selection } = result.revert;
      await planned.planOther({ entry: planned.entry, from, to, choices: selection });
    }
  }

  /** The conflicts may have other values by now, so the user decides about them again. */
  async #planAgain(): Promise<void> {
    const {
      plan,
      choices: { only, except, accept, answers },
      result,
    } = this.page.shown;
    const choices = defined({ only, except, accept, answers });
    const { entry: planned } = this.planned;
    const entry = this.services.store.entries.find(({ key }) => key === planned.key) ?? planned;
    // With another configuration, the backups may need other secrets.
    if (result === undefined && isSameCluster(entry, planned)) return this.#plan(choices);
    // The result stays open, because it has the button that undoes this undo.
    const [from = '', to] = [plan.from.backupId, plan.to.backupId];
    await this.planned.planOther({ entry, from, to, choices });
  }

  /** Replaces a plan that is still being made. */
  async #plan(choices: UndoChoices): Promise<void> {
    const { page } = this;
    this.#abort.abort();
    const { signal } = (this.#abort = new AbortController());
    page.clear('problem', 'stopped');
    page.update({ choices, busy: 'planning' });
    const params = { ...this.planned.target, choices, safetyBackup: isSafetyBackupEnabled() };
    const outcome = await this.services.client.call('planUndo', params, { signal }).then(
      (plan) => ({ plan }),
      (error: unknown) => ({ error }),
    );
    if (signal.aborted) return;
    const unseen = 'plan' in outcome ? unseenOverwrites(page.shown, outcome.plan) : [];
    if (unseen.length > 0) {
      void this.services.ui.warn(
        `${truncatedListText(unseen, 3)} ${unseen.length === 1 ? 'was' : 'were'} changed again just now. To overwrite the new version, select its checkbox again.`,
      );
      const without = (rest: UndoChoices, path: string) =>
        withOverwrite({ ...page.shown, choices: rest }, path, false);
      return this.#plan(unseen.reduce(without, choices));
    }
    page.clear('busy');
    if ('plan' in outcome) page.update(outcome);
    else page.showError(outcome.error);
  }

  async #choose(): Promise<void> {
    const { changes, cluster } = this.page.shown.plan;
    const items = changes.map(({ path, change, chosen }) => ({
      label: path,
      description: CHANGE_WORDS[change],
      picked: chosen,
    }));
    const picked = await this.services.ui.pickMany(items, {
      title: `Undo changes in ${cluster}`,
      placeHolder: 'Select the changes to undo',
      matchOnDescription: true,
    });
    const { busy, choices, result } = this.page.shown;
    // The page can be used while the list is open.
    if (picked === undefined || this.page.isClosed || result || (busy && busy !== 'planning'))
      return;
    const wanted = picked.map(({ label }) => label);
    const all = changes.map(({ path }) => path);
    await this.#plan({ ...choices, ...selectExactly(wanted, all) });
  }

  async #compareWithNow(side: 'from' | 'to', path: string): Promise<void> {
    const { services, planned, page } = this;
    const { backup } = services.store.entryOfBackup(page.shown.plan[side].backupId ?? '');
    const { decryption = {} } = planned.target[side] ?? {};
    await compareBackupObjectWithLive(services, { entry: planned.entry, backup }, decryption, path);
  }

  async #confirmAndUndo(): Promise<void> {
    const { page, services } = this;
    const { plan } = page.shown;
    await page.whileBusy('asked', async () => {
      const { question, accept, losses, warnings } = undoConfirmation(plan);
      const detail = [...losses, ...warnings].join('\n');
      if (await services.ui.confirm({ message: question, detail, accept })) await this.#undo(plan);
    });
  }

  /** Also reports in a notification, because the page may be hidden or closed by then. */
  async #undo(plan: UndoPlan): Promise<void> {
    const { page, services } = this;
    const { entry, target } = this.planned;
    const title = `Undo changes in ${plan.cluster}`;
    page.update({ busy: 'running' });
    this.#abort = new AbortController();
    try {
      const result = await runOperation(services, title, 'undo', { ...target, plan }, this.#abort);
      page.update({ result });
      const { verdict } = undoResultSheet(plan, result);
      if (result.error) void showCommandError(services, commands.undoChanges, result.error);
      else void services.ui[verdict.tone === 'good' ? 'info' : 'warn'](noticeText(verdict));
      if (result.safetyBackup === undefined) return;
      void runCommand(services, commands.copyBackups, async () =>
        (await import('../commands/disasterReadiness')).copyNewBackup(services, entry),
      );
    } catch (error) {
      const stopped = toErrorInfo(error);
      page.update({ stopped });
      if (stopped.category === 'cancelled')
        void services.ui.warn(
          `The undo in "${plan.cluster}" was cancelled. ${afterCancelText(plan)}`,
        );
      else void showCommandError(services, commands.undoChanges, stopped);
    } finally {
      void services.store.refreshHealth(entry);
    }
  }
}
