import type { UndoTarget } from '../../runtime/calls/undoOperations';
import { toErrorInfo } from '../../core/errors';
import { selectExactly } from '../../core/operations/undo/selection';
import type { UndoChoices, UndoPlan } from '../../core/operations/undo/undoPlan';
import { defined } from '../../core/util/defined';
import { commands } from '../../ids';
import { REVERT_UNDO } from '../../sheets/restoreOutcome';
import { truncatedListText } from '../../text/figures';
import { compareBackupObjectWithLive } from '../commands/contents/compareObject';
import { undoDialog } from '../commands/restore/planDialog';
import { openPlanObject } from '../commands/restore/planObjects';
import { undoneMessage } from '../commands/restore/undoResult';
import { runCommand, showCommandError } from '../commands/runCommand';
import { runOperation } from '../commands/runOperation';
import type { BackupChanges } from '../editors/comparisonTabs';
import type { Services } from '../services';
import { isSafetyBackupEnabled } from '../settings';
import type { ClusterEntry } from '../store/clusterStore';
import { StatefulPage } from './statefulPage';
import type { SheetRequest } from './statefulPage';
import {
  canStartUndo,
  undoPageSheet,
  unseenOverwrites,
  withOverwrite,
  withUndoAnswer,
} from './undoPageSheet';
import { backupName } from '../tree/backupItem';
import { backupSourceOf, isSameCluster } from '../../runtime/clusterEntry';
import type { UndoPageState } from './undoPageSheet';

export interface UndoRequest extends Omit<BackupChanges, 'path'>, Pick<UndoPageState, 'reverts'> {
  /** Set if exactly these objects are meant, and none below them. */
  paths?: readonly string[];
}

interface PlannedUndo extends Pick<UndoPageState, 'plan' | 'backupNames' | 'reverts'> {
  entry: ClusterEntry;
  target: UndoTarget;
  planOther(changes: UndoRequest): Promise<unknown>;
}

const SHOW_RESULT = 'Show Result';
const CHANGE_WORDS = { added: 'was added', changed: 'was changed', removed: 'was deleted' };

/** The page of an undo: its plan, the user's choices, and its result. */
export class UndoPanel {
  readonly page: StatefulPage<UndoPageState>;
  #abort = new AbortController();

  constructor(
    private readonly services: Services,
    private readonly planned: PlannedUndo,
  ) {
    const { plan, backupNames, reverts } = planned;
    this.page = new StatefulPage<UndoPageState>(services, {
      screen: 'sheet',
      title: `${reverts ? 'Revert' : 'Undo'}: ${plan.cluster}`,
      logPrefix: `Undo in ${plan.cluster}`,
      shown: { plan, backupNames, reverts, choices: plan.choices },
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
    else if (type === 'diff' || type === 'history') await this.#openObject(type, on);
    else if (type === 'later') await this.#compareLaterWithNow(on);
    else if (type === 'revert' && result?.revert) {
      const { from, to, ...choices } = result.revert;
      await planned.planOther({ entry: planned.entry, from, to, choices });
    } else if (busy === 'asked' || busy === 'running') page.post();
    else if (type === 'choose') await this.#choose();
    else if (type === 'replan') await this.#planAgain();
    else if (type === 'undo' && canStartUndo(page.shown)) await this.#confirmAndUndo();
    else if (type === 'answer') await this.#plan(withUndoAnswer(page.shown, on, value));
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
    await this.planned.planOther({ entry, from, to, choices, reverts: this.planned.reverts });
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
        `${truncatedListText(unseen, 3)} ${unseen.length === 1 ? 'was' : 'were'} changed again just now, so select the checkbox again to overwrite.`,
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

  async #openObject(view: 'diff' | 'history', path: string): Promise<void> {
    const { services, planned, page } = this;
    const { backup } = services.store.entryOfBackup(page.shown.plan.from.backupId ?? '');
    const sides = {
      entry: planned.entry,
      source: backupSourceOf(planned.entry, backup.id),
      file: backup.files[0].path,
      name: backupName(backup),
      decryption: planned.target.from.decryption ?? {},
    };
    await openPlanObject(services, sides, view, path);
  }

  async #compareLaterWithNow(path: string): Promise<void> {
    const { services, planned, page } = this;
    const { backup } = services.store.entryOfBackup(page.shown.plan.to.backupId ?? '');
    const { decryption = {} } = planned.target.to ?? {};
    await compareBackupObjectWithLive(services, { entry: planned.entry, backup }, decryption, path);
  }

  async #confirmAndUndo(): Promise<void> {
    const { page, services } = this;
    const { plan } = page.shown;
    await page.whileBusy('asked', async () => {
      if (await services.ui.confirm(undoDialog(plan))) await this.#undo(plan);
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
      const { error } = result;
      if (error) services.log.error(`${title}: ${error.code}: ${error.message} ${error.next}`);
      this.#notify(undoneMessage(plan, result));
      if (result.safetyBackup === undefined) return;
      void runCommand(services, commands.copyBackups, async () =>
        (await import('../commands/disasterReadiness')).copyNewBackup(services, entry),
      );
    } catch (error) {
      const stopped = toErrorInfo(error);
      page.update({ stopped });
      const text = `The undo in "${plan.cluster}" was cancelled, and may have changed the cluster.`;
      if (stopped.category === 'cancelled') this.#notify({ level: 'warn', text });
      else void showCommandError(services, commands.undoChanges, stopped);
    } finally {
      void services.store.refreshHealth(entry);
    }
  }

  #notify({ level, text }: ReturnType<typeof undoneMessage>): void {
    const { page, services } = this;
    const canRevert = page.shown.result?.revert !== undefined;
    const buttons = [
      ...(level === 'info' && canRevert ? [] : [SHOW_RESULT]),
      ...(canRevert ? [REVERT_UNDO] : []),
    ];
    void runCommand(services, commands.undoChanges, async () => {
      const answer = await services.ui[level](text, ...buttons);
      if (answer === REVERT_UNDO) await this.receive({ type: 'revert' });
      else if (answer === SHOW_RESULT && page.isClosed) services.log.show(true);
      else if (answer === SHOW_RESULT) page.reveal();
    });
  }
}
