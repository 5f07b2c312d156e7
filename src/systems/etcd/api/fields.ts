import * as z from 'zod';
import { secretReferenceSchema } from '../../../core/config/secrets';
import { addressProblem, normalizeAddress } from '../../shared/http/address';
import {
  nonEmptyText,
  timeoutsField,
  tlsFields,
  type TlsVariables,
} from '../../shared/http/fields';
import type { Environment } from '../../shared/http/settings';

export const TLS_VARIABLES: TlsVariables = {
  caFile: 'ETCDCTL_CACERT',
  clientCert: 'ETCDCTL_CERT',
  clientKey: 'ETCDCTL_KEY',
  insecureSkipVerify: 'ETCDCTL_INSECURE_SKIP_TLS_VERIFY',
};

const address = z.string().superRefine((text, context) => {
  const problem = addressProblem(text);
  if (problem !== undefined) context.addIssue(problem);
});

export const etcdConnectionSchema = z.object({
  address: z
    .union([address, z.array(address).min(1)])
    .optional()
    .describe(
      'The client address of one member, or of several. Default: ETCDCTL_ENDPOINTS, else 127.0.0.1:2379.',
    ),
  ...tlsFields(TLS_VARIABLES),
  user: nonEmptyText.optional().describe('A user with the role "root". Default: ETCDCTL_USER.'),
  password: secretReferenceSchema
    .optional()
    .describe(
      "That user's password. Default: ETCDCTL_PASSWORD, or the part of ETCDCTL_USER after the colon.",
    ),
  dataDir: nonEmptyText
    .default('/var/lib/etcd')
    .describe("The members' data folder, for the printed steps of a restore."),
  walDir: nonEmptyText
    .optional()
    .describe("The members' --wal-dir, if they have one, for the printed steps of a restore."),
  timeouts: timeoutsField({}),
});

export type EtcdEntry = z.infer<typeof etcdConnectionSchema>;

/** Empty if the environment decides. */
export function configuredAddresses(entry: EtcdEntry): string[] {
  return [entry.address ?? []].flat().map(normalizeAddress);
}

/** The addresses that etcdctl would use. They may be invalid. Without a scheme, a TLS file means https. */
export function environmentAddresses(env: Environment, hasTls = false): string[] {
  const isSecure = hasTls || Boolean(env['ETCDCTL_CACERT'] || env['ETCDCTL_CERT']);
  return (env['ETCDCTL_ENDPOINTS'] || '127.0.0.1:2379')
    .split(',')
    .map((text) => text.trim())
    .filter(Boolean)
    .map((text) => (text.includes('://') ? text : `${isSecure ? 'https' : 'http'}://${text}`))
    .map((text) => (addressProblem(text) === undefined ? normalizeAddress(text) : text));
}
