import { ensureChromium } from './chromium';
import { ensureCodeServer } from './codeServer';

/**
 * Downloads the slowest programs in advance. A failure is printed here, and again by the test that needs the program.
 */
async function main(): Promise<void> {
  for (const fetched of await Promise.allSettled([
    ensureCodeServer(console.log),
    ensureChromium(console.log),
  ])) {
    if (fetched.status === 'rejected') console.log(String(fetched.reason));
  }
}

void main();
