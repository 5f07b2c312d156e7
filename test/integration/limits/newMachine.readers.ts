import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { openCopies } from '../../../src/backupFolder/copies/openCopies';
import { withCopyTimeouts } from '../../../src/backupFolder/copies/timeouts';
import { MAX_CONFIGURATION_BYTES } from '../../../src/core/config/storedEntry';
import { readRenamesAt } from '../../../src/core/operations/copy/copyRenames';
import type { CopyStore } from '../../../src/core/ports';
import { armor } from '../../../src/openpgp/armor';
import { loadEncryptor } from '../../../src/runtime/cluster/createClusterDependencies';
import { readStoredConfiguration } from '../../../src/runtime/newMachine/readConfiguration';
import { faulty, type Reader, type Trial } from './reader';

const { signal } = new AbortController();
const ignore = (): void => undefined;
const at = '2026-01-01T00:00:00.000Z';

/** A location at which each file has this content, with the trial's fault. */
async function storeWith(trial: Trial, valid: string, limit: number): Promise<CopyStore> {
  const read = () => Promise.resolve(Readable.from(faulty(Buffer.from(valid), trial, limit)));
  return withCopyTimeouts({ ...(await openCopies(trial.folder)), read }, 'box');
}

export const readers: Reader[] = [
  {
    name: 'stored configuration',
    usual: '100 folders',
    timeFactor: 300,
    expected: {
      truncated: /^read: (.* is not used|system,folders$)/,
      endless: /^read: .* more than 1 MiB/,
      slow: /^copies.unreachable/,
      duplicated: /^read: (.* is not used|system,folders$)/,
      oversized: /^read: .* more than 1 MiB/,
    },
    async prepare(trial) {
      const passphrase = 'a passphrase for tests';
      const include = Array.from({ length: 100 * trial.scale }, (_, one) => `/srv/${one}`);
      const entry = { system: 'docker', folders: { include } };
      const plain = Readable.from([
        Buffer.from(JSON.stringify({ version: 1, written: at, entry })),
      ]);
      const { stream } = await (
        await loadEncryptor()
      ).encrypt(plain, { kind: 'passphrase', passphrase });
      const store = await storeWith(trial, armor(await buffer(stream)), MAX_CONFIGURATION_BYTES);
      return async () => {
        const warnings: string[] = [];
        const warn = (text: string) => void warnings.push(text);
        const log = { debug: ignore, info: ignore, warn, error: ignore };
        const wanted = { names: ['prod'], vault: undefined, decryption: { passphrase } } as const;
        const stored = await readStoredConfiguration(store, wanted, { signal, log });
        return warnings[0] ?? Object.keys(stored?.entry ?? {}).join();
      };
    },
  },
  {
    name: 'renames at a location',
    usual: '10 renames',
    timeFactor: 300,
    expected: {
      truncated: /^read: 0 renames/,
      endless: /^read: 0 renames/,
      slow: /^copies.unreachable/,
      duplicated: /^read: 0 renames/,
      oversized: /^read: 0 renames/,
    },
    async prepare(trial) {
      const renames = Array.from({ length: 10 * trial.scale }, () => ({ from: 'a', to: 'b', at }));
      const store = await storeWith(trial, JSON.stringify(renames), 64 << 10);
      return async () => `${(await readRenamesAt(store, signal)).length} renames`;
    },
  },
];
