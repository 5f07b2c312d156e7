import * as z from 'zod';
import { secretReferenceSchema } from '../../core/config/secrets';
import type { FormatInfo, SetupQuestion, SystemDefinition } from '../../core/ports';
import { MARATHON_ENDING, MARATHON_FORMAT } from './marathon/layout';

/** The questions of *Add Cluster* for DC/OS: the address of a master, and the login. */
const dcosSetup: readonly SetupQuestion[] = [
  {
    kind: 'text',
    field: 'address',
    title: 'Address',
    prompt: 'Address of a master, or of the cluster.',
    placeholder: 'https://dcos.example.com',
    problem: (answer) =>
      /^https?:\/\/[^/]/.test(answer) ? undefined : 'The address must start with https://.',
  },
  {
    kind: 'choice',
    title: 'TLS',
    prompt: 'Who signed the masters’ certificate?',
    when: (entry) => String(entry.address).startsWith('https:'),
    options: [
      {
        label: 'The cluster’s own CA, or another private CA',
        detail: 'Select its file: DC/OS has its own at /ca/dcos-ca.crt',
        ask: [
          { kind: 'file', field: 'caFile', title: 'CA file', prompt: 'Select the CA certificate' },
        ],
      },
      { label: 'A CA that this system trusts', detail: 'No further settings' },
    ],
  },
  {
    kind: 'choice',
    title: 'Login',
    prompt:
      'Backups need the permission dcos:adminrouter:ops:system-backup, action full, or a superuser.',
    options: [
      {
        label: 'User and password',
        detail: 'The password is stored in the secret storage, for this address only',
        ask: [
          { kind: 'text', field: 'user', title: 'User', prompt: 'Name of the user.' },
          {
            kind: 'secret',
            field: 'password',
            title: 'Password',
            prompt:
              'The password is stored as a secret; the configuration file contains only its name.',
          },
        ],
      },
      {
        label: 'Service account',
        detail: 'With its private key in a file',
        ask: [
          {
            kind: 'text',
            field: 'serviceAccount',
            title: 'Service account',
            prompt: 'ID of the service account.',
          },
          {
            kind: 'file',
            field: 'privateKeyFile',
            title: 'Private key',
            prompt: 'Select its private key',
          },
        ],
      },
      {
        label: 'An existing token',
        detail: 'For clusters with single sign-on. It can’t be renewed when it expires',
        ask: [
          {
            kind: 'secret',
            field: 'token',
            title: 'Token',
            prompt: 'The output of "dcos config show core.dcos_acs_token".',
          },
        ],
      },
    ],
  },
];

/** Matches the start of a Marathon export (see layout.ts). */
const EXPORT_START = new RegExp(`^\\s*\\{\\s*"format":\\s*"${MARATHON_FORMAT}"`);

const marathonFormatInfo: FormatInfo = {
  id: 'marathon',
  ending: MARATHON_ENDING,
  packing: 'text',
  identify: (head) =>
    EXPORT_START.test(head.toString('latin1', 0, 256))
      ? { id: 'marathon', title: 'Marathon export' }
      : undefined,
  load: async () => (await import('./marathon/checker')).marathonFormat,
};

const seconds = z.number().positive().max(86_400);
const text = z.string().min(1);

