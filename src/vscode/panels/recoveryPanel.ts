import * as vscode from 'vscode';
import { coreErrors } from '../../core/errors';
import type { RecoveryStep } from '../../core/recovery';
import { commands } from '../../ids';
import { quorumSheet, stepQuestions } from '../../sheets/recovery';
import type { RecoveryState } from '../../sheets/recovery';
import { showBriefly } from '../progress';
import { runOperation } from '../runOperation';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { ClusterPanels } from './clusterPanels';
import { ShownPage } from './shownPage';
import type { Going, SheetRequest } from './shownPage';

const panels = new ClusterPanels((...parts) => new RecoveryPanel(...parts));

/** Shows the recovery of a cluster. Resolves when its state has been read, or could not be. */
export function showRecovery(services: Services, entry: ClusterEntry): Promise<RecoveryPanel> {
  return panels.show(services, entry);
}

class RecoveryPanel {
  readonly page: ShownPage<RecoveryState & Going>;
  #abort: AbortController | undefined;

  constructor(
    private readonly services: Services,
    private entry: ClusterEntry,
    onClose: () => void,
  ) {
    const { name } = entry.config;
    this.page = new ShownPage<RecoveryState & Going>(services, {
      screen: 'sheet',
      title: `Recover: ${name}`,
      about: `Recovery of ${name}`,
      shown: { cluster: name },
      sheet: quorumSheet,
      once: ['taken'],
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
    else if (type === 'answer') page.change({ answers: { ...answers, [on]: String(value) } });
    else if (type === 'copy' && recovery?.steps.some((one) => one.commands.includes(on))) {
      await vscode.env.clipboard.writeText(on);
      showBriefly('copy', 'Copied', 2);
    } else if (busy) return;
    else if (type === 'refresh') await this.#read();
    else if (type === 'take' && step) await this.#run(step);
    else if (step?.handover) {
      const command = step.handover === 'backup' ? commands.createBackup : commands.restoreBackup;
      await vscode.commands.executeCommand(command, { entry });
      if (!page.isClosed) await this.#read();
    }
  }

  async #read(): Promise<void> {
    const { store, secrets, client } = this.services;
    const { signal } = (this.#abort = new AbortController());
    await this.page.during({ kind: 'reading' }, async () => {
      const cluster = await store.resolve(this.entry, secrets.asking);
      const recovery = await client.call('recovery', { cluster }, { signal });
      this.page.change({ recovery, at: new Date().toISOString() });
    });
  }

  async #run(step: RecoveryStep): Promise<void> {
    const { services, entry, page } = this;
    const title = `Recover ${entry.config.name}: ${step.title}`;
    await page.during({ kind: 'asked', step: step.title }, async () => {
      const answers = await this.#ask(step, title);
      const cluster = await services.store.resolve(entry, services.secrets.asking);
      page.change({ busy: { kind: 'running', step: step.title } });
      this.#abort = new AbortController();
      const params = { cluster, step: step.id, answers };
      const recovery = await runOperation(services, title, 'recover', params, this.#abort);
      const stepsRun = (page.shown.stepsRun ?? 0) + 1;
      page.change({ recovery, at: new Date().toISOString(), taken: step.title, stepsRun });
    });
    void services.store.refreshHealth(entry);
    const { problem } = page.shown;
    if (problem === undefined || problem.code === 'core.cancelled') return;
    // A failed step may have changed the cluster.
    await this.#read();
    page.change({ problem });
  }

  /** Asks for secrets, then for confirmation. @throws `core.cancelled` */
  async #ask(step: RecoveryStep, title: string): Promise<Record<string, string>> {
    const { ui } = this.services;
    const message = `You did not confirm “${step.title}”. Nothing was changed.`;
    const answers: Record<string, string> = {};
    for (const { field, secret, optional, ...question } of stepQuestions(step, this.page.shown)) {
      const prompt = `${question.title}. It is used only for this step and not stored.`;
      const value = secret ? await ui.input({ title, prompt, password: true }) : question.value;
      if (value === undefined || (secret && !optional && value === '')) {
        throw coreErrors.cancelled({ message });
      }
      answers[field] = value;
    }
    const detail = `Cluster: ${this.entry.config.name}.\n${step.consequence ?? ''}`.trim();
    const confirmation = { message: `${step.title}?`, detail, accept: 'Run Step' };
    if (!step.destructive || (await ui.confirm(confirmation))) return answers;
    throw coreErrors.cancelled({ message });
  }
}
