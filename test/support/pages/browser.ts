import { chromium, type Browser, type Page } from 'playwright-core';
import { chromiumArguments, ensureChromium } from '../../programs/editor/chromium';
import type { Log } from '../../programs/log';
import { afterLastFile } from '../../programs/sharing';

let running: Promise<Browser> | undefined;

/** Returns this process's headless Chromium. Installs and starts it on first use. */
export function sharedBrowser(log?: Log): Promise<Browser> {
  running ??= start(log);
  running.catch(() => (running = undefined));
  return running;
}

/** Closes the browser, if it was started. */
export async function closeBrowser(): Promise<void> {
  const browser = await running;
  running = undefined;
  await browser?.close();
}

afterLastFile(closeBrowser);

async function start(log?: Log): Promise<Browser> {
  const executablePath = await ensureChromium(log);
  return chromium.launch({
    executablePath,
    args: [...chromiumArguments],
    // A busy machine needs more than the default 30 seconds.
    timeout: 120_000,
    // The process that runs the tests ends its children itself.
    handleSIGINT: false,
    handleSIGTERM: false,
    handleSIGHUP: false,
  });
}

/** Pauses spinners and other endless animations. Without a GPU, drawing them takes a sixth of a journey's CPU time. */
export async function pauseSpinners(page: Page): Promise<void> {
  await page.addInitScript(() => {
    const pause = ({ target }: Event): void => {
      for (const animation of (target as Element).getAnimations({ subtree: true })) {
        if (animation.effect?.getTiming().iterations === Infinity) animation.pause();
      }
    };
    addEventListener('animationstart', pause, true);
    // That does not catch all progress bars of the editor.
    const style = new CSSStyleSheet();
    style.replaceSync('.progress-bit { animation: none !important }');
    document.adoptedStyleSheets.push(style);
  });
}

/**
 * Returns a function that reads the CPU milliseconds of a page's thread. Unlike wall time, they exclude other load on
 * the machine.
 */
export async function startCpuTimer(page: Page): Promise<() => Promise<number>> {
  const session = await page.context().newCDPSession(page);
  await session.send('Performance.enable', { timeDomain: 'threadTicks' });
  return async () => {
    const { metrics } = await session.send('Performance.getMetrics');
    const found = metrics.find(({ name }) => name === 'ThreadTime');
    if (found === undefined) throw new Error('This browser does not tell how long a page works.');
    return found.value * 1000;
  };
}
