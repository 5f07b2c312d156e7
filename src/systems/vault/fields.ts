import * as z from 'zod';
import { secretReferenceSchema } from '../../core/config/secrets';
import {
  addressField,
  nonEmptyText,
  seconds,
  timeoutsField,
  tlsFields,
  type TlsVariables,
  unencryptedWarnings,
  UNVERIFIED_TLS_WARNING,
} from '../shared/http/fields';
import { addressProblem, endpointOf } from '../shared/http/address';
import { DEFAULT_ADDRESS } from './api/address';
import { TLS_SETTINGS, VAULT, type VaultProduct } from './products';

const address = addressField(addressProblem);

/** Builds the fields of a cluster in cluster-backup.jsonc. Only their descriptions depend on the product. */
export function connectionSchemaOf({ prefix }: VaultProduct) {
  const tlsVariables = Object.entries(TLS_SETTINGS).map(([field, name]) => [
    field,
    `${prefix}_${name}`,
  ]);
  return z.object({
    address: z
      .union([address, z.array(address).min(1)])
      .optional()
      .describe(
        'Address of any server, or a list with those of several servers: `https://host:8200` or `unix:///path`. ' +
          `Default: the environment variable ${prefix}_ADDR, else ${DEFAULT_ADDRESS}.`,
      ),
    token: secretReferenceSchema
      .optional()
      .describe(
        'Token with "read" on sys/storage/raft/snapshot, as a reference. ' +
          `Default: ${prefix}_TOKEN, if the environment variables are for this address.`,
      ),
    tokenFile: nonEmptyText
      .optional()
      .describe('File with the token, instead of `token`. It is read at each run.'),
    roleId: nonEmptyText
      .optional()
      .describe('Role ID of an AppRole to log in with, instead of a token.'),
    secretId: secretReferenceSchema
      .optional()
      .describe('Secret ID of the AppRole, as a reference.'),
    appRoleMount: z
      .string()
      .regex(
        /^[\w-][\w.-]*(\/[\w-][\w.-]*)*$/,
        'Write the path without "auth/" and without a slash at its end.',
      )
      .default('approle')
      .describe('Path of the AppRole auth method, below `auth/`.'),
    ...tlsFields(Object.fromEntries(tlsVariables) as TlsVariables),
    timeouts: timeoutsField({
      prepare: seconds
        .default(600)
        .describe('Time for the cluster to start sending its snapshot, in seconds.'),
      apply: seconds
        .default(3600)
        .describe('Time for the cluster to apply a restored snapshot, in seconds.'),
    }),
  });
}

export const vaultConnectionSchema = connectionSchemaOf(VAULT);
export type VaultConnection = z.infer<typeof vaultConnectionSchema>;

/** Returns the warnings about a connection, as configured or as completed by the environment. */
export function connectionWarnings(addresses: readonly string[], isUnverified = false): string[] {
  const urls = addresses.map((one) => endpointOf(one).address);
  return [
    ...(isUnverified ? [UNVERIFIED_TLS_WARNING] : []),
    ...unencryptedWarnings('The token is', ...urls),
  ];
}
