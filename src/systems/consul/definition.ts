import * as z from 'zod';
import { secretReferenceSchema } from '../../core/config/secrets';
import type { SetupQuestion, SystemDefinition, ManualRestore, ManualStep } from '../../core/ports';
import {
  addressProblem,
  addressText,
  isLocalAddress,
  parseAddress,
  DEFAULT_ADDRESS,
} from './api/address';
import { consulFormatInfo } from './snapshot/format';
import { shellWord } from '../../text/escape';

/** The questions of *Add Cluster* for Consul. */
const consulSetup: readonly SetupQuestion[] = [
  {
    kind: 'text',
    field: 'address',
    title: 'Address',
    prompt:
      'Address of a Consul agent. A path after the host is put in front of every request path.',
    placeholder: 'https://consul.example.com:8501',
    value: 'http://127.0.0.1:8500',
    problem: addressProblem,
    reaches: true,
  },
  {
    kind: 'choice',
    title: 'TLS',
    prompt: 'Who signed the server’s certificate?',
    when: (entry) => String(entry.address).startsWith('https:'),
    options: [
      { label: 'A CA that this system trusts', detail: 'No further settings' },
      {
        label: 'Your own CA',
        detail: 'Select the file with the CA certificate (PEM)',
        ask: [
          { kind: 'file', field: 'caFile', title: 'CA file', prompt: 'Select the CA certificate' },
        ],
      },
      {
        label: 'Your own CA, and the server requires a client certificate',
        detail: 'Select the CA certificate, the client certificate and its key (PEM)',
        ask: [
          { kind: 'file', field: 'caFile', title: 'CA file', prompt: 'Select the CA certificate' },
          {
            kind: 'file',
            field: 'clientCert',
            title: 'Client certificate',
            prompt: 'Select the client certificate',
          },
          {
            kind: 'file',
            field: 'clientKey',
            title: 'Client key',
            prompt: 'Select the client key',
          },
        ],
      },
      {
        label: 'Do not verify',
        detail: 'For tests only: anyone in between can read the token and the backups',
        set: { insecureSkipVerify: true },
      },
    ],
  },
  {
    kind: 'choice',
    title: 'ACL token',
    prompt: 'Backing up needs a token with acl = "write" where ACLs are enabled.',
    options: [
      { label: 'No token', detail: 'Only for a cluster without ACLs', anonymous: true },
      {
        label: 'Enter a token',
        detail: 'Stored in the secret storage of the editor, for this address only',
        ask: [
          {
            kind: 'secret',
            field: 'token',
            title: 'ACL token',
            prompt:
              'The token is stored as a secret; the configuration file contains only its name.',
          },
        ],
      },
      {
        label: 'From the environment variable CONSUL_HTTP_TOKEN',
        set: { token: { env: 'CONSUL_HTTP_TOKEN' } },
      },
    ],
  },
];

const seconds = z.number().positive().max(86_400);
const path = z.string().min(1);

/** The Consul-specific fields of a cluster in cluster-backup.jsonc. */
export const consulConnectionSchema = z.object({
  address: z
    .string()
    .min(1)
    .superRefine((text, check) => {
      const problem = addressProblem(text);
      if (problem !== undefined) check.addIssue(problem);
    })
    .optional()
    .describe(
      'Address of a Consul agent: `https://host:8501`, `http://host:8500`, `host:8500` or `unix:///path`. ' +
        'A path after the host is put in front of every request path. ' +
        'Default: the environment variable CONSUL_HTTP_ADDR, else 127.0.0.1:8500.',
    ),
  datacenter: z
    .string()
    .min(1)
    .optional()
    .describe('Datacenter to back up. Default: the one of the agent.'),
  token: secretReferenceSchema
    .optional()
    .describe(
      'ACL token with acl = "write", as a reference. Default: the environment variable CONSUL_HTTP_TOKEN, ' +
        'if the environment variables are for this address.',
    ),
  tokenFile: path
    .optional()
    .describe(
      'File with the ACL token. It takes precedence over `token`, unless it is empty. Default: CONSUL_HTTP_TOKEN_FILE.',
    ),
  httpAuth: secretReferenceSchema
    .optional()
    .describe(
      '`user:password` for HTTP basic authentication at a proxy, as a reference. Default: CONSUL_HTTP_AUTH.',
    ),
  caFile: path
    .optional()
    .describe(
      "File with the CA certificates (PEM) that sign the server's. Default: CONSUL_CACERT, else the system's.",
    ),
  caPath: path
    .optional()
    .describe(
      'Folder with CA certificates (PEM). `caFile` takes precedence over it. Default: CONSUL_CAPATH.',
    ),
  clientCert: path
    .optional()
    .describe(
      'File with the client certificate (PEM), needed if the servers set `verify_incoming`. Default: CONSUL_CLIENT_CERT.',
    ),
  clientKey: path
    .optional()
    .describe('File with the key of `clientCert` (PEM). Default: CONSUL_CLIENT_KEY.'),
  tlsServerName: z
    .string()
    .min(1)
    .optional()
    .describe(
      "Name to expect in the server's certificate, e.g. `server.dc1.consul`. Default: CONSUL_TLS_SERVER_NAME.",
    ),
  insecureSkipVerify: z
    .boolean()
    .optional()
    .describe(
      'Accept any certificate. For tests only: anyone in between can read the token and the backups. Default: CONSUL_HTTP_SSL_VERIFY.',
    ),
  staleLimit: seconds
    .default(300)
    .describe(
      'For mode "stale": how long ago the server may have last heard from the leader, in seconds. ' +
        'The default allows backups while an election fails, but not from a server that was cut off long ago.',
    ),
  timeouts: z
    .strictObject({
      connect: seconds.default(10).describe('Time to connect, including TLS, in seconds.'),
      headers: seconds
        .default(30)
        .describe('Time for the response to a small request, in seconds.'),
      prepare: seconds
        .default(600)
        .describe('Time for the cluster to make its snapshot and start sending it, in seconds.'),
      idle: seconds
        .default(60)
        .describe(
          'Longest pause during a transfer, in seconds. The transfer as a whole has no limit.',
        ),
      apply: seconds
        .default(3600)
        .describe('Time for the cluster to apply a restored snapshot, in seconds.'),
    })
    .prefault({})
    .describe('Time limits.'),
});

