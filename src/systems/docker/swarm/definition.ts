import * as z from 'zod';
import type { SystemDefinition } from '../../../core/ports';
import { archiveFiles } from '../archive/formatInfo';
import { SWARM_EXTENSION } from '../archive/layout';
import { docker } from '../definition';
import { dockerConnectionSchema, dockerPathFields, enginesField } from '../engine/connectionFields';
import { manualRestoreStepsByBackup } from '../restore/manualRestore';
import { dockerSchema } from '../schema';
import { swarmSetup } from '../setup';
import { DOCKER_EXTENSION } from '../typeNames';
import { swarmCapabilities } from './capabilities';

/** The fields of a swarm in cluster-backup.jsonc: those of Docker, and what several nodes need. */
export const swarmConnectionSchema = z.object({
  ...dockerConnectionSchema.shape,
  engines: enginesField(
    "The node's",
    "Engines of the other nodes. A volume is stored on its node, and only that node's engine can read it.",
  ),
  ...dockerSchema.shape,
  excludeVolumes: dockerSchema.shape.excludeVolumes.describe(
    'Volumes that are not backed up: `name` on every node, or `node/name`; `*` stands for any text. Such a ' +
      'backup is complete, and lists what was left out. `--only volume:NAME` backs up such a volume anyway.',
  ),
  swarmFolder: z
    .string()
    .min(1)
    .optional()
    .describe(
      "The folder `swarm` in the data root of this machine's engine, usually /var/lib/docker/swarm: needed to copy " +
        'the Raft state while the engine is stopped.',
    ),
});

export type SwarmConnection = z.infer<typeof swarmConnectionSchema>;

/** The static description of the cluster type Docker Swarm. */
export const swarm: SystemDefinition = {
  ...docker,
  id: 'swarm',
  title: 'Docker Swarm',
  icon: 'package',
  schema: swarmConnectionSchema,
  pathFields: [
    ...dockerPathFields,
    ...dockerPathFields.map((field) => `engines[].${field}`),
    'swarmFolder',
  ],
  capabilities: swarmCapabilities,
  format: {
    ...archiveFiles,
    ending: SWARM_EXTENSION,
    otherEndings: [DOCKER_EXTENSION],
    fallbackFor: ['tar'],
  },
  setup: swarmSetup,
  manualRestoreSteps: manualRestoreStepsByBackup,
  rehearsalHostSchema: dockerSchema.shape.host.describe(
    "Address of a Docker engine for a swarm's rehearsals, as a cluster's `host`. It must not be in a swarm or have volumes, and " +
      'is empty again afterwards. Default: an engine that is started here.',
  ),
};
