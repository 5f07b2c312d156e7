// Deriving a key takes up to 120 ms, and a backup needs three: one to check the passphrase, one for its file, and one for
// its stored configuration. So another thread derives the new ones in advance.
import { Worker } from 'node:worker_threads';
import script from './keyThread.script.js';
import { hashedInput, type NewKey, newS2k } from './passphrasePacket';

/** By the passphrase and the count. A key is undefined if its thread has failed. */
const prepared = new Map<string, Promise<NewKey | undefined>[]>();

const idOf = (passphrase: string, count: number) => JSON.stringify([passphrase, count]);

/** Makes sure that this many keys are on their way, each with its own salt. @param count coded */
export function prepareKeys(passphrase: string, count: number, wanted: number): void {
  const id = idOf(passphrase, count);
  const unused = prepared.get(id) ?? [];
  if (unused.length >= wanted) return;
  const missing = Array.from({ length: wanted - unused.length }, () => ({
    s2k: newS2k(count),
    ...Promise.withResolvers<NewKey | undefined>(),
  }));
  prepared.set(id, [...unused, ...missing.map(({ promise }) => promise)]);
  const giveUp = () => missing.forEach(({ resolve }) => resolve(undefined));
  try {
    const workerData = missing.map(({ s2k }) => hashedInput(s2k, passphrase));
    new Worker(script, { eval: true, execArgv: [], workerData })
      .on('message', (key: Uint8Array) => {
        const next = missing.shift();
        next?.resolve({ s2k: next.s2k, key: Buffer.from(key) });
      })
      .on('error', giveUp)
      .on('exit', giveUp);
  } catch {
    giveUp();
  }
}

/** Each key is handed out once, because two packets with one key would reveal how their session keys differ. */
export function takePreparedKey(
  passphrase: string,
  count: number,
): Promise<NewKey | undefined> | undefined {
  const id = idOf(passphrase, count);
  const unused = prepared.get(id);
  if (unused?.length === 1) prepared.delete(id);
  return unused?.shift();
}
