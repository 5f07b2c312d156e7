import * as z from 'zod';
import type { SnapshotReport } from '../../../core/ports';
import { defined } from '../../../core/util/defined';

const texts = z.array(z.string()).default([]);

const factsSchema = z.object({
  hasHash: z.boolean().default(true),
  hasBadFreelist: z.boolean().optional(),
  isZipped: z.boolean().default(false),
  hasAlarms: z.boolean().default(false),
  authRevision: z.number().optional(),
  freeBytes: z.number().optional(),
  version: z.string().optional(),
  /** `NAME=PEER_URL` for each voting member, as in `--initial-cluster`. */
  members: texts,
  /** Their names. A restore leaves them out. */
  learners: texts,
  /** k3s and RKE2 store their CAs here, encrypted with the server token. */
  hasBootstrapData: z.boolean().optional(),
  /** Of Kubernetes, if its restore has steps of its own. */
  distribution: z.enum(['k3s', 'rke2', 'talos', 'kubeadm']).optional().catch(undefined),
  /** One for each Kubernetes cluster that stores its objects here: `/registry/`. */
  kubernetesPrefixes: texts,
  /** Those that Kubernetes has encrypted values with: `aescbc:key1`. */
  encryptionKeys: texts,
  /** The number of keys that have a lease, or that Kubernetes itself creates and deletes. */
  transientKeys: z.number().optional(),
});

export type EtcdFacts = z.infer<typeof factsSchema>;

export const etcdFactsOf = ({ facts }: Pick<SnapshotReport, 'facts'>): EtcdFacts =>
  factsSchema.parse(facts);

const IN_MANIFEST = ['members', 'learners', 'kubernetesPrefixes', 'encryptionKeys'] as const;

/** What the recovery sheet needs, which does not open the backup. */
export function originOf(facts: EtcdFacts): Record<string, string> {
  const lists = IN_MANIFEST.filter((name) => facts[name].length > 0);
  return {
    ...Object.fromEntries(lists.map((name) => [name, facts[name].join()])),
    ...defined({ distribution: facts.distribution }),
  };
}

export function factsOfOrigin(origin: Readonly<Record<string, string>> = {}): EtcdFacts {
  return factsSchema.parse({
    ...Object.fromEntries(IN_MANIFEST.map((name) => [name, origin[name]?.split(',')])),
    ...defined({ distribution: origin['distribution'] }),
  });
}
