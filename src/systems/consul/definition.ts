import * as z from 'zod';
import { secretReferenceSchema } from '../../core/config/secrets';
import type { SetupQuestion, SystemDefinition, ManualRestore, ManualStep } from '../../core/ports';
import {
  addressField,
  nonEmptyText,
  seconds,
  timeoutsField,
  TLS_PATH_FIELDS,
  tlsFields,
  type TlsVariables,
  unencryptedWarnings,
  UNVERIFIED_TLS_WARNING,
} from '../shared/http/fields';
import { addressQuestion, tlsQuestion, tokenChoices } from '../shared/http/questions';
import { addressProblem, addressText, DEFAULT_ADDRESS, parseAddress } from './api/address';
import { consulFormatInfo } from './snapshot/format';
import { markdownCode, shellWord } from '../../text/escape';
import { endpointOf } from '../shared/http/address';
import { UNLOADABLE } from './planCodes';
import { consulCapabilities } from './capabilities';

/** The questions of *Add Cluster* for Consul. */
const consulSetup: readonly SetupQuestion[] = [
  addressQuestion({
    field: 'address',
    title: 'Address',
    prompt:
      'Address of a Consul agent. A path after the host is put in front of every request path.',
    placeholder: 'https://consul.example.com:8501',
    value: 'http://127.0.0.1:8500',
    problem: addressProblem,
    reaches: true,
  }),
  tlsQuestion(),
  {
    kind: 'choice',
    title: 'ACL token',
    prompt: 'Backing up needs a token with acl = "write" where ACLs are enabled.',
    options: [
      { label: 'No token', detail: 'Only for a cluster without ACLs', anonymous: true },
      ...tokenChoices('ACL token', 'CONSUL_HTTP_TOKEN'),
    ],
  },
];

export const TLS_VARIABLES: TlsVariables = {
  caFile: 'CONSUL_CACERT',
  caPath: 'CONSUL_CAPATH',
  clientCert: 'CONSUL_CLIENT_CERT',
  clientKey: 'CONSUL_CLIENT_KEY',
  tlsServerName: 'CONSUL_TLS_SERVER_NAME',
  insecureSkipVerify: 'CONSUL_HTTP_SSL_VERIFY',
};

const addressSchema = addressField(addressProblem);

/** CONSUL_HTTP_SSL does not apply to a list, so an address without a scheme would silently lose its TLS. */
const listedAddressSchema = addressSchema.refine(
  (text) => text.includes('://'),
  'In a list, start each address with https://, http:// or unix://.',
);

/** The Consul-specific fields of a cluster in cluster-backup.jsonc. */
export const consulConnectionSchema = z.object({
  address: z
    .union([addressSchema, z.array(listedAddressSchema).min(1)])
    .optional()
    .describe(
      'Address of a Consul agent: `https://host:8501`, `http://host:8500`, `host:8500` or `unix:///path`. ' +
        'A path after the host is put in front of every request path. ' +
        'Of a list of addresses, the first that responds with a leader is used. ' +
        'Default: the environment variable CONSUL_HTTP_ADDR, else 127.0.0.1:8500.',
    ),
  datacenter: nonEmptyText
    .optional()
    .describe('Datacenter to back up. Default: the one of the agent.'),
  token: secretReferenceSchema
    .optional()
    .describe(
      'ACL token with acl = "write", as a reference. Default: the environment variable CONSUL_HTTP_TOKEN, ' +
        'if the environment variables are for this address.',
    ),
  tokenFile: nonEmptyText
    .optional()
    .describe(
      'File with the ACL token. It takes precedence over `token`, unless it is empty. Default: CONSUL_HTTP_TOKEN_FILE.',
    ),
  httpAuth: secretReferenceSchema
    .optional()
    .describe(
      '`user:password` for HTTP basic authentication at a proxy, as a reference. Default: CONSUL_HTTP_AUTH.',
    ),
  ...tlsFields(TLS_VARIABLES),
  staleLimit: seconds
    .default(300)
    .describe(
      'For mode "stale": how long ago the server may have last heard from the leader, in seconds. ' +
        'With older data, a manual backup is marked as incomplete, and a scheduled backup fails.',
    ),
  timeouts: timeoutsField({
    prepare: seconds
      .default(600)
      .describe('Time for the cluster to make its snapshot and start sending it, in seconds.'),
    apply: seconds
      .default(3600)
      .describe('Time for the cluster to apply a restored snapshot, in seconds.'),
  }),
});

