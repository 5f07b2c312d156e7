import type { Capabilities } from '../../core/ports';
import { lazy } from '../shared/lazy';
import { DEFINITION_KINDS } from './archive/layout';
import { coversPath, liveScopeOf } from './browse/coversPath';
import { folderDecisions, folderEdits } from './data/folders/decisions';
import { patternFor } from '../shared/pathPatterns';
import { DOCKER_PARTS } from './config/parts';
import { selectionRulesOf } from './config/selection';

export const dockerCapabilities = {
  answers: {
    'node:': 'Takes the place of machine',
    'folder:': 'Takes the place of the path',
    dumpTo: 'Dumps are written to',
    'load:': 'Command that reads the dump',
    initSwarm: 'Address of the new swarm',
    pinPorts: 'The same ports are published',
  },
  incremental: true,
  permissions: ['incremental'],
  dataSize: lazy(async () => (await import('./backup/dataSize')).measureData),
  socketDeniedCode: 'docker.denied',
  testHelper: lazy(async () => (await import('./backup/testHelper')).testHelper),
  inside: {
    live: 'live',
    liveScope: liveScopeOf,
    objectsScope: { parts: ['definitions'] },
    restores: () => true,
    covers: coversPath,
  },
  modes: [
    {
      id: 'live',
      title: 'Without a pause (live)',
      description:
        'Containers keep running. Files that are written during the backup may be inconsistent.',
    },
    {
      id: 'consistent',
      title: 'With a short pause (consistent)',
      description:
        'Containers that write to a volume or folder are paused while it is read, for up to 10 seconds. No container is stopped.',
    },
  ],
  parts: DOCKER_PARTS,
  contents: {
    kindTitles: { stack: 'project', compose: 'project definition' },
    ownerOf: (place: string) => place.replace(/^compose\/[^/]+/, 'stack'),
    scopes: ['stack', 'container', 'volume', 'folder', 'network', 'config', 'secret'],
    rollsBack: ['stack'],
    groups: [
      { id: 'stacks', title: 'Projects and Containers' },
      { id: 'volumes', title: 'Volumes' },
    ],
    list: lazy(async () => (await import('./browse/clusterTree')).readClusterTree),
    compare: {
      // A folder has only its files to compare.
      kinds: DEFINITION_KINDS.filter((kind) => kind !== 'folder'),
      liveText: lazy(async () => (await import('./browse/liveText')).readLiveText),
    },
    icons: {
      nodes: 'server',
      node: 'server',
      stacks: 'layers',
      stack: 'layers',
      volumes: 'database',
      volume: 'database',
      folder: 'folder',
      service: 'server-process',
      network: 'type-hierarchy',
      config: 'settings',
      secret: 'key',
    },
  },
  selection: selectionRulesOf,
  folders: {
    survey: lazy(async () => (await import('./backup/surveyFolders')).surveyFolders),
    planCode: 'swarm.undecidedFolders',
    decisions: folderDecisions,
    patternFor,
    edits: folderEdits,
  },
  databases: {
    survey: lazy(async () => (await import('./backup/surveyDatabases')).surveyDatabases),
  },
  backupPlan: {
    modes: ['consistent'],
    plan: lazy(async () => (await import('./backup/planNotices')).planBackupNotices),
  },
} satisfies Capabilities;
