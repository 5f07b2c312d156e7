import type { RunContext } from '../../core/ports';
import type { VaultCluster } from './api/cluster';
import { startBackup } from './backup';
import { VaultChecker } from './snapshot/checker';
import { type VaultFacts, vaultFactsOf } from './snapshot/facts';

/** See `Capabilities.keyId`. Only a snapshot shows a rekey with the same numbers. */
export async function readKeyId(
  cluster: VaultCluster,
  context: RunContext,
): Promise<string | undefined> {
  return (await readLiveFacts(cluster, context)).keyId;
}

/** Reads the start of a new snapshot, up to the seal. The audit tables and the plugins come before that. */
export async function readLiveFacts(
  cluster: VaultCluster,
  context: RunContext,
): Promise<VaultFacts> {
  const { stream } = await startBackup(cluster, { mode: 'consistent' }, context);
  const checker = new VaultChecker();
  try {
    for await (const chunk of stream as AsyncIterable<Uint8Array>) {
      await checker.push(chunk);
      const facts = vaultFactsOf(checker.partial());
      if (facts.keyId !== undefined) return facts;
    }
    return vaultFactsOf(await checker.finish());
  } finally {
    checker.destroy();
  }
}
