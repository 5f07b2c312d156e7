import type { Capabilities } from '../../core/ports';
import { factCount } from '../shared/factCount';
import { lazy } from '../shared/lazy';

export const etcdCapabilities: Capabilities = {
  watchedObjects: {
    keys: { count: 'Key', transient: (report) => factCount(report, 'transientKeys') },
  },
  modes: [
    {
      id: 'consistent',
      title: 'Up to date (consistent)',
      description: 'With everything written so far. Needs a leader.',
    },
    {
      id: 'stale',
      title: 'From any member (stale)',
      description: 'Also works without a leader. May lack the last writes.',
    },
  ],
  inside: { live: 'consistent', objectsScope: {}, restores: (path) => path.startsWith('key/') },
  undo: { kinds: ['key'], undoer: lazy(async () => (await import('./keys/undoer')).createUndoer) },
  looseEndings: ['.db', '.zip', '.snapshot', ''],
};
