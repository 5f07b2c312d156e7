import { existsSync } from 'node:fs';
import { ensureDebianPackage } from '../debian';
import { type Log, noLog } from '../log';
import { findOnPath } from '../processes';

/** Without the browser's own windows and services, it needs a third less CPU time. */
const HEADLESS_SHELL = 'chromium-headless-shell';
const PROGRAM_NAMES = [
  'chromium',
  'chromium-browser',
  'google-chrome',
  'google-chrome-stable',
  'chrome',
];
const APP_PATHS = ['/Applications/Google Chrome.app/Contents/MacOS/Google Chrome'];

/** Arguments that let Chromium run without a screen, as root, and without background network requests. */
export const chromiumArguments: readonly string[] = [
  '--no-sandbox',
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
];

/** Returns the path of Debian's headless shell if it can be installed, or else of any Chromium or Chrome. */
export async function ensureChromium(log: Log = noLog): Promise<string> {
  const shell = await ensureDebianPackage(HEADLESS_SHELL, HEADLESS_SHELL, log).catch(
    () => undefined,
  );
  if (shell !== undefined) return shell;
  for (const name of PROGRAM_NAMES) {
    const found = findOnPath(name);
    if (found !== undefined) return found;
  }
  const app = APP_PATHS.find((path) => existsSync(path));
  return app ?? ensureDebianPackage('chromium', 'chromium', log);
}
