import { type SecretLookup, secretName, secretReferenceSchema } from '../../core/config/secrets';
import { DRAFT_NAME } from '../../core/model/clusterTitle';
import type { SystemDefinition } from '../../core/ports';
import type { ResolvedCluster } from '../../runtime/cluster/resolvedCluster';
import type { Fields } from './caller';

/** The answers so far about the connection of a cluster. */
export interface Draft {
  system: SystemDefinition;
  fields: Record<string, unknown>;
  /** By field. They are only in memory until the cluster is added. */
  secrets: Record<string, string>;
}

/** Returns the fields for the configuration, with a reference for each secret. */
export function connectionFields(cluster: string, { fields, secrets }: Draft): Fields {
  const all = { ...fields };
  for (const field of Object.keys(secrets)) all[field] = { secret: secretName(cluster, field) };
  return all;
}

/** Builds a cluster for operations. Without `lookup`, it has only the typed secrets. */
export async function resolveDraft(
  { system, fields, secrets: typed }: Draft,
  lookup?: SecretLookup,
): Promise<ResolvedCluster> {
  const secrets = { ...typed };
  for (const field of system.secretFields) {
    const reference = secretReferenceSchema.safeParse(fields[field]).data;
    if (reference === undefined || !('env' in reference)) continue;
    const value = await lookup?.({ field, reference, binding: '', file: undefined, title: field });
    if (value !== undefined) secrets[field] = value;
  }
  const connection = system.schema.partial().parse(fields);
  return {
    connected: { name: DRAFT_NAME, system: system.id, connection, secrets },
    // Nothing is written, so the backup folder and the encryption are unused.
    backupFolder: '',
    encryption: { kind: 'none' },
    decryption: {},
  };
}
