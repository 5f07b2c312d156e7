import type * as vscode from 'vscode';
import { isCancellation, toErrorInfo } from '../../core/errors';
import type { ProblemShown } from '../../app/messages/problemShown';
import type { Services } from '../services';
import { openPage } from './webviewPage';
import type { Screen } from './webviewPage';
import type { Sheet } from '../../core/sheet';

/** The state that all pages share: the running operation, and its error if it failed. */
export interface Going {
  busy?: unknown;
  problem?: ProblemShown;
}

/** A message from the `sheet` page: `ready`, `answer`, or the ID of an action. */
export interface SheetRequest {
  type: string;
  on?: string;
  value?: string | boolean;
}

/** A page that receives its complete state after every change. */
export class ShownPage<Shown extends Going> {
  readonly #panel: vscode.WebviewPanel;
  #shown: Shown;
  #isClosed = false;

  /**
   * Opens the page.
   *
   * @param options.logPrefix starts its log lines: "Policy of prod"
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
      about: string;
      shown: Shown;
      sheet?: (shown: Shown) => Sheet;
      once: readonly (keyof Shown)[];
      receive: (request: unknown) => void;
      onClose: () => void;
    },
  ) {
    const { screen, title, shown, receive, onClose } = options;
    const { extensionUri } = services.context;
    this.#shown = shown;
    this.#panel = openPage(extensionUri, screen, `clusterBackup.${screen}`, title);
    const listening = this.#panel.webview.onDidReceiveMessage(receive);
    this.#panel.onDidDispose(() => {
      this.#isClosed = true;
      listening.dispose();
      onClose();
    });
  }

  get shown(): Shown {
    return this.#shown;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  reveal(): void {
    this.#panel.reveal();
  }

  /** Shows the page as busy during `run`, and shows the error if it fails. Never throws. */
  async during(busy: NonNullable<Shown['busy']>, run: () => Promise<void>): Promise<void> {
    this.leave('problem', ...this.options.once);
    this.#shown = { ...this.#shown, busy };
    this.post();
    try {
      await run();
    } catch (error) {
      this.fail(error);
    } finally {
      this.leave('busy');
      this.post();
    }
  }

  fail(error: unknown): void {
    const { message, next, code, detail } = toErrorInfo(error);
    const { log } = this.services;
    log.error(`${this.options.about}: ${code}: ${message}`);
    if (detail !== undefined) log.debug(detail);
    const problem = { message, next, code, cancelled: isCancellation(error) };
    this.#shown = { ...this.#shown, problem };
    this.post();
  }

  change(change: Partial<Shown>): void {
    this.#shown = { ...this.#shown, ...change };
    this.post();
  }

  /** Removes keys from the state. The page is updated by the next `post`. */
  leave(...keys: (keyof Shown)[]): void {
    const left = Object.entries(this.#shown).filter(([key]) => !keys.includes(key as keyof Shown));
    this.#shown = Object.fromEntries(left) as unknown as Shown;
  }

  post(): void {
    if (this.#isClosed) return;
    const { screen: type, sheet } = this.options;
    // A hidden page loses messages, and sends `ready` when it becomes visible again.
    void this.#panel.webview.postMessage({ type, shown: sheet?.(this.#shown) ?? this.#shown });
  }
}
