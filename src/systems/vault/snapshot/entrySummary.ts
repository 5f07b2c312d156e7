import { createHash } from 'node:crypto';
import * as z from 'zod';
import type { RecordStat } from '../../../core/ports';
import { parseJson } from '../../../core/util/parseJson';
import { isAtLeast } from '../../../core/util/versions';
import type { VaultFacts } from './facts';

/** The start of an entry's path, its group and its noun. The first match counts. */
const ENTRY_TYPES = [
  ['logical/', 'Secrets engines', 'secrets engine entry'],
  ['auth/', 'Auth methods', 'auth method entry'],
  ['sys/policy/', 'Policies', 'policy'],
  ['sys/token/id/', 'Tokens', 'token'],
  ['sys/expire/id/', 'Leases', 'lease'],
] as const;

/** A namespace repeats the root's paths below this prefix (`NamespaceStoragePathPrefix` in OpenBao). */
const NAMESPACE = /^namespaces\/[^/]+\//;
/** Certificates that "tidy" deletes, wrapped responses, and the buckets and keys of the identity engine. */
const TRANSIENT =
  /^logical\/[^/]+\/((certs|revoked|crls|acme|packer|oidc_\w+)\/|[^/]+\/(response|wrapinfo)$)/;
export const AUDIT_TABLES = ['core/audit', 'core/local-audit'];
/** An encrypted table has 90 bytes if it is empty, and over 250 with a device. A device's salt outlasts it, so that proves nothing. */
const MAX_EMPTY_TABLE_BYTES = 150;
const PLUGIN = /^core\/plugin-catalog\/(?:auth|database|secret)\/([\w./+-]{1,100})$/;
const MAX_PLUGINS = 1000;
/** The root key, encrypted by the seal (`StoredBarrierKeysPath` in vault/seal.go). */
const ROOT_KEY_PATH = 'core/hsm/barrier-unseal-keys';
const SEAL_PATH = 'core/seal-config';

const name = z.string().max(200);
const sealSchema = z.object({
  type: name,
  secret_shares: z.int(),
  secret_threshold: z.int(),
  stored_shares: z.int().nullish(),
  nonce: name.nullish(),
});
const clusterSchema = z.object({ name, id: name }).partial();

const shortHash = (text: string) => createHash('sha256').update(text).digest('hex').slice(0, 16);

const typeAt = (path: string) => ENTRY_TYPES.find(([prefix]) => path.startsWith(prefix));

export function entryKind(key: string): string {
  return typeAt(key.replace(NAMESPACE, ''))?.[2] ?? 'system entry';
}

/** Adds up the entries of a snapshot, and reads the few that Vault does not encrypt. */
export class EntrySummary {
  readonly #stats = new Map<string, RecordStat>();
  #seal: z.infer<typeof sealSchema> | undefined;
  #recovery: z.infer<typeof sealSchema> | undefined;
  #cluster: z.infer<typeof clusterSchema> | undefined;
  #version = '';
  #transientEntries = 0;
  #hasRootKey = false;
  #hasSeal = false;
  #auditId: string | undefined;
  readonly #plugins = new Set<string>();
  readonly #namespaces = { count: 0, seals: 0, last: '' };

  add(key: string, size: number, value: Buffer | undefined): void {
    const namespace = NAMESPACE.exec(key)?.[0] ?? '';
    const path = key.slice(namespace.length);
    if (namespace !== '') this.#countNamespace(namespace, path);
    const type = typeAt(path)?.[1] ?? 'System';
    const stat = this.#stats.get(type) ?? { name: type, count: 0, sum: 0 };
    if (stat.count++ === 0) this.#stats.set(type, stat);
    stat.sum += size;
    if (TRANSIENT.test(path)) this.#transientEntries++;
    if (key.startsWith('core/')) this.#readCore(key, value);
  }

  stats(): RecordStat[] {
    return [...this.#stats.values()].map((stat) => ({ ...stat })).sort((a, b) => b.sum - a.sum);
  }

  /** Tokens, leases and secret IDs are left out: they expire all the time, which must not look like a loss. */
  counts(): Record<string, number> {
    const count = (type: (typeof ENTRY_TYPES)[number][1]) => this.#stats.get(type)?.count ?? 0;
    return {
      EngineEntry: count('Secrets engines'),
      Policy: count('Policies'),
      ...(this.#namespaces.count > 0 && { Namespace: this.#namespaces.count }),
    };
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
      keyId: keys && shortHash(keys.nonce ?? ''),
      clusterName: this.#cluster?.name || undefined,
      clusterId: this.#cluster?.id || undefined,
      version: this.#version || undefined,
      auditId: this.#auditId,
      plugins: this.#plugins.size > 0 ? [...this.#plugins] : undefined,
      namespaceSeals: this.#namespaces.seals || undefined,
      transientEntries: this.#transientEntries || undefined,
    };
  }

  /** Names the entry without which no key can unseal the snapshot, if one is missing. */
  missingEntry(): string | undefined {
    if (this.#hasRootKey)
      return this.#hasSeal ? undefined : `the settings of its seal (${SEAL_PATH})`;
    // Unseal keys from before Vault 1.3 are shares of the root key itself, so their seal stores none.
    return this.#seal?.stored_shares ? `the root key (${ROOT_KEY_PATH})` : undefined;
  }

  /** The entries are sorted by path. */
  #countNamespace(namespace: string, path: string): void {
    if (namespace !== this.#namespaces.last) this.#namespaces.count++;
    this.#namespaces.last = namespace;
    if (path === SEAL_PATH) this.#namespaces.seals++;
  }

  #readCore(key: string, value: Buffer | undefined): void {
    const read = <T>(schema: z.ZodType<T>) => parseJson(value?.toString() ?? '', schema);
    if (key === ROOT_KEY_PATH) this.#hasRootKey = true;
    if (key === SEAL_PATH) this.#hasSeal = true;
    if (key === SEAL_PATH) this.#seal = read(sealSchema);
    if (key === 'core/recovery-config') this.#recovery = read(sealSchema);
    if (key === 'core/cluster/local/name') this.#cluster = read(clusterSchema);
    if (AUDIT_TABLES.includes(key) && (value?.length ?? Infinity) > MAX_EMPTY_TABLE_BYTES)
      this.#auditId = shortHash(`${this.#auditId ?? ''}${value?.toString('hex') ?? ''}`);
    const plugin = PLUGIN.exec(key)?.[1];
    if (plugin !== undefined && this.#plugins.size < MAX_PLUGINS) this.#plugins.add(plugin);
    const version = /^core\/versions\/(\d[\w.+-]{0,40})$/.exec(key)?.[1];
    if (version !== undefined && isAtLeast(version, this.#version)) this.#version = version;
  }
}
