import * as z from 'zod';
import type { SnapshotReport } from '../../../core/ports';

const factsSchema = z
  .object({
    /** `shamir`, or the key service of auto-unseal: `transit`, `awskms`. */
    sealType: z.string(),
    /** The numbers of the unseal keys, or with auto-unseal of the recovery keys. */
    shares: z.number(),
    threshold: z.number(),
    /** Changes with each rekey. It is no secret. */
    keyId: z.string(),
    /** Missing if the servers' configuration sets the name. */
    clusterName: z.string(),
    /** Vault usually stores it only encrypted. The manifest of a backup has it in `source`. */
    clusterId: z.string(),
    /** The newest version that has run on this data. */
    version: z.string(),
    /** Set if audit devices are enabled. Their tables are encrypted, but equal IDs mean equal devices. */
    auditId: z.string(),
    /** The names of the registered external plugins. */
    plugins: z.array(z.string()),
    /** The number of OpenBao's namespaces that have unseal keys of their own. */
    namespaceSeals: z.number(),
    /** The number of entries of secrets engines that Vault itself creates and deletes. */
    transientEntries: z.number(),
  })
  .partial();

/** What a snapshot shows without keys. Any of it may be missing. */
export type VaultFacts = z.infer<typeof factsSchema>;

export function usesAutoUnseal({ sealType = 'shamir' }: VaultFacts): boolean {
  return sealType !== 'shamir';
}

export function vaultFactsOf({ facts }: Pick<SnapshotReport, 'facts'>): VaultFacts {
  return factsSchema.parse(facts);
}
