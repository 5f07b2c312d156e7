import * as z from 'zod';
import { rawToText } from '../../core/util/fileName';
import { markdownCode } from '../../text/escape';
import { secretReferenceSchema } from '../../core/config/secrets';
import { defined } from '../../core/util/defined';
import type {
  FormatInfo,
  ManualRestore,
  ManualStep,
  SetupQuestion,
  SystemDefinition,
} from '../../core/ports';
import {
  engineSecretBinding,
  dockerConnectionSchema,
  engineFields,
  dockerPathFields,
  engineEntries,
  enginesField,
  dockerConnectionWarnings,
  dockerVariables,
} from '../docker/engine/connectionFields';
import { swarmSetup } from '../docker/setup/setup';
import { nonEmptyText, seconds } from '../shared/http/fields';
import { loginQuestions } from '../shared/http/questions';
import { TAR_BLOCK_BYTES, isTar } from '../../archives/tar/tarHeaders';
import { TarReader } from '../../archives/tar/tarReader';
import { UCP_ENDING, UCP_FOLDER, volumeOf } from './archive/layout';
import { vendorRepository, parseVersion } from './images';
import { ucpCapabilities } from './capabilities';

/**
 * Returns the steps for a manual restore with the image of UCP or MKE. They run on the manager itself, so they use the
 * local socket.
 */
function manualRestoreSteps({ plain, version = 'VERSION' }: ManualRestore): ManualStep[] {
  const parts = parseVersion(version);
  const image = `${parts === undefined ? 'mirantis/ucp' : vendorRepository(parts)}:${version}`;
  return [
    {
      title: 'Restore it on a manager without UCP or MKE',
      commands: `docker --host unix:///var/run/docker.sock container run --rm -i --name ucp --log-driver none \\
  -v /var/run/docker.sock:/var/run/docker.sock ${image} restore < ${plain}`,
      needs: [`docker on a manager, and the image ${markdownCode(image)}.`],
      note: 'Run this on the manager itself: it restores to the engine of the machine that it runs on. It does not restore the services and volumes of the swarm.',
    },
  ];
}

/** DTR 2.x and MSR 2.x, as their documentation and users list it: `dtr-backup-v2.9.4-online/rethink/…`. */
const DTR_FOLDER = /^dtr-backup-v\d/;

/** The backup format of Docker UCP and Mirantis MKE (see layout.ts). */
const ucpFormatInfo: FormatInfo = {
  id: 'ucp',
  ending: UCP_ENDING,
  packing: 'tar',
  // UCP's own files have no specific name, so any tar may be a backup.
  editors: ['clusterBackup.ucpArchive', 'clusterBackup.ucpTar'],
  identify(head) {
    const folder = isTar(head) ? firstFolder(head) : '';
    if (UCP_FOLDER.test(folder)) return { id: 'ucp', title: 'UCP or MKE backup' };
    if (DTR_FOLDER.test(folder)) return { id: 'dtr', title: 'DTR or MSR backup' };
    return undefined;
  },
  load: async (loadFormats) => (await import('./snapshotFormat')).ucpFormat(await loadFormats()),
};

/** Returns the first entry of a tar, or the first one below `./`. In a UCP backup, it is a volume. */
function firstFolder(head: Buffer): string {
  let folder = '';
  const reader = new TarReader(
    { entry: ({ rawPath }) => (folder ||= rawToText(volumeOf(rawPath))) },
    { what: 'The file', allowTrailingZeros: true },
  );
  try {
    // Read header by header, so that damage after the first volume does not matter.
    for (let at = 0; at < head.length && folder === ''; at += TAR_BLOCK_BYTES) {
      reader.push(head.subarray(at, at + TAR_BLOCK_BYTES));
    }
  } catch {
    return '';
  }
  return folder;
}

const API_QUESTIONS: readonly SetupQuestion[] = [
  {
    kind: 'text',
    field: 'apiAddress',
    title: 'HTTP API',
    prompt: 'Address of the HTTP API.',
    placeholder: 'https://ucp.example.com',
    problem: (answer) =>
      /^https:\/\/[^/]/.test(answer) ? undefined : 'The address must start with https://.',
  },
  {
    kind: 'text',
    field: 'apiFolder',
    title: 'Folder on the managers',
    prompt: 'Folder on the managers for the backups. nobody:nogroup must be able to write to it.',
    placeholder: '/var/backups/ucp',
    problem: (answer) => (answer.startsWith('/') ? undefined : 'The path must start with /.'),
  },
];

