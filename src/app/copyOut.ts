import { createHash } from 'node:crypto';
import { open, rename, rm } from '../vault/patient';
import { throwIfCancelled } from '../core/errors';
import type { Backup } from '../core/model';
import type { StoredSource } from '../core/operations/source';
import { verifyErrors } from '../core/operations/verifySource';
import type { RunContext } from '../core/ports';

/**
 * Copies a backup's file as it is stored, checked against the manifest on the way.
 *
 * @throws `verify.storedHash` when the bytes are not those of the manifest; nothing is left then
 */
export async function copyOut(
  source: StoredSource & { backup: Backup },
  to: string,
  context: RunContext,
): Promise<void> {
  const { file, sha256 } = source.backup.manifest;
  await copyWhole(source, to, context, (stored) => {
    if (stored === sha256.stored) return;
    throw verifyErrors.storedHash({
      message: `The SHA-256 of ${file} does not match its manifest. Nothing was copied.`,
    });
  });
}

/**
 * Copies stored bytes to a partial file, synced, then renamed. Readable by its owner only.
 *
 * @param check told their SHA-256 before the file gets its name; where it throws, nothing is left
 */
export async function copyWhole(
  source: StoredSource,
  to: string,
  context: RunContext,
  check: (sha256: string) => void = () => undefined,
): Promise<void> {
  const partial = `${to}.partial`;
  const target = await open(partial, 'w', 0o600);
  const hash = createHash('sha256');
  let done = 0;
  try {
    for await (const chunk of (await source.open()) as AsyncIterable<Uint8Array>) {
      throwIfCancelled(context.signal);
      hash.update(chunk);
      await target.writeFile(chunk);
      done += chunk.length;
      context.progress({ phase: 'Copying', done, total: source.size, unit: 'bytes' });
    }
    check(hash.digest('hex'));
    await target.sync();
    await target.close();
    await rename(partial, to);
  } catch (error) {
    await target.close().catch(() => undefined);
    await rm(partial, { force: true });
    throw error;
  }
}
