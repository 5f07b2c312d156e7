import * as vscode from 'vscode';
import { commands } from '../../ids';
import { entryTitle } from '../../runtime/cluster/clusterEntry';
import { quorumRecoverySheet, type RecoveryState, stepQuestions } from '../../sheets/recovery';
import { dismiss, unlessDismissed, wasDismissed } from '../ui/dismissal';
import { flashStatusMessage } from '../ui/progress';
import { runOperation } from '../commands/runOperation';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { ClusterPanels } from '../pages/clusterPanels';
import { type PageStatus, StatefulPage } from '../pages/statefulPage';
import { fitDialog } from '../ui/messages/dialog';
import type { RecoveryStep } from '../../core/ports';
import type { SheetRequest } from '../ui/webviewPage';

const panels = new ClusterPanels((...parts) => new RecoveryPanel(...parts));

/** Shows the recovery of a cluster. Resolves when its state has been read, or could not be. */
export async function showRecovery(
  services: Services,
  entry: ClusterEntry,
): Promise<RecoveryPanel> {
  const panel = panels.of(services, entry);
  await panel.show(entry);
  return panel;
}

class RecoveryPanel {
  readonly page: StatefulPage<RecoveryState & PageStatus>;
  #abort: AbortController | undefined;

  constructor(
    private readonly services: Services,
    private entry: ClusterEntry,
    onClose: () => void,
  ) {
    const name = entryTitle(entry);
    this.page = new StatefulPage<RecoveryState & PageStatus>(services, {
      screen: 'sheet',
      title: `Recover: ${name}`,
      logPrefix: `Recovery of ${name}`,
      address: { page: 'recovery', cluster: entry.key },
      shown: { cluster: name },
      sheet: quorumRecoverySheet,
      transientKeys: ['taken'],
      receive: (request) => void this.receive(request as SheetRequest),
      onClose: () => {
        // A step continues: it has been confirmed, and its notification can cancel it.
        if (this.page.shown.busy?.kind === 'reading') this.#abort?.abort();
        onClose();
      },
    });
  }

  async show(entry: ClusterEntry): Promise<void> {
    this.entry = entry;
    this.page.reveal();
    await this.receive({ type: 'refresh' });
  }

  /** Resolves when the request is done. */
  async receive({ type, on = '', value }: SheetRequest): Promise<void> {
    const { page, entry } = this;
    const { recovery, answers, busy } = page.shown;
    const step = recovery?.steps.find(({ id }) => id === on);
    if (type === 'ready') page.post();
    else if (type === 'cancel') this.#abort?.abort();
    else if (type === 'answer') page.update({ answers: { ...answers, [on]: String(value) } });
    else if (type === 'copy' && recovery?.steps.some((one) => one.commands.includes(on))) {
      await vscode.env.clipboard.writeText(on);
      flashStatusMessage('copy', 'Copied', 2);
    } else if (busy) return;
    else if (type === 'refresh') await this.#read();
    else if (type === 'take' && step) await this.#runStep(step);
    else if (step?.handover) {
      const command = step.handover === 'backup' ? commands.createBackup : commands.restoreBackup;
      await vscode.commands.executeCommand(command, { entry });
      if (!page.isClosed) await this.#read();
    }
  }

  async #read(): Promise<void> {
    const { store, machines } = this.services;
    const { signal } = (this.#abort = new AbortController());
    await this.page.whileBusy({ kind: 'reading' }, async () => {
      const cluster = await store.resolve(this.entry, 'storedOrPrompt');
      const recovery = await machines.of(this.entry).call('recovery', { cluster }, { signal });
      this.page.update({ recovery, at: new Date().toISOString() });
    });
  }

  async #runStep(step: RecoveryStep): Promise<void> {
    const { services, entry, page } = this;
    const title = `Recover ${entry.config.name}: ${step.title}`;
    await page.whileBusy({ kind: 'asked', step: step.title }, async () => {
      const answers = await this.#askStepInputs(step, title);
      const cluster = await services.store.resolve(entry, 'storedOrPrompt');
      page.update({ busy: { kind: 'running', step: step.title } });
      this.#abort = new AbortController();
      const params = { cluster, step: step.id, answers };
      const recovery = await runOperation(services, this.entry, title, 'recover', params, {
        abort: this.#abort,
      });
      const stepsRun = (page.shown.stepsRun ?? 0) + 1;
      page.update({ recovery, at: new Date().toISOString(), taken: step.title, stepsRun });
    });
    void services.store.refreshHealth(entry);
    const { problem } = page.shown;
    if (problem === undefined || problem.code === 'core.cancelled') return;
    // A failed step may have changed the cluster.
    await this.#read();
    page.update({ problem });
  }

  /** Asks for secrets, then for confirmation. @throws `core.cancelled` */
  async #askStepInputs(step: RecoveryStep, title: string): Promise<Record<string, string>> {
    const { ui } = this.services;
    const message = `You did not confirm “${step.title}”. Nothing was changed.`;
    const answers: Record<string, string> = {};
    for (const { field, secret, optional, ...question } of stepQuestions(step, this.page.shown)) {
      const prompt = `${question.title}. It is used only for this step and not stored.`;
      const value = secret
        ? await unlessDismissed(ui.input({ title, prompt, password: true }))
        : question.value;
      if (value === undefined || (secret && !optional && value === '')) dismiss(message);
      answers[field] = value;
    }
    const dialog = fitDialog(`${entryTitle(this.entry)}: ${step.title}?`, [step.consequence]);
    const confirmation = { ...dialog, accept: 'Run Step' };
    if (step.destructive && (await wasDismissed(ui.confirm(confirmation)))) dismiss(message);
    return answers;
  }
}
