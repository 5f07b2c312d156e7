import * as vscode from 'vscode';
import type { AgentState } from '../../core/agent/ports';
import { toErrorInfo } from '../../core/errors';
import { settings } from '../../ids';
import { THIS_MACHINE } from '../../runtime/cluster/clusterEntry';
import type { Services } from '../services';
import { areSchedulesEnabled } from '../settings';
import { errorMessage } from '../ui/messages/errorMessage';

/** An agent that runs in this window. */
interface RunningAgent {
  stop: AbortController;
  ended: Promise<void>;
  state?: () => AgentState;
}

/**
 * Runs the clusters' schedules in this window while the setting is on. Never runs in an untrusted workspace, because
 * its configuration could start programs.
 */
export class Schedules implements vscode.Disposable {
  #running: RunningAgent | undefined;
  #disposed = false;
  readonly #subscriptions: vscode.Disposable;

  constructor(private readonly services: Omit<Services, 'schedules'>) {
    this.#subscriptions = vscode.Disposable.from(
      vscode.workspace.onDidChangeConfiguration((change) => {
        if (change.affectsConfiguration(settings.runSchedules)) this.#applySetting();
      }),
      vscode.workspace.onDidGrantWorkspaceTrust(() => this.#applySetting()),
    );
    this.#applySetting();
  }

  /** The state of this window's agent, or undefined if none runs. */
  get state(): AgentState | undefined {
    return this.#running?.state?.();
  }

  /** Whether an agent runs in this window, including one that is stopping. */
  get isRunning(): boolean {
    return this.#running !== undefined;
  }

  #applySetting(): void {
    const shouldRun =
      !this.#disposed && vscode.workspace.isTrusted && areSchedulesEnabled(THIS_MACHINE);
    if (!shouldRun) this.#running?.stop.abort();
    else if (this.#running === undefined) this.#start();
  }

  #start(): void {
    const stop = new AbortController();
    const running: RunningAgent = { stop, ended: Promise.resolve() };
    this.#running = running;
    running.ended = this.#run(running)
      .catch((error: unknown) => this.#showError(error))
      .then(() => {
        this.#running = undefined;
        // The setting may have been turned on again while the agent was stopping.
        if (stop.signal.aborted) this.#applySetting();
      });
  }

  async #run(running: RunningAgent): Promise<void> {
    const { createEditorAgent } = await import('./editorAgent');
    const { signal } = running.stop;
    const prepared = createEditorAgent(this.services, signal);
    const { agent } = prepared;
    running.state = () => agent.state();
    try {
      if (!signal.aborted) await agent.run(signal);
    } finally {
      prepared.dispose();
    }
  }

  #showError(error: unknown): void {
    const info = toErrorInfo(error);
    const text = 'This window no longer runs schedules.';
    this.services.log.error(`${text} ${info.code}: ${info.message} ${info.next}`);
    void this.services.ui.error(errorMessage(info, text), 'Try Again').then((answer) => {
      if (answer !== undefined) this.#applySetting();
    });
  }

  dispose(): void {
    this.#disposed = true;
    this.#subscriptions.dispose();
    this.#running?.stop.abort();
  }
}
