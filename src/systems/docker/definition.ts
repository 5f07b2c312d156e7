import type { SystemDefinition } from '../../core/ports';
import { archiveFiles } from './formatInfo';
import { dockerCapabilities } from './capabilities';
import {
  dockerPathFields,
  dockerVariables,
  engineEntries,
  engineSecretBinding,
  engineWarnings,
} from './engine/connectionFields';
import {
  dockerManualRestoreSteps,
  manualRestoreStepsByBackup,
} from './recoverySheet/manualRestore';
import { dockerSchema } from './config/schema';
import { dockerSetup } from './setup/setup';
import { DOCKER_TYPE } from './typeNames';

/** The static description of the cluster type Docker: one machine with containers or Compose projects. */
export const docker: SystemDefinition = {
  id: DOCKER_TYPE,
  title: 'Docker',
  hint: 'Compose projects and containers on one machine',
  icon: 'vm',
  schema: dockerSchema,
  secretFields: [],
  newLoginErrors: ['docker.denied'],
  pathFields: dockerPathFields.filter((field) => field in dockerSchema.shape),
  capabilities: dockerCapabilities,
  format: archiveFiles,
  ...dockerVariables,
  setup: dockerSetup,
  manualRestoreSteps: (restore) => manualRestoreStepsByBackup(restore, dockerManualRestoreSteps),
  rehearsalHostSchema: dockerSchema.shape.host.describe(
    "Address of another Docker engine for rehearsals, as a cluster's `host`. It must be unused and have no volumes, " +
      'and keeps only the images that it was sent. Default: an engine that is started here.',
  ),
  rehearsalNeedsRoot: true,
  loadRehearsal: async () => (await import('./rehearsal/localEngine')).startRehearsalSystem,
  loadPlaceRehearsal: async () => (await import('./rehearsal/temporaryVolumes')).rehearsePlaces,
  loadDatabases: async () => (await import('./rehearsal/databaseSite')).dockerDatabases,
  find: async (env) => (await import('./setup/findTypedEngines')).findTypedEngines(env),
  commands: (connection) =>
    (dockerSchema.parse(connection).dumps ?? []).map(
      ({ service, command }) => `${command} (service ${service})`,
    ),
  secretBinding: (connection) => engineSecretBinding(engineEntries(connection)[0]),
  warnings: engineWarnings,
  load: async () => (await import('./adapter')).createDockerAdapter,
};
