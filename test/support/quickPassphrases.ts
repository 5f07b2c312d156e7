import { createRequire } from 'node:module';
import type { EncryptorOptions } from '../../src/openpgp/encryptor';

/** Hashes 64 KiB instead of 62 MiB, which takes up to half a second for each key. */
const QUICK_S2K_COUNT = 96;

/** Gives the backups that this process encrypts a key that is derived at once. Call it before a test is loaded. */
export function useQuickPassphrases(): void {
  const load = createRequire(__filename);
  const path = load.resolve('../../src/openpgp/encryptor');
  const real = load(path) as typeof import('../../src/openpgp/encryptor');
  const createEncryptor = (options?: EncryptorOptions) =>
    real.createEncryptor({ s2kCount: QUICK_S2K_COUNT, ...options });
  Object.assign(load.cache[path] ?? {}, {
    exports: { ...real, __esModule: true, createEncryptor },
  });
}
