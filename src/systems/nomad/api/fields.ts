import * as z from 'zod';
import { secretReferenceSchema } from '../../../core/config/secrets';
import {
  addressField,
  nonEmptyText,
  seconds,
  timeoutsField,
  tlsFields,
  type TlsVariables,
  unencryptedWarnings,
  UNVERIFIED_TLS_WARNING,
} from '../../shared/http/fields';
import { addressProblem, endpointOf } from '../../shared/http/address';
import { DEFAULT_ADDRESS } from './address';

export const TLS_VARIABLES: TlsVariables = {
  caFile: 'NOMAD_CACERT',
  caPath: 'NOMAD_CAPATH',
  clientCert: 'NOMAD_CLIENT_CERT',
  clientKey: 'NOMAD_CLIENT_KEY',
  tlsServerName: 'NOMAD_TLS_SERVER_NAME',
  insecureSkipVerify: 'NOMAD_SKIP_VERIFY',
};

/** Nomad's own fields of a cluster in cluster-backup.jsonc. */
export const nomadConnectionSchema = z.object({
  address: addressField(addressProblem)
    .optional()
    .describe(
      `Address of a Nomad agent: \`https://host:4646\`, \`http://host:4646\` or \`unix:///path\`. Default: the environment variable NOMAD_ADDR, else ${DEFAULT_ADDRESS}.`,
    ),
  region: nonEmptyText
    .optional()
    .describe('Region to back up. Default: NOMAD_REGION, else the region of the agent.'),
  token: secretReferenceSchema
    .optional()
    .describe(
      'ACL token, as a reference. Default: the environment variable NOMAD_TOKEN, if the environment variables are for this address.',
    ),
  httpAuth: secretReferenceSchema
    .optional()
    .describe(
      '`user:password` for HTTP basic authentication at a proxy, as a reference. Default: NOMAD_HTTP_AUTH.',
    ),
  ...tlsFields(TLS_VARIABLES),
  staleLimit: z
    .number()
    .positive()
    .default(300)
    .describe(
      'For mode "stale": how long ago the server may have last heard from the leader, in seconds.',
    ),
  timeouts: timeoutsField({
    prepare: seconds
      .default(1800)
      .describe('Time for Nomad to build the whole snapshot before it sends any, in seconds.'),
    apply: seconds
      .default(3600)
      .describe('Time for the cluster to apply a restored snapshot, in seconds.'),
    clients: seconds
      .default(60)
      .describe('Time for the clients to report to the servers after a restore, in seconds.'),
  }),
});

export type NomadConnection = z.infer<typeof nomadConnectionSchema>;

/** Returns the warnings about a connection, as configured or as completed by the environment. */
export function connectionWarnings({
  address = DEFAULT_ADDRESS,
  insecureSkipVerify,
}: Pick<NomadConnection, 'address' | 'insecureSkipVerify'>): string[] {
  return [
    ...(insecureSkipVerify === true ? [UNVERIFIED_TLS_WARNING] : []),
    ...unencryptedWarnings('Tokens and backups are', endpointOf(address).address),
  ];
}