export type ConsulConnection = z.infer<typeof consulConnectionSchema>;

/** Empty if the environment decides. */
export function configuredAddresses({ address = [] }: ConsulConnection): string[] {
  return [address].flat();
}

/** The definition of HashiCorp Consul: everything that needs no connection. */
export const consul: SystemDefinition = {
  id: 'consul',
  title: 'HashiCorp Consul',
  // A rehearsal can run in a container.
  buildsOn: 'docker',
  icon: 'radio-tower',
  get schema() {
    return consulConnectionSchema;
  },
  secretFields: ['token', 'httpAuth'],
  secretVariables: ['CONSUL_HTTP_TOKEN', 'CONSUL_HTTP_AUTH'],
  settingVariables: [
    'CONSUL_HTTP_ADDR',
    'CONSUL_HTTP_SSL',
    'CONSUL_HTTP_TOKEN_FILE',
    ...Object.values<string>({ ...TLS_VARIABLES }),
  ],
  pathFields: ['tokenFile', ...TLS_PATH_FIELDS],
  capabilities: consulCapabilities,
  format: consulFormatInfo,
  countTitles: {
    KVS: 'Keys',
    'KVS values': 'Values of keys',
    Service: 'Service instances',
    ServiceName: 'Services',
    Node: 'Nodes',
    Check: 'Health checks',
    Session: 'Sessions',
    ACLToken: 'ACL tokens',
    ACLPolicy: 'ACL policies',
    ACLRole: 'ACL roles',
    ACLAuthMethod: 'Login methods',
    ACLBindingRule: 'Binding rules',
    PreparedQuery: 'Prepared queries',
    ConfigEntry: 'Config entries',
    Intention: 'Intentions',
    Peering: 'Peerings',
    ConnectCA: 'CA roots',
  },
  errorLabels: { 'consul.wrongDatacenter': 'wrong datacenter' },
  credentialErrors: ['consul.tokenUnknown'],
  addressVariables: ['CONSUL_HTTP_ADDR'],
  setup: consulSetup,
  find: async (env) => (await import('./find')).findConsul(env),
  secretBinding(connection) {
    const entry = consulConnectionSchema.parse(connection);
    // Without a configured address, the user's environment decides, which no workspace file can change.
    const where =
      configuredAddresses(entry).map(normalizeAddress).join(', ') ||
      'the address in CONSUL_HTTP_ADDR';
    return entry.insecureSkipVerify ? `${where} (certificate not verified)` : where;
  },
  warnings(connection) {
    const entry = consulConnectionSchema.parse(connection);
    return connectionWarnings({
      addresses: configuredAddresses(entry).map(normalizeAddress),
      isUnverified: entry.insecureSkipVerify === true,
      sendsSecret: (entry.token ?? entry.tokenFile ?? entry.httpAuth) !== undefined,
    });
  },
  manualRestoreSteps: (restore) =>
    manualRestoreSteps(consulConnectionSchema.parse(restore.connection), restore),
  rehearsalUsesNamespaces: true,
  loadRehearsal: async () => (await import('./rehearsal')).startRehearsalSystem,
  load: async () => (await import('./adapter')).createConsulAdapter,
};