export type ConsulConnection = z.infer<typeof consulConnectionSchema>;

/** The definition of HashiCorp Consul: everything that needs no connection. */
export const consul: SystemDefinition = {
  id: 'consul',
  title: 'HashiCorp Consul',
  get schema() {
    return consulConnectionSchema;
  },
  secretFields: ['token', 'httpAuth'],
  secretVariables: ['CONSUL_HTTP_TOKEN', 'CONSUL_HTTP_AUTH'],
  pathFields: ['tokenFile', 'caFile', 'caPath', 'clientCert', 'clientKey'],
  capabilities: {
    inside: { live: 'consistent', restores: true },
    undo: { kinds: ['key', 'config', 'intention'] },
    recovery: true,
    storage: 'vault',
    modes: [
      {
        id: 'consistent',
        title: 'Consistent',
        description: 'From the leader, with everything written so far. Needs a healthy cluster.',
        safetyFallback: 'stale',
      },
      {
        id: 'stale',
        title: 'Stale',
        description: 'From any server, also without a leader. May lack the last writes.',
      },
    ],
  },
  format: consulFormatInfo,
  countTitles: {
    KVS: 'Keys',
    Service: 'Service instances',
    ServiceName: 'Services',
    Node: 'Nodes',
    Check: 'Health checks',
    Session: 'Sessions',
    ACLToken: 'ACL tokens',
    ACLPolicy: 'ACL policies',
    ACLRole: 'ACL roles',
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
    const { address, insecureSkipVerify } = consulConnectionSchema.parse(connection);
    // Without a configured address, the user's environment decides, which no workspace file can change.
    const where =
      address === undefined ? 'the address in CONSUL_HTTP_ADDR' : normalizeAddress(address);
    return insecureSkipVerify ? `${where} (certificate not verified)` : where;
  },
  warnings(connection) {
    const { address, token, tokenFile, httpAuth, insecureSkipVerify } =
      consulConnectionSchema.parse(connection);
    const warnings: string[] = [];
    if (insecureSkipVerify) warnings.push(UNVERIFIED_TLS_WARNING);
    const sendsSecret = token !== undefined || tokenFile !== undefined || httpAuth !== undefined;
    if (address !== undefined && sendsSecret && isUnencryptedRemote(address))
      warnings.push(UNENCRYPTED_WARNING);
    return warnings;
  },
  manualRestoreSteps: (restore) =>
    manualRestoreSteps(consulConnectionSchema.parse(restore.connection), restore),
  loadRehearsal: async () => (await import('./rehearsal')).startRehearsalSystem,
  load: async () => (await import('./adapter')).createConsulAdapter,
};

export const UNVERIFIED_TLS_WARNING =
  "The server's certificate is not verified: anyone in between can read the token and the backups.";
export const UNENCRYPTED_WARNING =
  'The token and the backups are sent unencrypted: use https:// or an address on this machine.';

function normalizeAddress(address: string): string {
  const parsed = parseAddress(address);
  return addressText(parsed, parsed.tls ?? false);
}

function isUnencryptedRemote(address: string): boolean {
  const parsed = parseAddress(address);
  return parsed.tls !== true && !isLocalAddress(parsed);
}

/** Returns the steps to restore a snapshot with the Consul CLI. */
function manualRestoreSteps(
  entry: ConsulConnection,
  { plain, env }: Pick<ManualRestore, 'plain' | 'env'>,
): ManualStep[] {
  const address = parseAddress(entry.address ?? (env['CONSUL_HTTP_ADDR'] || DEFAULT_ADDRESS));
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
  const needsToken = entry.token !== undefined && entry.tokenFile === undefined;
  return [
    {
      title: 'Restore it: this replaces everything in the cluster',
      commands: [
        `consul snapshot inspect ${plain}`,
        ...(needsToken ? [TOKEN_PROMPT_COMMAND] : []),
        restore,
      ].join('\n'),
      note: 'To restore into another cluster, change the address.',
    },
  ];
}

/** Prompts without echo, so that the token never appears in a command. */
const TOKEN_PROMPT_COMMAND =
  "read -rsp 'ACL token: ' CONSUL_HTTP_TOKEN && export CONSUL_HTTP_TOKEN";
