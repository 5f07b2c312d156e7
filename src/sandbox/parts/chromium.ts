import { existsSync } from 'node:fs';
import { ensureDebianPackage } from './debian';
import { type Log, silent } from './log';
import { findOnPath } from './processes';

const names = [
  'chromium-headless-shell',
  'chromium',
  'chromium-browser',
  'google-chrome',
  'google-chrome-stable',
  'chrome',
];
const places = ['/Applications/Google Chrome.app/Contents/MacOS/Google Chrome'];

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

/** Returns the path of Chromium or Chrome. Installs Debian's if there is none. */
export async function ensureChromium(log: Log = silent): Promise<string> {
  for (const name of names) {
    const found = findOnPath(name);
    if (found !== undefined) return found;
  }
  const app = places.find((place) => existsSync(place));
  return app ?? ensureDebianPackage('chromium', 'chromium', log);
}
