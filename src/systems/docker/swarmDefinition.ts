import type { SystemDefinition } from '../../core/ports';
import { archiveFiles } from './formatInfo';
import { SWARM_EXTENSION } from './archive/layout';
import { docker } from './definition';
import { dockerPathFields } from './engine/connectionFields';
import { manualRestoreStepsByBackup } from './recoverySheet/manualRestore';
import { dockerSchema, swarmConnectionSchema } from './config/schema';
import { swarmSetup } from './setup/setup';
import { DOCKER_EXTENSION } from './typeNames';
import { swarmCapabilities } from './swarmCapabilities';

/** The static description of the cluster type Docker Swarm. */
export const swarm: SystemDefinition = {
  ...docker,
  id: 'swarm',
  title: 'Docker Swarm',
  hint: 'Stacks, services and volumes of a swarm',
  buildsOn: 'docker',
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
      'keeps only the images that it was sent. Default: an engine that is started here.',
  ),
};
