import * as z from 'zod';
import { secretReferenceSchema } from '../../core/config/secrets';
import type { SetupQuestion, SystemDefinition } from '../../core/ports';
import {
  caFileField,
  httpAddress,
  nonEmptyText,
  seconds,
  timeoutsField,
  unencryptedWarnings,
} from '../shared/http/fields';
import { addressQuestion, tokenChoices } from '../shared/http/questions';
import { manualExportSteps, upsunFormatInfo } from './archive/formatInfo';
import { upsunCapabilities } from './capabilities';
import { dockerField } from './tables/dockerField';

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
          addressQuestion({
            field: 'apiAddress',
            title: 'API',
            prompt: 'Address of the API.',
            value: 'https://api.upsun.com',
          }),
          addressQuestion({
            field: 'authAddress',
            title: 'Tokens',
            prompt: 'Address at which the API token is exchanged for access tokens.',
            value: 'https://auth.upsun.com',
          }),
        ],
      },
    ],
  },
  {
    kind: 'choice',
    title: 'API token',
    prompt: 'An API token of a user with the role admin.',
    options: tokenChoices('API token', 'UPSUN_CLI_TOKEN', 'PLATFORMSH_CLI_TOKEN'),
  },
  {
    kind: 'list',
    field: 'organization',
    title: 'Organisation',
    prompt: 'Select the organisation of the project',
    isFilter: true,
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

/** The fields of an Upsun project in cluster-backup.jsonc, besides the common ones. */
export const upsunConnectionSchema = z.object({
  token: secretReferenceSchema.describe(
    'API token, as a reference, e.g. `{"env": "UPSUN_CLI_TOKEN"}`.',
  ),
  organization: nonEmptyText
    .optional()
    .describe('ID of the organisation that the project belongs to.'),
  project: nonEmptyText.describe('ID of the project.'),
  environments: z
    .array(nonEmptyText)
    .min(1)
    .max(1000)
    .optional()
    .describe('IDs of the environments to show. Default: all environments of the project.'),
  apiAddress: httpAddress
    .default('https://api.upsun.com')
    .describe('Address of the API. For Platform.sh: `https://api.platform.sh`.'),
  authAddress: httpAddress
    .default('https://auth.upsun.com')
    .describe('Address at which the API token is exchanged for access tokens.'),
  caFile: caFileField(
    "Needed if a proxy replaces the platform's certificate. Default: the system's.",
  ),
  parallel: z
    .number()
    .int()
    .min(1)
    .max(32)
    .default(6)
    .describe('Number of environments whose backups are listed at the same time.'),
  docker: dockerField,
  timeouts: timeoutsField({
    silence: seconds
      .default(1800)
      .describe('How long an activity may go without progress or any response, in seconds.'),
  }),
});

/** A connection whose secrets are resolved has no `token`. */
const addressesSchema = upsunConnectionSchema.pick({ apiAddress: true, authAddress: true });

/** The definition of the cluster type Upsun and Platform.sh. A cluster is a project. */
export const upsun: SystemDefinition = {
  id: 'upsun',
  title: 'Upsun / Platform.sh',
  icon: 'cloud',
  buildsOn: 'docker',
  get schema() {
    return upsunConnectionSchema;
  },
  secretFields: ['token'],
  pathFields: ['caFile'],
  errorLabels: { 'upsun.unknown': 'project not found' },
  capabilities: upsunCapabilities,
  format: upsunFormatInfo,
  manualRestoreSteps: manualExportSteps,
  loadRehearsal: async () => (await import('./load/rehearsal')).startExportRehearsal,
  loadDatabases: async () => (await import('./tables/databaseSite')).upsunDatabases,
  rehearsalCost:
    'The rehearsal creates a temporary environment, or replaces the data of cluster-backup-rehearsal if that exists. Your apps run there, without outgoing mail. It may cost money.',
  credentialErrors: ['upsun.badToken', 'upsun.notOffered'],
  setup: upsunSetup,
  // The auth server gets the API token. The API gets only the access tokens from that server.
  secretBinding: (connection) => {
    const { authAddress, apiAddress } = addressesSchema.parse(connection);
    const auth = new URL(authAddress).origin;
    const api = new URL(apiAddress).origin;
    return auth === api ? api : `${api} and ${auth}`;
  },
  warnings: (connection) => {
    const { authAddress, apiAddress } = addressesSchema.parse(connection);
    return unencryptedWarnings('The API token is', authAddress, apiAddress);
  },
  load: async () => (await import('./adapter')).createUpsunAdapter,
};
