import type { Capabilities } from '../../../core/ports';
import { lazy } from '../../shared/lazy';
import { DEFINITION_KINDS } from '../archive/layout';
import { coversPath, liveScopeOf } from '../coversPath';
import { folderDecisions, folderEdits } from '../data/folders/decisions';
import { patternFor } from '../data/folders/pathRules';

export const swarmCapabilities: Capabilities = {
  answers: {
    'node:': 'Takes the place of node',
    'folder:': 'Takes the place of the path',
    dumpTo: 'Dumps are written to',
    'load:': 'Command that reads the dump',
    initSwarm: 'Address of the new swarm',
    pinPorts: 'The same ports are published',
  },
  incremental: true,
  dataSize: lazy(async () => (await import('../data/incremental/dataSize')).measureData),
  inside: { live: 'live', liveScope: liveScopeOf, restores: () => true, covers: coversPath },
  undo: {
    kinds: ['service', 'config'],
    scope: { parts: ['definitions'] },
    hasOwnTime: true,
    undoer: lazy(async () => (await import('./undo/undoer')).createUndoer),
  },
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
        'Containers that write to a volume or folder are paused while it is read, for up to 10 seconds. No container is stopped.',
    },
  ],
  parts: [
    {
      id: 'definitions',
      title: 'Definitions',
      description:
        'Services, containers, networks, configs, nodes and the swarm’s settings; the swarm’s secrets without their values.',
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
      description: 'Contents of the volumes and mounted folders on every engine that is listed.',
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
    scopes: [
      'stack',
      'service',
      'container',
      'volume',
      'folder',
      'network',
      'config',
      'secret',
      'node',
    ],
    groups: [
      { id: 'nodes', title: 'Nodes' },
      { id: 'stacks', title: 'Stacks and Services' },
      { id: 'volumes', title: 'Volumes' },
    ],
    list: lazy(async () => (await import('../clusterTree')).readClusterTree),
    compare: {
      // A folder has only its files to compare.
      kinds: DEFINITION_KINDS.filter((kind) => kind !== 'folder'),
      liveText: lazy(async () => (await import('../liveText')).readLiveText),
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
  recovery: {
    read: lazy(async () => (await import('./withoutSwarm')).readRecoveryIfSwarm),
    runStep: lazy(async () => (await import('./recovery/recovery')).runRecoveryStep),
  },
  folders: {
    survey: lazy(async () => (await import('../data/folders/survey')).surveyFolders),
    planCode: 'swarm.undecidedFolders',
    decisions: folderDecisions,
    patternFor,
    edits: folderEdits,
  },
  backupPlan: {
    modes: ['consistent'],
    plan: lazy(async () => (await import('../backup/planNotices')).planBackupNotices),
  },
};
