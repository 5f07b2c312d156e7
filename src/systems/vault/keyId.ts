import type { RunContext } from '../../core/ports';
import type { VaultCluster } from './api/cluster';
import { startBackup } from './backup';
import { VaultChecker } from './snapshot/checker';
import { vaultFactsOf } from './snapshot/facts';

/** See `Capabilities.keyId`. Only a snapshot shows a rekey with the same numbers, so this reads the start of one. */
export async function readKeyId(
  cluster: VaultCluster,
  context: RunContext,
): Promise<string | undefined> {
  const { stream } = await startBackup(cluster, { mode: 'consistent' }, context);
  const checker = new VaultChecker();
  try {
    for await (const chunk of stream as AsyncIterable<Uint8Array>) {
      await checker.push(chunk);
      const { keyId } = vaultFactsOf(checker.partial());
      if (keyId !== undefined) return keyId;
    }
    return vaultFactsOf(await checker.finish()).keyId;
  } finally {
    checker.destroy();
  }
}
