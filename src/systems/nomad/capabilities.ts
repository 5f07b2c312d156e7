import type { Capabilities } from '../../core/ports';
import { factCount } from '../shared/factCount';
import { lazy } from '../shared/lazy';
import { TREE_GROUPS } from './groups';

export const nomadCapabilities: Capabilities = {
  watchedObjects: {
    // Nomad's garbage collection deletes batch jobs and stopped jobs.
    jobs: {
      count: 'Job',
      transient: (report) =>
        (report.counts['Job'] ?? 0) - factCount(report, 'serviceJobs', 'periodicJobs'),
    },
    variables: { count: 'Variables' },
    policies: { count: 'ACLPolicy' },
  },
  volatileKinds: ['node'],
  inside: {
    live: 'consistent',
    objectsScope: {},
    restores: (path) => /^(job|variable|policy|namespace)\//.test(path),
  },
  contents: {
    groups: Object.values(TREE_GROUPS),
    icons: { jobs: 'server-process', job: 'server-process', variables: 'key', variable: 'key' },
    scopes: [],
    list: lazy(async () => (await import('./clusterTree')).readClusterTree),
  },
  undo: {
    kinds: ['job', 'generated job', 'source', 'variable', 'policy', 'namespace'],
    // An undo never deletes a namespace.
    changeKinds: ['job', 'variable', 'policy'],
    undoer: lazy(async () => (await import('./objects/undoer')).createNomadUndoer),
  },
  modes: [
    {
      id: 'consistent',
      title: 'From the leader (consistent)',
      description: 'Has everything that was written so far.',
      safetyFallback: 'stale',
    },
    {
      id: 'stale',
      title: 'From any server (stale)',
      description: 'Also works without a leader. May lack the last writes.',
    },
  ],
};
