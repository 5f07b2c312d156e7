import * as z from 'zod';
import type { FormatInfo, SystemDefinition } from '../../core/ports';
import {
  engineSecretBinding,
  dockerConnectionSchema,
  dockerPathFields,
  engineEntries,
  enginesField,
  dockerConnectionWarnings,
} from '../shared/docker/engine/connectionFields';
import { swarmSetup } from '../shared/docker/setup';
import { nameField } from '../shared/tar/tarHeaders';
import { DEFINITION_KINDS, MANIFEST_MEMBER, SWARM_EXTENSION } from './archive/layout';
import { swarmManualRestoreSteps } from './restore/manualRestore';
import { dumpsField } from './dumps/dumpCommands';

/** The file format of swarm backups. See layout.ts. */
const swarmFiles: FormatInfo = {
  id: 'swarm',
  ending: SWARM_EXTENSION,
  packing: 'tar',
  fallbackFor: ['tar'],
  editors: ['clusterBackup.swarmArchive'],
  identify(head) {
    const isOurs =
      nameField(head) === MANIFEST_MEMBER &&
      /^\s*\{\s*"format":\s*"cluster-backup\/swarm"/.test(head.toString('utf8', 512, 1024));
    return isOurs ? { id: 'swarm', title: 'Swarm backup' } : undefined;
  },
  load: async () => (await import('./archive/checker')).swarmFormat,
};

const seconds = z.number().positive().max(86_400);
const path = z.string().min(1);

/** The swarm-specific fields of a cluster in cluster-backup.jsonc. */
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
  get schema() {
    return swarmConnectionSchema;
  },
  secretFields: [],
  pathFields: [
    ...dockerPathFields,
    ...dockerPathFields.map((field) => `engines[].${field}`),
    'swarmFolder',
  ],
  capabilities: {
    answers: {
      'node:': 'Takes the place of node',
      dumpTo: 'Dumps are written to',
      'load:': 'Command that reads the dump',
      initSwarm: 'Address of the new swarm',
      pinPorts: 'The same ports are published',
    },
    inside: { live: 'live', restores: true },
    undo: { kinds: ['service', 'config'], scope: { parts: ['definitions'] } },
    storage: 'vault',
    modes: [
      {
        id: 'live',
        title: 'Live',
        description:
          'Services keep running. Files that are written during the backup may be inconsistent.',
      },
      {
        id: 'consistent',
        title: 'Consistent',
        description:
          'Containers that write to a volume are paused while it is read, for up to 10 seconds. No container is stopped.',
      },
    ],
    parts: [
      {
        id: 'definitions',
        title: 'Definitions',
        description:
          'Services, containers, networks, configs, nodes and the swarm’s settings; secrets without their values.',
        byDefault: true,
      },
      {
        id: 'secrets',
        title: 'Values of secrets',
        description: 'Read in running tasks, as no engine reveals them. Only in encrypted backups.',
        byDefault: false,
        encrypted: true,
      },
      {
        id: 'volumes',
        title: 'Volumes',
        description: 'Contents of the volumes on every engine that is listed.',
        byDefault: true,
      },
      {
        id: 'dumps',
        title: 'Dumps',
        description: 'What the dump commands of services print, e.g. pg_dumpall.',
        byDefault: true,
      },
      {
        id: 'images',
        title: 'Images',
        description: 'Images of services that are in no registry. They can be large.',
        byDefault: false,
      },
      {
        id: 'raft',
        title: 'Raft state (may be unreadable)',
        description:
          'The swarm folder of a manager, secrets included. If the engine is running, Docker does not guarantee ' +
          'that the copy can be read.',
        byDefault: false,
      },
    ],
    contents: {
      scopes: ['stack', 'service', 'container', 'volume', 'network', 'config', 'secret', 'node'],
      groups: [
        { id: 'nodes', title: 'Nodes' },
        { id: 'stacks', title: 'Stacks and Services' },
        { id: 'volumes', title: 'Volumes' },
      ],
      compares: [...DEFINITION_KINDS],
      icons: {
        nodes: 'server',
        node: 'server',
        stacks: 'layers',
        stack: 'layers',
        volumes: 'database',
        volume: 'database',
        service: 'server-process',
        network: 'type-hierarchy',
        config: 'settings',
        secret: 'key',
      },
    },
    recovery: true,
    announces: ['consistent'],
  },
  format: swarmFiles,
  addressVariables: ['DOCKER_HOST'],
  setup: swarmSetup,
  find: async (env) => (await import('../shared/docker/find')).findEngines(env),
  manualRestoreSteps: swarmManualRestoreSteps,
  loadRehearsal: async () => (await import('./rehearsal/localEngine')).startRehearsalSystem,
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
  load: async () => (await import('./adapter')).createSwarmAdapter,
};
