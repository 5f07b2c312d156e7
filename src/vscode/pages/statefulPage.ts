import type * as vscode from 'vscode';
import { isCancellation, toErrorInfo } from '../../core/errors';
import type { ShownProblem } from '../../runtime/messages/shownProblem';
import type { Services } from '../services';
import {
  openPage,
  type PageAddress,
  pageHtml,
  type Screen,
  setPageAddress,
} from '../ui/webviewPage';
import type { Sheet } from '../../core/model/sheet';

/** The state that all pages share: the running operation, and its error if it failed. */
export interface PageStatus {
  busy?: unknown;
  problem?: ShownProblem;
}

/** A page that receives its complete state after every change. */
export class StatefulPage<State extends PageStatus> {
  readonly #panel: vscode.WebviewPanel;
  #shown: State;
  #isClosed = false;

  /**
   * Opens the page.
   *
   * @param options.logPrefix starts its log lines: "Page of prod"
   * @param options.panel an editor's panel, to use instead of a new one
   * @param options.shown the initial state
   * @param options.sheet converts the state to the sheet that is sent instead
   * @param options.transientKeys results of the last operation, which are cleared when the next one starts
   * @param options.receive handles the page's unvalidated requests
   */
  constructor(
    private readonly services: Pick<Services, 'context' | 'log'>,
    readonly options: {
      screen: Screen;
      title: string;
      logPrefix: string;
      panel?: vscode.WebviewPanel;
      address?: PageAddress;
      shown: State;
      sheet?: (shown: State) => Sheet;
      transientKeys: readonly (keyof State)[];
      receive: (request: unknown) => void;
      onClose: () => void;
    },
  ) {
    const { screen, title, panel, address, shown, receive, onClose } = options;
    const { extensionUri } = services.context;
    this.#shown = shown;
    if (panel) panel.webview.html = pageHtml(panel.webview, extensionUri, screen, title);
    this.#panel =
      panel ?? openPage(extensionUri, screen, `clusterBackup.${screen}`, title, address);
    const subscription = this.#panel.webview.onDidReceiveMessage(receive);
    this.#panel.onDidDispose(() => {
      this.#isClosed = true;
      subscription.dispose();
      onClose();
    });
  }

  get shown(): State {
    return this.#shown;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** A page's tab has no dirty state of its own. */
  markUnsaved(isUnsaved: boolean): void {
    if (!this.#isClosed) this.#panel.title = this.options.title + (isUnsaved ? ' (unsaved)' : '');
  }

  setAddress(address: PageAddress): void {
    if (!this.#isClosed) setPageAddress(this.#panel, address);
  }

  close(): void {
    this.#panel.dispose();
  }

  reveal(): void {
    this.#panel.reveal();
  }

  /** Shows the page as busy during `run`, and shows the error if it fails. Never throws. */
  async whileBusy(busy: NonNullable<State['busy']>, run: () => Promise<void>): Promise<void> {
    this.clear('problem', ...this.options.transientKeys);
    this.#shown = { ...this.#shown, busy };
    this.post();
    try {
      await run();
    } catch (error) {
      this.showError(error);
    } finally {
      this.clear('busy');
      this.post();
    }
  }

  showError(error: unknown): void {
    const { message, next, code, detail } = toErrorInfo(error);
    const { log } = this.services;
    log.error(`${this.options.logPrefix}: ${code}: ${message}`);
    if (detail !== undefined) log.debug(detail);
    const problem = { message, next, code, cancelled: isCancellation(error) };
    this.#shown = { ...this.#shown, problem };
    this.post();
  }

  update(change: Partial<State>): void {
    this.#shown = { ...this.#shown, ...change };
    this.post();
  }

  /** Removes keys from the state. The page is updated by the next `post`. */
  clear(...keys: (keyof State)[]): void {
    const remaining = Object.entries(this.#shown).filter(
      ([key]) => !keys.includes(key as keyof State),
    );
    this.#shown = Object.fromEntries(remaining) as unknown as State;
  }

  post(): void {
    if (this.#isClosed) return;
    const { screen: type, sheet } = this.options;
    // A hidden page loses messages, and sends `ready` when it becomes visible again.
    void this.#panel.webview.postMessage({ type, shown: sheet?.(this.#shown) ?? this.#shown });
  }
}