/** Returns the warnings about a connection, as configured or as completed by the environment. */
export function connectionWarnings({
  addresses,
  isUnverified,
  sendsSecret,
}: {
  addresses: readonly string[];
  isUnverified: boolean;
  sendsSecret: boolean;
}): string[] {
  const urls = addresses.map((address) => endpointOf(address).address);
  return [
    ...(isUnverified ? [UNVERIFIED_TLS_WARNING] : []),
    ...(sendsSecret ? unencryptedWarnings('The token and the backups are', ...urls) : []),
  ];
}

function normalizeAddress(address: string): string {
  const parsed = parseAddress(address);
  return addressText(parsed, parsed.tls ?? false);
}

/** Returns the steps to restore a snapshot with the Consul CLI. */
function manualRestoreSteps(
  entry: ConsulConnection,
  { plain, env, backup }: Pick<ManualRestore, 'plain' | 'env' | 'backup'>,
): ManualStep[] {
  const unloadable = backup?.gaps?.find(({ cause }) => cause === UNLOADABLE);
  if (unloadable !== undefined) {
    return [
      {
        title: 'Do not restore it with "consul snapshot restore"',
        commands: `consul snapshot inspect ${plain}`,
        note: 'The newest backup has a record that crashes Consul. Restore its keys with Cluster Backup. When a later backup is restorable, save this sheet again.',
      },
    ];
  }
  const address = parseAddress(
    configuredAddresses(entry)[0] ?? (env['CONSUL_HTTP_ADDR'] || DEFAULT_ADDRESS),
  );
  const flags: [string, string | undefined][] = [
    ['http-addr', addressText(address, address.tls ?? false)],
    ['datacenter', entry.datacenter],
    ['ca-file', entry.caFile],
    ['ca-path', entry.caPath],
    ['client-cert', entry.clientCert],
    ['client-key', entry.clientKey],
    ['tls-server-name', entry.tlsServerName],
    ['token-file', entry.tokenFile],
  ];
  const flagArguments = flags.flatMap(([name, value]) =>
    value === undefined ? [] : ` -${name}=${shellWord(value)}`,
  );
  const unverified = entry.insecureSkipVerify === true ? 'CONSUL_HTTP_SSL_VERIFY=false ' : '';
  const restore = `${unverified}consul snapshot restore${flagArguments.join('')} ${plain}`;
  const needsToken = entry.tokenFile === undefined && entry.token !== undefined;
  const needsLogin = entry.httpAuth !== undefined;
  const files = [entry.caFile, entry.caPath, entry.clientCert, entry.clientKey, entry.tokenFile];
  const needs = [
    ...(needsToken
      ? ['an ACL token with the management policy of the cluster that you restore into']
      : []),
    ...(needsLogin ? ['the user and password for HTTP basic authentication'] : []),
    ...files.flatMap((file) => (file === undefined ? [] : markdownCode(file))),
  ];
  return [
    {
      title: 'Restore it: this replaces everything in the cluster',
      commands: [
        `consul snapshot inspect ${plain}`,
        ...(needsToken ? [TOKEN_PROMPT_COMMAND] : []),
        ...(needsLogin ? [LOGIN_PROMPT_COMMAND] : []),
        restore,
      ].join('\n'),
      needs: [
        'consul. If the cluster has ACLs, also a management token in `CONSUL_HTTP_TOKEN`.',
        ...needs.map((need) => ({
          subject: `Consul at ${markdownCode(addressText(address, address.tls ?? false))}`,
          text: `${need}.`,
        })),
      ],
      note: `To restore into another cluster, change the address. Never restore a backup whose manifest contains ${markdownCode(UNLOADABLE)}: it crashes Consul.`,
    },
  ];
}

/** Prompts without echo, so that the token never appears in a command. */
const TOKEN_PROMPT_COMMAND =
  "read -rsp 'ACL token: ' CONSUL_HTTP_TOKEN && export CONSUL_HTTP_TOKEN";
const LOGIN_PROMPT_COMMAND =
  "IFS= read -rsp 'user:password: ' CONSUL_HTTP_AUTH && export CONSUL_HTTP_AUTH";
