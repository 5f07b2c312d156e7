import type { Capabilities } from '../../core/ports';
import { factCount } from '../shared/factCount';
import { lazy } from '../shared/lazy';

export const vaultCapabilities: Capabilities = {
  watchedObjects: {
    secrets: { count: 'EngineEntry', transient: (report) => factCount(report, 'transientEntries') },
    policies: { count: 'Policy' },
  },
  secretByName: {
    kind: 'secret',
    prompt: 'Enter the mount and the path of a KV secret, as for "vault kv get".',
    example: 'kv/shop/db',
  },
  modes: [
    {
      id: 'consistent',
      title: 'From the leader (consistent)',
      description: 'Has everything that was written so far. Needs an unsealed cluster.',
    },
  ],
  // Each login writes these, also our own.
  volatileKinds: ['token', 'lease', 'system entry'],
  changeLines: lazy(async () => (await import('./restore/rotationLines')).rotationLines),
  keyId: lazy(async () => (await import('./liveFacts')).readKeyId),
  recovery: {
    read: lazy(async () => (await import('./unseal/recovery')).readRecovery),
    runStep: lazy(async () => (await import('./unseal/recovery')).runRecoveryStep),
  },
};
