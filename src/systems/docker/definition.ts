import type { Capabilities, SystemDefinition } from '../../core/ports';
import { dockerSetup } from './setup';
import { dockerManualRestoreSteps, manualRestoreStepsByBackup } from './restore/manualRestore';
import { DOCKER_EXTENSION, DOCKER_TYPE } from './typeNames';
import { SWARM_EXTENSION } from './archive/layout';
import { swarmCapabilities } from './swarm/capabilities';
import { archiveFiles, swarm, swarmConnectionSchema } from './swarm/definition';

/*
 * The cluster type Docker is the type Docker Swarm without what needs a swarm. It shares the adapter and the format,
 * and gets each field and capability that is not left out here.
 */

const { host, excludeVolumes } = swarmConnectionSchema.shape;

const schema = swarmConnectionSchema
  .omit({ clientBundle: true, engines: true, swarmFolder: true })
  .extend({
    excludeVolumes: excludeVolumes.describe(
      'Names of volumes that are not backed up; `*` stands for any text. Such a backup is complete, and lists what ' +
        'was left out. `--only volume:NAME` backs up such a volume anyway.',
    ),
  });

const DESCRIPTIONS: Readonly<Record<string, string>> = {
  live: 'Containers keep running. Files that are written during the backup may be inconsistent.',
  definitions: 'Containers, networks, and the Compose files and configs of projects.',
  secrets:
    'The secrets, .env and env_file files of projects. By default, encrypted backups contain them also without this part.',
  volumes: 'Contents of the volumes and mounted folders.',
  dumps: 'What the dump commands of containers print, e.g. pg_dumpall.',
  images: 'The images that the containers run. They can be large.',
};

function withOwnDescription<T extends { id: string; description: string }>(one: T): T {
  return { ...one, description: DESCRIPTIONS[one.id] ?? one.description };
}

const { undo: _, recovery: __, modes, parts = [], contents, ...shared } = swarmCapabilities;

const capabilities: Capabilities = {
  ...shared,
  answers: { ...shared.answers, 'node:': 'Takes the place of machine' },
  modes: modes.map(withOwnDescription),
  parts: parts.filter(({ id }) => id !== 'raft').map(withOwnDescription),
  ...(contents && {
    contents: {
      ...contents,
      kindTitles: { stack: 'project' },
      scopes: contents.scopes.filter((kind) => kind !== 'service' && kind !== 'node'),
      groups: contents.groups
        .filter(({ id }) => id !== 'nodes')
        .map((group) =>
          group.id === 'stacks' ? { ...group, title: 'Projects and Containers' } : group,
        ),
    },
  }),
};

/** The static description of the cluster type Docker: one machine with containers or Compose projects. */
export const docker: SystemDefinition = {
  ...swarm,
  id: DOCKER_TYPE,
  title: 'Docker',
  icon: 'vm',
  schema,
  pathFields: swarm.pathFields.filter((field) => field in schema.shape),
  capabilities,
  format: {
    ...archiveFiles,
    ending: DOCKER_EXTENSION,
    otherEndings: [SWARM_EXTENSION],
    fallbackFor: [],
  },
  setup: dockerSetup,
  manualRestoreSteps: (restore) => manualRestoreStepsByBackup(restore, dockerManualRestoreSteps),
  rehearsalHostSchema: host.describe(
    "Address of another Docker engine for rehearsals, as a cluster's `host`. It must be unused and have no volumes, " +
      'and is empty again afterwards. Default: an engine that is started here.',
  ),
};
