import type { Capabilities } from '../../core/ports';
import { lazy } from '../shared/lazy';
import { dockerCapabilities } from './capabilities';
import { SWARM_PARTS, SWARM_SCOPES } from './config/parts';

const DESCRIPTIONS: Readonly<Record<string, string>> = {
  live: 'Services keep running. Files that are written during the backup may be inconsistent.',
  definitions:
    'Services, containers, networks, configs, nodes and the swarm’s settings; the swarm’s secrets without their values.',
  secrets:
    'Read in running tasks, as no engine reveals them. By default, encrypted backups contain them also without this part.',
  volumes: 'Contents of the volumes and mounted folders on every node that is reached.',
  dumps: 'What the dump commands of services print, e.g. pg_dumpall.',
  images: 'Images of services that are in no registry. They can be large.',
};

function withOwnDescription<T extends { id: string; description: string }>(one: T): T {
  return { ...one, description: DESCRIPTIONS[one.id] ?? one.description };
}

const { answers, modes } = dockerCapabilities;
const { stack: _, ...kindTitles } = dockerCapabilities.contents.kindTitles;
const contents = { ...dockerCapabilities.contents, kindTitles };

export const swarmCapabilities: Capabilities = {
  ...dockerCapabilities,
  answers: { ...answers, 'node:': 'Takes the place of node' },
  permissions: ['relay', 'secretValues', 'incremental'],
  modes: modes.map(withOwnDescription),
  parts: SWARM_PARTS.map(withOwnDescription),
  contents: {
    ...contents,
    scopes: SWARM_SCOPES,
    groups: [
      { id: 'nodes', title: 'Nodes' },
      { id: 'stacks', title: 'Stacks and Services' },
      { id: 'volumes', title: 'Volumes' },
    ],
  },
  undo: {
    kinds: ['service', 'config'],
    scope: { parts: ['definitions'] },
    hasOwnTime: true,
    undoer: lazy(async () => (await import('./restore/undo/undoer')).createUndoer),
  },
  recovery: {
    read: lazy(async () => (await import('./swarm/withoutSwarm')).readRecoveryIfSwarm),
    runStep: lazy(async () => (await import('./swarm/recovery/recovery')).runRecoveryStep),
  },
};
