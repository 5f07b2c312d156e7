import type { Capabilities } from '../../core/ports';
import { factCount } from '../shared/factCount';
import { lazy } from '../shared/lazy';
import { UNLOADABLE } from './planCodes';

export const consulCapabilities: Capabilities = {
  watchedObjects: {
    keys: {
      count: 'KVS',
      transient: (report) => factCount(report, 'endlessLocks', 'expiringLocks'),
    },
    'config-entries': { count: 'ConfigEntry' },
    policies: { count: 'ACLPolicy' },
  },
  unloadableCause: UNLOADABLE,
  volatileKinds: ['check', 'session'],
  inside: {
    live: 'consistent',
    objectsScope: {},
    restores: (path) => /^(kv|config|intention|acl\/policy)\/|^acl\/(role|token)\/./.test(path),
    restoresOnlyByItself: (path) => /^acl\/(role|token)\//.test(path),
  },
  undo: {
    kinds: ['key', 'config', 'intention'],
    undoer: lazy(async () => (await import('./restore/undoer')).createConsulUndoer),
  },
  recovery: { read: lazy(async () => (await import('./recovery')).readRecovery) },
  modes: [
    {
      id: 'consistent',
      title: 'From the leader (consistent)',
      description: 'Has everything that was written so far. Needs a leader.',
      safetyFallback: 'stale',
    },
    {
      id: 'stale',
      title: 'From any server (stale)',
      description: 'Also works without a leader. May lack the last writes.',
    },
  ],
};
