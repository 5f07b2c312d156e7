import { type ErrorInfo, throwIfCancelled, toErrorInfo } from '../../core/errors';
import type { Verification } from '../../core/model/model';
import type { PlainSource, StoredSource } from '../../core/operations/storedSource';
import {
  assertMatchesManifest,
  damageBehind,
  openPlainOrDamaged,
} from '../../core/operations/verifySource';
import { isUnsupportedFileCode } from '../../core/backups/otherFiles';
import type { DecryptionSecrets, RunContext, SnapshotChecker } from '../../core/ports';
import { VERSION } from '../../core/version';
import { loadEncryptor } from '../cluster/createClusterDependencies';

/** The result of reading a backup to its end. */
export interface ReadToEndResult {
  encryption: PlainSource['encryption'];
  /** Absent for a file that is no backup, or has a newer format. */
  verification?: Verification;
  /** The damage, or why the file can't be verified. */
  error?: ErrorInfo;
}

/**
 * Streams a whole backup through a checker, which keeps its findings. Damage is returned, not thrown.
 *
 * @throws `core.needsPassphrase`, `core.needsKey`, `openpgp.*` except `openpgp.damaged`, and file system errors
 */
export async function readToEnd(
  stored: StoredSource,
  decryption: DecryptionSecrets,
  checker: SnapshotChecker,
  context: RunContext,
): Promise<ReadToEndResult> {
  const hasManifest = stored.backup !== undefined;
  const encryptor = await loadEncryptor();
  const plain = await openPlainOrDamaged(
    stored,
    { encryptor, decryption },
    context,
    'Reading',
    hasManifest,
  );
  let error: ErrorInfo | undefined;
  try {
    for await (const chunk of plain.stream as AsyncIterable<Uint8Array>) {
      throwIfCancelled(context.signal);
      await checker.push(chunk);
    }
    await checker.finish();
    assertMatchesManifest(stored, await plain.storedSha256(), plain.storedBytes());
  } catch (problem) {
    throwIfCancelled(context.signal);
    error = await damageBehind(problem, stored, context);
    if (error === undefined) {
      const unsupported = toErrorInfo(problem);
      if (!isUnsupportedFileCode(unsupported.code)) throw problem;
      return { encryption: plain.encryption, error: unsupported };
    }
  } finally {
    plain.stream.destroy();
    checker.destroy();
  }
  const { encryption } = plain;
  const by = { at: context.clock.now().toISOString(), by: VERSION };
  if (error === undefined) return { encryption, verification: { ...by, result: 'ok' } };
  await stored.onDamage?.(error);
  const { code, message } = error;
  return { encryption, verification: { ...by, result: 'damaged', code, message }, error };
}
