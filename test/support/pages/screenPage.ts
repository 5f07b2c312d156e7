import { join } from 'node:path';
import type { Page } from 'playwright-core';
import type { Screen } from '../../../src/vscode/ui/webviewPage';
import { repositoryRoot } from '../../programs/folders';
import { sharedBrowser } from './browser';

/** The state of the mock editor API: the page's messages and its saved state. */
interface MockEditor {
  sent: unknown[];
  kept: unknown;
}

/** The origin from which the page's files are served. */
const ORIGIN = 'http://page.test';
/** The same content security policy as in the editor. */
const CONTENT_SECURITY_POLICY = `default-src 'none'; style-src ${ORIGIN}; font-src ${ORIGIN}; script-src 'nonce-test'`;

/**
 * A built page in a browser without the editor, which is fast and can show any state. The editor's content security
 * policy still applies.
 */
export class ScreenPage<Request> {
  private constructor(
    readonly page: Page,
    /** Console errors and uncaught exceptions. */
    readonly browserErrors: string[],
  ) {}

  static async open<Request>(
    screen: Screen,
    { width = 1100, height = 800, kept }: { width?: number; height?: number; kept?: unknown } = {},
  ): Promise<ScreenPage<Request>> {
    const page = await (await sharedBrowser()).newPage({ viewport: { width, height } });
    page.setDefaultTimeout(90_000);
    const complaints: string[] = [];
    page.on('console', (message) => {
      if (message.type() === 'error') complaints.push(message.text());
    });
    page.on('pageerror', (error) => complaints.push(error.message));
    await page.addInitScript((before) => {
      const editor: MockEditor = { sent: [], kept: before };
      Object.assign(window, {
        editor,
        acquireVsCodeApi: () => ({
          postMessage: (request: unknown) => editor.sent.push(request),
          getState: () => editor.kept,
          setState: (state: unknown) => (editor.kept = state),
        }),
      });
    }, kept);
    await page.route(`${ORIGIN}/**`, async (route) => {
      const { pathname } = new URL(route.request().url());
      if (pathname === '/') await route.fulfill({ contentType: 'text/html', body: html(screen) });
      else if (pathname === '/favicon.ico') await route.fulfill({ status: 204 });
      else await route.fulfill({ path: join(repositoryRoot, 'dist', 'webview', pathname) });
    });
    await page.goto(ORIGIN);
    return new ScreenPage<Request>(page, complaints);
  }

  /** Sends the page a message from the editor, and resolves when it has been handled. */
  reply(reply: unknown): Promise<void> {
    return this.page.evaluate((data) => {
      window.dispatchEvent(new MessageEvent('message', { data }));
    }, reply);
  }

  /** Returns the messages that the page has sent to the editor. */
  sent(): Promise<Request[]> {
    return this.page.evaluate(
      () => (window as unknown as { editor: MockEditor }).editor.sent as never,
    );
  }

  /** Returns the state that the page saved for when it is shown again. */
  kept(): Promise<unknown> {
    return this.page.evaluate(() => (window as unknown as { editor: MockEditor }).editor.kept);
  }

  /** Returns the page's scroll width in pixels, and the controls that have no accessible name. */
  measureLayout(): Promise<{ width: number; nameless: string[] }> {
    return this.page.evaluate(() => ({
      width: document.documentElement.scrollWidth,
      nameless: [...document.querySelectorAll<HTMLInputElement>('input, select, button')]
        .filter((element) => {
          const label = element.getAttribute('aria-label') ?? element.textContent;
          return label.trim() === '' && (element.labels?.length ?? 0) === 0;
        })
        .map((element) => element.outerHTML),
    }));
  }

  close(): Promise<void> {
    return this.page.close();
  }
}

function html(screen: Screen): string {
  return `<!DOCTYPE html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${CONTENT_SECURITY_POLICY}">
<title>${screen}</title>
<link rel="stylesheet" href="/codicon.css">
<link rel="stylesheet" href="/${screen}.css">
</head>
<body>
<script nonce="test" src="/${screen}.js"></script>
</body>
</html>`;
}
