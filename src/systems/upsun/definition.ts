import * as z from 'zod';
import { secretReferenceSchema } from '../../core/config/secrets';
import type { SetupQuestion, SystemDefinition } from '../../core/ports';

/** The questions of *Add Cluster* for Upsun: a token, then the project and environments from lists. */
const upsunSetup: readonly SetupQuestion[] = [
  {
    kind: 'choice',
    title: 'Platform',
    prompt: 'Select the platform',
    options: [
      { label: 'Upsun', detail: 'api.upsun.com' },
      {
        label: 'Platform.sh',
        detail: 'api.platform.sh',
        set: {
          apiAddress: 'https://api.platform.sh',
          authAddress: 'https://auth.api.platform.sh',
        },
      },
      {
        label: 'Another address',
        detail: 'A proxy or a test server',
        ask: [
          {
            kind: 'text',
            field: 'apiAddress',
            title: 'API',
            prompt: 'Address of the API.',
            value: 'https://api.upsun.com',
            problem: addressProblem,
          },
          {
            kind: 'text',
            field: 'authAddress',
            title: 'Tokens',
            prompt: 'Address at which the API token is exchanged for access tokens.',
            value: 'https://auth.upsun.com',
            problem: addressProblem,
          },
        ],
      },
    ],
  },
  {
    kind: 'choice',
    title: 'API token',
    prompt: 'An API token of a user with the role admin.',
    options: [
      {
        label: 'Enter a token',
        detail: 'Stored in the secret storage of the editor, for this address only',
        ask: [
          {
            kind: 'secret',
            field: 'token',
            title: 'API token',
            prompt:
              'The token is stored as a secret; the configuration file contains only its name.',
          },
        ],
      },
      {
        label: 'From the environment variable UPSUN_CLI_TOKEN',
        set: { token: { env: 'UPSUN_CLI_TOKEN' } },
      },
      {
        label: 'From the environment variable PLATFORMSH_CLI_TOKEN',
        set: { token: { env: 'PLATFORMSH_CLI_TOKEN' } },
      },
    ],
  },
  {
    kind: 'list',
    field: 'organization',
    title: 'Organisation',
    prompt: 'Select the organisation of the project',
  },
  { kind: 'list', field: 'project', title: 'Project', prompt: 'Select a project' },
  {
    kind: 'list',
    field: 'environments',
    title: 'Environments',
    prompt: 'Select the environments to show, or none to show all of them',
    many: true,
  },
];

function addressProblem(answer: string): string | undefined {
  return /^https?:\/\/[^/]/.test(answer) ? undefined : 'The address must start with https://.';
}

const seconds = z.number().positive().max(86_400);
const text = z.string().min(1);
const address = z.url({ protocol: /^https?$/ });

/** The fields of an Upsun project in cluster-backup.jsonc, besides the common ones. */
export const upsunConnectionSchema = z.object({
  token: secretReferenceSchema.describe(
    'API token, as a reference, e.g. `{"env": "UPSUN_CLI_TOKEN"}`.',
  ),
  organization: text.optional().describe('ID of the organisation that the project belongs to.'),
  project: text.describe('ID of the project.'),
  environments: z
    .array(text)
    .min(1)
    .max(1000)
    .optional()
    .describe('IDs of the environments to show. Default: all environments of the project.'),
  apiAddress: address
    .default('https://api.upsun.com')
    .describe('Address of the API. For Platform.sh: `https://api.platform.sh`.'),
  authAddress: address
    .default('https://auth.upsun.com')
    .describe('Address at which the API token is exchanged for access tokens.'),
  caFile: text
    .optional()
    .describe(
      'File with CA certificates (PEM) for the connection to the platform, e.g. that of a proxy. Default: the system’s.',
    ),
  parallel: z
    .number()
    .int()
    .min(1)
    .max(32)
    .default(6)
    .describe('Number of environments whose backups are listed at the same time.'),
  timeouts: z
    .strictObject({
      connect: seconds.default(10).describe('Time to connect, including TLS, in seconds.'),
      headers: seconds.default(30).describe('Time for the response to a request, in seconds.'),
      idle: seconds.default(60).describe('Longest pause during a response, in seconds.'),
      silence: seconds
        .default(1800)
        .describe('How long an activity may go without progress or any response, in seconds.'),
    })
    .prefault({})
    .describe('Time limits.'),
});

/** The definition of the cluster type Upsun and Platform.sh. A cluster is a project. */
export const upsun: SystemDefinition = {
  id: 'upsun',
  title: 'Upsun / Platform.sh',
  get schema() {
    return upsunConnectionSchema;
  },
  secretFields: ['token'],
  pathFields: ['caFile'],
  capabilities: {
    storage: 'hosted',
    modes: [
      {
        id: 'consistent',
        title: 'Consistent',
        description: 'The site is paused for 15 to 30 seconds. Requests wait, and none is lost.',
        hosted: true,
        unlabelled: true,
      },
      {
        id: 'live',
        title: 'Live',
        description: 'The site is not paused. Files written during the backup may be incomplete.',
        hosted: true,
        unlabelled: true,
      },
    ],
    contents: {
      scopes: [],
      groups: [{ id: 'environments', title: 'Environments' }],
      compares: [],
      icons: { environments: 'layers', environment: 'cloud' },
    },
    hosted: {
      title: 'On the Platform',
      fetch: false,
      restore: true,
      remove: true,
      rehearse: true,
      group: 'Environment',
      covers:
        'Code and data of one environment, and its resources unless you leave them out. Git does not change.',
    },
    retention: true,
    announces: true,
    takenOn: { kind: 'environment', title: 'Environment', modes: ['consistent', 'live'] },
  },
  credentialErrors: ['upsun.badToken', 'upsun.notOffered'],
  setup: upsunSetup,
  // The auth server gets the API token. The API gets only the access tokens from that server.
  secretBinding: (connection) => {
    const { authAddress, apiAddress } = upsunConnectionSchema.parse(connection);
    const [auth, api] = [new URL(authAddress).origin, new URL(apiAddress).origin];
    return auth === api ? api : `${api} and ${auth}`;
  },
  warnings: (connection) => {
    const { authAddress, apiAddress } = upsunConnectionSchema.parse(connection);
    const isUnencrypted = [authAddress, apiAddress].some((url) => {
      const { protocol, hostname } = new URL(url);
      return protocol !== 'https:' && !LOOPBACK_HOST.test(hostname);
    });
    return isUnencrypted ? [UNENCRYPTED_WARNING] : [];
  },
  load: async () => (await import('./adapter')).createUpsunAdapter,
};

const LOOPBACK_HOST = /^(localhost|127\.\d+\.\d+\.\d+|\[::1\])$/;
const UNENCRYPTED_WARNING = 'The API token is sent unencrypted: use https://.';