/** The fields of a DC/OS cluster in cluster-backup.jsonc, besides the common ones. */
export const dcosConnectionSchema = z.object({
  address: z
    .url({ protocol: /^https?$/ })
    .describe('Address of a master, or of the cluster: `https://dcos.example.com`.'),
  caFile: text
    .optional()
    .describe(
      'File with the CA certificates (PEM) that signed those of the masters. DC/OS has its own at `/ca/dcos-ca.crt`. Default: the system’s.',
    ),
  user: text.optional().describe('User to log in as, with `password`.'),
  password: secretReferenceSchema.optional().describe('The password of `user`.'),
  serviceAccount: text
    .optional()
    .describe('ID of a service account to log in as, with `privateKey` or `privateKeyFile`.'),
  privateKey: secretReferenceSchema
    .optional()
    .describe('The private key of `serviceAccount` (PEM).'),
  privateKeyFile: text
    .optional()
    .describe('File with the private key of `serviceAccount` (PEM), instead of `privateKey`.'),
  token: secretReferenceSchema
    .optional()
    .describe(
      'An authentication token instead of a login, e.g. the output of `dcos config show core.dcos_acs_token`. It can’t be renewed when it expires.',
    ),
  timeouts: z
    .strictObject({
      connect: seconds.default(10).describe('Time to connect, including TLS, in seconds.'),
      headers: seconds.default(30).describe('Time for the response to a request, in seconds.'),
      idle: seconds.default(60).describe('Longest pause during a response, in seconds.'),
      silence: seconds
        .default(900)
        .describe(
          'How long a backup or restore may go without a new status or any response, in seconds.',
        ),
    })
    .prefault({})
    .describe('Time limits.'),
});

export type DcosConnection = z.infer<typeof dcosConnectionSchema>;

/** The definition of the cluster type DC/OS Enterprise. */
export const dcos: SystemDefinition = {
  id: 'dcos',
  title: 'DC/OS Enterprise',
  get schema() {
    return dcosConnectionSchema;
  },
  secretFields: ['password', 'privateKey', 'token'],
  pathFields: ['caFile', 'privateKeyFile'],
  capabilities: {
    inside: { live: 'export' },
    storage: 'hosted',
    modes: [
      {
        id: 'service',
        title: 'Backup by the DC/OS backup service',
        description:
          'Marathon’s state, stored on the disk of a master. Marathon restarts; running tasks continue.',
        hosted: true,
      },
      {
        id: 'export',
        title: 'Marathon export to the vault',
        description:
          'Groups, apps and pods as Marathon reports them, to view and compare. It is not a backup. Nothing restarts.',
      },
    ],
    exports: { title: 'Export', plural: 'Exports' },
    contents: {
      scopes: [],
      groups: [{ id: 'marathon', title: 'Marathon' }],
      compares: ['marathonGroup', 'marathonApp', 'marathonPod'],
      icons: {
        marathon: 'server-process',
        marathonGroup: 'folder',
        marathonApp: 'server-process',
        marathonPod: 'package',
      },
    },
    hosted: {
      title: 'On the Master',
      fetch: false,
      restore: true,
      remove: true,
      covers: 'Only Marathon’s state: not the tasks’ data, not Mesos, not other services.',
    },
    announces: true,
  },
  format: marathonFormatInfo,
  credentialErrors: ['dcos.badLogin', 'dcos.tokenExpired'],
  setup: dcosSetup,
  labelProblem,
  secretBinding: (connection) => new URL(dcosConnectionSchema.parse(connection).address).origin,
  warnings: (connection) => {
    const { protocol, hostname } = new URL(dcosConnectionSchema.parse(connection).address);
    return protocol === 'https:' || LOOPBACK_HOST.test(hostname) ? [] : [UNENCRYPTED_WARNING];
  },
  // POST /restore takes an id and nothing else, and there is no download (mesosphere/dcos-docs-site,
  // pages/mesosphere/dcos/2.1/api/backup-restore.yaml).
  noRehearsalAdvice:
    'The API of DC/OS can restore a backup only to the cluster it was made on, where it replaces everything in Marathon. Backups can’t be downloaded. Try the steps on a test cluster, with a backup made there.',
  load: async () => (await import('./adapter')).createDcosAdapter,
};

/** From the API specification. It is stricter than the text next to it, which only forbids `..` at the start. */
function labelProblem(label: string): string | undefined {
  if (!/^[\w.-]{3,25}$/.test(label)) {
    return 'DC/OS accepts 3 to 25 characters: letters A to Z, digits, "_", "." and "-".';
  }
  return /^\w\w/.test(label)
    ? undefined
    : 'DC/OS does not accept a label with "." or "-" in its first two characters.';
}

const LOOPBACK_HOST = /^(localhost|127\.\d+\.\d+\.\d+|\[::1\])$/;
const UNENCRYPTED_WARNING = 'The password and the token are sent unencrypted: use https://.';