/** The questions of *Add Cluster* for UCP or MKE: a manager's engine, and the HTTP API. */
const ucpSetup: readonly SetupQuestion[] = [
  ...swarmSetup,
  {
    kind: 'choice',
    title: 'Backups over the HTTP API',
    prompt: 'UCP 3.2 and later can also store backups on a manager’s disk.',
    options: [
      { label: 'No', detail: 'Only backups to the backup folder, by the UCP container' },
      {
        label: 'Yes, with a user and a password',
        detail:
          'An administrator. The password is stored as a secret, outside of the configuration',
        ask: [
          ...API_QUESTIONS,
          ...loginQuestions('apiUser', 'apiPassword', 'Name of an administrator.'),
        ],
      },
      {
        label: 'Yes, with the client bundle’s certificate',
        detail: 'An administrator’s bundle',
        ask: API_QUESTIONS,
      },
    ],
  },
];

/** The fields of a UCP or MKE cluster in cluster-backup.jsonc, besides the common ones. */
export const ucpConnectionSchema = z.object({
  ...engineFields(),
  engines: enginesField(
    "The manager's",
    'Engines of the other managers, so that the backup can be made on one of them.',
  ),
  image: nonEmptyText
    .optional()
    .describe(
      'Repository of the UCP image, if it is not `docker/ucp` or `mirantis/ucp`. The tag is the version.',
    ),
  encryptedBy: z
    .enum(['us', 'product'])
    .default('us')
    .describe(
      'For the mode `container`. `us`: Cluster Backup encrypts the backup. `product`: UCP encrypts it with `--passphrase`, which is in ' +
        'the command line of its container, where `docker inspect` shows it.',
    ),
  apiAddress: z
    .url({ protocol: /^https$/ })
    .optional()
    .describe('Address of the HTTP API of UCP 3.2 and later: `https://ucp.example.com`.'),
  apiUser: nonEmptyText
    .optional()
    .describe('Administrator to log in as. Default: the certificate of the client bundle.'),
  apiPassword: secretReferenceSchema.optional().describe('The password of `apiUser`.'),
  apiCaFile: nonEmptyText
    .optional()
    .describe(
      'File with the CA certificates (PEM) that signed that of the controller. Default: those of the client bundle, else the system’s.',
    ),
  apiFolder: nonEmptyText
    .optional()
    .describe(
      'Folder on the managers for backups made over the HTTP API. `nobody:nogroup` must be able to write to it.',
    ),
  timeouts: dockerConnectionSchema.shape.timeouts
    .unwrap()
    .extend({
      silence: seconds
        .default(900)
        .describe('Longest time without any output from the UCP container, in seconds.'),
      uninstall: seconds.default(600).describe('Time limit for `uninstall-ucp`, in seconds.'),
      healthy: seconds
        .default(900)
        .describe('Time for all managers to become healthy after a restore, in seconds.'),
    })
    .prefault({})
    .describe('Time limits.'),
});

export type UcpConnection = z.infer<typeof ucpConnectionSchema>;

/** There are no rehearsals, because UCP is installed on whole machines and needs a licence. */
export const NO_REHEARSAL_ADVICE =
  'For more certainty, regularly restore a backup into a test cluster of exactly the same version.';

/** The definition of the cluster type Docker UCP and Mirantis MKE. */
export const ucp: SystemDefinition = {
  id: 'ucp',
  title: 'Docker UCP / MKE',
  buildsOn: 'docker',
  icon: 'server-environment',
  get schema() {
    return ucpConnectionSchema;
  },
  secretFields: ['apiPassword'],
  pathFields: [
    ...dockerPathFields,
    ...dockerPathFields.map((field) => `engines[].${field}`),
    'apiCaFile',
  ],
  capabilities: ucpCapabilities,
  format: ucpFormatInfo,
  countTitles: { Volume: 'Volumes' },
  credentialErrors: ['ucp.apiLogin'],
  ...dockerVariables,
  setup: ucpSetup,
  // The only secret is the password, and it is sent only to the API.
  manualRestoreSteps,
  noRehearsalAdvice: NO_REHEARSAL_ADVICE,
  passphraseRule: { minLength: 12, advice: 'UCP 3.0 and later needs at least 12 characters.' },
  secretBinding: (connection) => {
    const { apiAddress } = ucpConnectionSchema.parse(connection);
    return apiAddress === undefined
      ? engineSecretBinding(engineEntries(connection)[0])
      : new URL(apiAddress).origin;
  },
  warnings: (connection) => [
    ...new Set(engineEntries(connection).flatMap(dockerConnectionWarnings)),
  ],
  companion: (connection) => ({
    system: 'swarm',
    title: 'Back Up the Swarm Too',
    fields: companionFields(connection),
  }),
  load: async () => (await import('./adapter')).createUcpAdapter,
};

/** Returns the configuration of a swarm cluster on the same engines. */
function companionFields(connection: unknown): Record<string, unknown> {
  const { engines, ...rest } = ucpConnectionSchema.parse(connection);
  const main = Object.entries(rest).filter(([field]) => field in engineFields());
  return { ...Object.fromEntries(main), ...defined({ engines }) };
}
