import * as z from 'zod';
import { secretReferenceSchema } from '../../core/config/secrets';
import type { FormatInfo, SetupQuestion, SystemDefinition } from '../../core/ports';
import {
  caFileField,
  httpAddress,
  nonEmptyText,
  seconds,
  timeoutsField,
  unencryptedWarnings,
} from '../shared/http/fields';
import {
  addressQuestion,
  loginQuestions,
  TLS_CHOICES,
  tlsQuestion,
} from '../shared/http/questions';
import { MARATHON_ENDING, MARATHON_FORMAT } from './marathon/layout';
import { dcosCapabilities } from './capabilities';
import { skimText } from '../../core/util/textEncoding';

/** The questions of *Add Cluster* for DC/OS: the address of a master, and the login. */
const dcosSetup: readonly SetupQuestion[] = [
  addressQuestion({
    field: 'address',
    title: 'Address',
    prompt: 'Address of a master, or of the cluster.',
    placeholder: 'https://dcos.example.com',
  }),
  tlsQuestion([
    {
      ...TLS_CHOICES.ownCa,
      label: 'The cluster’s own CA, or another private CA',
      detail: 'Select its file: DC/OS has its own at /ca/dcos-ca.crt',
    },
    TLS_CHOICES.systemCa,
  ]),
  {
    kind: 'choice',
    title: 'Login',
    prompt:
      'Backups need the permission dcos:adminrouter:ops:system-backup, action full, or a superuser.',
    options: [
      {
        label: 'User and password',
        detail: 'The password is stored as a secret, outside of the configuration',
        ask: loginQuestions('user', 'password', 'Name of the user.'),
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

/**
 * Matches the start of a Marathon export (see layout.ts). Tools such as jq reorder its members, and the groups may be
 * too long to look behind them.
 */
const EXPORT_START = new RegExp(
  String.raw`^\s*\{\s*("(version|takenAt|address|dcosVersion|marathonVersion|sha256)"\s*:[^,]*,\s*)*` +
    String.raw`("format"\s*:\s*"${MARATHON_FORMAT}"|"groups"\s*:\s*\{[^]*"(apps|pods)"\s*:)`,
);
const EXPORT_START_BYTES = 64 * 1024;

const marathonFormatInfo: FormatInfo = {
  id: 'marathon',
  ending: MARATHON_ENDING,
  packing: 'text',
  identify: (head) =>
    EXPORT_START.test(skimText(head.subarray(0, EXPORT_START_BYTES)))
      ? { id: 'marathon', title: 'Marathon export' }
      : undefined,
  load: async (loadFormats) =>
    (await import('./marathon/snapshotFormat')).marathonFormat(await loadFormats()),
};

/** The fields of a DC/OS cluster in cluster-backup.jsonc, besides the common ones. */
export const dcosConnectionSchema = z.object({
  address: httpAddress.describe(
    'Address of a master, or of the cluster: `https://dcos.example.com`.',
  ),
  caFile: caFileField("DC/OS has its own at `/ca/dcos-ca.crt`. Default: the system's."),
  user: nonEmptyText.optional().describe('User to log in as, with `password`.'),
  password: secretReferenceSchema.optional().describe('The password of `user`.'),
  serviceAccount: nonEmptyText
    .optional()
    .describe('ID of a service account to log in as, with `privateKey` or `privateKeyFile`.'),
  privateKey: secretReferenceSchema
    .optional()
    .describe('The private key of `serviceAccount` (PEM).'),
  privateKeyFile: nonEmptyText
    .optional()
    .describe('File with the private key of `serviceAccount` (PEM), instead of `privateKey`.'),
  token: secretReferenceSchema
    .optional()
    .describe(
      'An authentication token instead of a login, e.g. the output of `dcos config show core.dcos_acs_token`. It can’t be renewed when it expires.',
    ),
  timeouts: timeoutsField({
    silence: seconds
      .default(900)
      .describe(
        'How long a backup or restore may go without a new status or any response, in seconds.',
      ),
  }),
});

export type DcosConnection = z.infer<typeof dcosConnectionSchema>;

/** The definition of the cluster type DC/OS Enterprise. */
export const dcos: SystemDefinition = {
  id: 'dcos',
  title: 'DC/OS Enterprise',
  icon: 'circuit-board',
  get schema() {
    return dcosConnectionSchema;
  },
  secretFields: ['password', 'privateKey', 'token'],
  pathFields: ['caFile', 'privateKeyFile'],
  capabilities: dcosCapabilities,
  format: marathonFormatInfo,
  credentialErrors: ['dcos.badLogin', 'dcos.tokenExpired'],
  setup: dcosSetup,
  labelProblem,
  secretBinding: (connection) => new URL(dcosConnectionSchema.parse(connection).address).origin,
  warnings: (connection) =>
    unencryptedWarnings(
      'The password and the token are',
      dcosConnectionSchema.parse(connection).address,
    ),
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
    : 'DC/OS does not accept a label with "." or "-" in its first two characters. Start it with letters, as in "before-1.10".';
}
