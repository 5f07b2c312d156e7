import { createHash } from 'node:crypto';
import * as z from 'zod';
import type { RecordStat } from '../../../core/ports';
import { tryParse } from '../../../core/util/catchErrors';
import type { VaultFacts } from './facts';

/** By the start of an entry's path. The first match counts. */
const ENTRY_TYPES = [
  ['logical/', 'Secrets engines'],
  ['auth/', 'Auth methods'],
  ['sys/policy/', 'Policies'],
  ['sys/token/id/', 'Tokens'],
  ['sys/expire/id/', 'Leases'],
  ['namespaces/', 'Namespaces'],
] as const;

const name = z.string().max(200);
const sealSchema = z.object({
  type: name,
  secret_shares: z.int(),
  secret_threshold: z.int(),
  nonce: name.nullish(),
});
const clusterSchema = z.object({ name, id: name }).partial();

/** Adds up the entries of a snapshot, and reads the few that Vault does not encrypt. */
export class EntrySummary {
  readonly #stats = new Map<string, RecordStat>();
  #seal: z.infer<typeof sealSchema> | undefined;
  #recovery: z.infer<typeof sealSchema> | undefined;
  #cluster: z.infer<typeof clusterSchema> | undefined;
  #version = '';

  add(key: string, size: number, value: Buffer | undefined): void {
    const type = ENTRY_TYPES.find(([prefix]) => key.startsWith(prefix))?.[1] ?? 'System';
    const stat = this.#stats.get(type) ?? { name: type, count: 0, sum: 0 };
    if (stat.count++ === 0) this.#stats.set(type, stat);
    stat.sum += size;
    if (key.startsWith('core/')) this.#readCore(key, value);
  }

  stats(): RecordStat[] {
    return [...this.#stats.values()].map((stat) => ({ ...stat })).sort((a, b) => b.sum - a.sum);
  }

  /** Tokens, leases and secret IDs are left out: they expire all the time, which must not look like a loss. */
  counts(): Record<string, number> {
    const count = (type: (typeof ENTRY_TYPES)[number][1]) => this.#stats.get(type)?.count ?? 0;
    return { EngineEntry: count('Secrets engines'), Policy: count('Policies') };
  }

  facts(): VaultFacts {
    // Old versions leave the type empty for Shamir.
    const sealType = this.#seal && (this.#seal.type || 'shamir');
    const keys = sealType === 'shamir' ? this.#seal : this.#recovery;
    return {
      sealType,
      shares: keys?.secret_shares,
      threshold: keys?.secret_threshold,
      // Vault keeps the nonce of the last rekey (`SealConfig` in vault/seal_config.go).
      keyId:
        keys &&
        createHash('sha256')
          .update(keys.nonce ?? '')
          .digest('hex')
          .slice(0, 16),
      clusterName: this.#cluster?.name || undefined,
      clusterId: this.#cluster?.id || undefined,
      version: this.#version || undefined,
    };
  }

  #readCore(key: string, value: Buffer | undefined): void {
    const read = <T>(schema: z.ZodType<T>) =>
      tryParse(() => schema.parse(JSON.parse(value?.toString() ?? '')));
    if (key === 'core/seal-config') this.#seal = read(sealSchema);
    if (key === 'core/recovery-config') this.#recovery = read(sealSchema);
    if (key === 'core/cluster/local/name') this.#cluster = read(clusterSchema);
    const version = /^core\/versions\/(\d[\w.+-]{0,40})$/.exec(key)?.[1];
    if (version !== undefined && version.localeCompare(this.#version, 'en', { numeric: true }) > 0)
      this.#version = version;
  }
}
