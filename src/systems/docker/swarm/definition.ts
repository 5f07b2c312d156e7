import * as z from 'zod';
import { incrementalField } from '../../../core/incremental/settings';
import type { FormatInfo, SystemDefinition } from '../../../core/ports';
import {
  engineSecretBinding,
  dockerConnectionSchema,
  dockerPathFields,
  engineEntries,
  enginesField,
  dockerConnectionWarnings,
  dockerVariables,
} from '../engine/connectionFields';
import { swarmSetup } from '../setup';
import { nameField } from '../../shared/tar/tarHeaders';
import { MANIFEST_MEMBER, SWARM_EXTENSION } from '../archive/layout';
import { manualRestoreStepsByBackup } from '../restore/manualRestore';
import { dumpsField } from '../data/dumps/dumpCommands';
import { foldersField } from '../data/folders/folderFields';
import { swarmCapabilities } from './capabilities';
import { DOCKER_EXTENSION } from '../typeNames';

/** The file format of both cluster types. See layout.ts. */
export const archiveFiles: FormatInfo = {
  id: 'swarm',
  ending: SWARM_EXTENSION,
  otherEndings: [DOCKER_EXTENSION],
  packing: 'tar',
  fallbackFor: ['tar'],
  editors: ['clusterBackup.swarmArchive'],
  identify(head) {
    const isOurs =
      nameField(head) === MANIFEST_MEMBER &&
      /^\s*\{\s*"format":\s*"cluster-backup\/swarm"/.test(head.toString('utf8', 512, 1024));
    if (!isOurs) return undefined;
    const hasSwarm = /"swarm":\s*\{/.test(head.toString('utf8', 512, 2048));
    return { id: 'swarm', title: hasSwarm ? 'Swarm backup' : 'Docker backup' };
  },
  mayBeDamaged: (head) =>
    /cluster-backup\/swarm|^manifest\.json\0([^]{0,1024}$|[^]*"definitions")/.test(
      head.toString('latin1', 0, 8192),
    ),
  load: async () => (await import('../archive/snapshotFormat')).swarmFormat,
};

const seconds = z.number().positive().max(86_400);
const path = z.string().min(1);

/** The fields of a cluster in cluster-backup.jsonc. The type Docker has most of them too: see standalone/. */
export const swarmConnectionSchema = z.object({
  ...dockerConnectionSchema.shape,
  engines: enginesField(
    "The node's",
    "Engines of the other nodes. A volume is stored on its node, and only that node's engine can read it.",
  ),
  excludeVolumes: z
    .array(z.string().min(1))
    .max(1000)
    .optional()
    .describe(
      'Volumes that are not backed up: `name` on every node, or `node/name`; `*` stands for any text. Such a ' +
        'backup is complete, and lists what was left out. `--only volume:NAME` backs up such a volume anyway.',
    ),
  folders: foldersField,
  incremental: incrementalField,
  projectSecrets: z
    .boolean()
    .optional()
    .describe(
      'Whether backups contain the secrets, `.env` and `env_file`s of Compose projects. Default: only if the backups are encrypted.',
    ),
  neverPause: z
    .array(z.string().min(1))
    .max(1000)
    .optional()
    .describe(
      'Containers or services that a backup in mode "consistent" never pauses, by name; `*` stands for any text. Their ' +
        'volumes are read while they run.',
    ),
  dumps: dumpsField,
  swarmFolder: path
    .optional()
    .describe(
      "The folder `swarm` in the data root of this machine's engine, usually /var/lib/docker/swarm: needed to copy " +
        'the Raft state while the engine is stopped.',
    ),
  timeouts: dockerConnectionSchema.shape.timeouts
    .unwrap()
    .extend({
      pause: seconds
        .default(10)
        .describe(
          'Mode "consistent": how long containers may be paused while their volumes are read, in seconds. Volumes that take longer are read while they run.',
        ),
      drain: seconds
        .default(120)
        .describe(
          'How long a restore waits for the services that it has to stop, in seconds. Allow more if they have a long `stop_grace_period`. Backups stop no service.',
        ),
    })
    .prefault({})
    .describe('Time limits.'),
});

export type SwarmConnection = z.infer<typeof swarmConnectionSchema>;

/** The static description of the cluster type Docker Swarm. */
export const swarm: SystemDefinition = {
  id: 'swarm',
  title: 'Docker Swarm',
  icon: 'package',
  get schema() {
    return swarmConnectionSchema;
  },
  secretFields: [],
  pathFields: [
    ...dockerPathFields,
    ...dockerPathFields.map((field) => `engines[].${field}`),
    'swarmFolder',
  ],
  capabilities: swarmCapabilities,
  format: archiveFiles,
  ...dockerVariables,
  setup: swarmSetup,
  find: async (env) => (await import('../findTypedEngines')).findTypedEngines(env),
  manualRestoreSteps: manualRestoreStepsByBackup,
  rehearsalNeedsRoot: true,
  loadRehearsal: async () => (await import('../rehearsal/localEngine')).startRehearsalSystem,
  get rehearsalHostSchema() {
    return dockerConnectionSchema.shape.host.describe(
      "Address of a Docker engine for a swarm's rehearsals, as a cluster's `host`. It must not be in a swarm or have volumes, and " +
        'is empty again afterwards. Default: an engine that is started here.',
    );
  },
  commands: (connection) =>
    (swarmConnectionSchema.parse(connection).dumps ?? []).map(
      ({ service, command }) => `${command} (service ${service})`,
    ),
  secretBinding: (connection) => engineSecretBinding(engineEntries(connection)[0]),
  warnings: (connection) => [
    ...new Set(engineEntries(connection).flatMap(dockerConnectionWarnings)),
  ],
  load: async () => (await import('../adapter')).createDockerAdapter,
};
