import { join } from 'node:path';
import type { Page } from 'playwright-core';
import type { PlanRequest, ShownPlan } from '../../../src/runtime/messages/planMessages';
import { repositoryRoot } from '../../programs/folders';
import { sharedBrowser, startCpuTimer } from './browser';
import { itemisedPlan } from './samplePlans';

/** The state of the mock editor API: the page's messages and its saved state. */
interface MockEditor {
  sent: PlanRequest[];
  kept: unknown;
}

/** The built plan page in a browser without the editor, which is fast and can show any plan. */
export class PlanPage {
  private constructor(
    readonly page: Page,
    private readonly cpuMs: () => Promise<number>,
  ) {}

  static async open(): Promise<PlanPage> {
    const page = await (await sharedBrowser()).newPage({ viewport: { width: 1100, height: 800 } });
    page.setDefaultTimeout(90_000);
    await page.setContent('<!DOCTYPE html><html lang="en"><body></body></html>');
    await page.evaluate(() => {
      const editor: MockEditor = { sent: [], kept: undefined };
      Object.assign(window, {
        editor,
        acquireVsCodeApi: () => ({
          postMessage: (request: PlanRequest) => editor.sent.push(request),
          getState: () => editor.kept,
          setState: (state: unknown) => (editor.kept = state),
        }),
      });
    });
    const built = join(repositoryRoot, 'dist', 'webview');
    await page.addStyleTag({ path: join(built, 'plan.css') });
    await page.addScriptTag({ path: join(built, 'plan.js') });
    return new PlanPage(page, await startCpuTimer(page));
  }

  /** Shows a plan, and returns the CPU milliseconds for rendering and layout. */
  async show(changes: Partial<ShownPlan>): Promise<number> {
    const plan = itemisedPlan([]);
    const shown = {
      plan,
      backupName: 'nightly',
      objects: {},
      system: 'Docker Swarm',
      dryRun: false,
      series: 1,
      edit: 0,
      choices: {},
      safetyBackup: true,
      state: 'planned',
    };
    const data = await this.page.evaluateHandle((reply) => reply, {
      type: 'plan',
      shown: { ...shown, ...changes },
    });
    const before = await this.cpuMs();
    await this.page.evaluate((reply) => {
      // Unlike postMessage, this is handled synchronously.
      window.dispatchEvent(new MessageEvent('message', { data: reply }));
      document.body.getBoundingClientRect();
    }, data);
    return (await this.cpuMs()) - before;
  }

  /** Returns the messages that the page has sent to the editor. */
  async sent(): Promise<PlanRequest[]> {
    return this.page.evaluate(() => (window as unknown as { editor: MockEditor }).editor.sent);
  }

  close(): Promise<void> {
    return this.page.close();
  }
}
