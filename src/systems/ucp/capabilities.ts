import type { Capabilities } from '../../core/ports';
import { lazy } from '../shared/lazy';
import { SHOWN_FACTS } from './hosted/shownFacts';

/** An answer to `uninstall` that applies to any version. */
export const IF_INSTALLED = 'ifInstalled';

export const ucpCapabilities: Capabilities = {
  answers: {
    hostAddress: 'Address of the new swarm',
    uninstall: 'Uninstall first',
    san: 'Additional names in the certificate',
    image: 'Restored with',
    version: 'Made by version',
  },
  usualAnswers: { uninstall: IF_INSTALLED },
  // Each backup has its dumps in a folder that is named after its time.
  inside: { alwaysDiffers: true },
  modes: [
    {
      id: 'container',
      title: 'Backup by the UCP container',
      description: 'The backup runs on a manager and is sent to the backup folder.',
    },
    {
      id: 'api',
      title: 'Backup over the HTTP API (3.2 and later)',
      description: 'UCP writes the backup to a manager’s disk, where it stays.',
      hosted: true,
    },
  ],
  looseEndings: ['.tar', ''],
  contents: {
    scopes: [],
    groups: [{ id: 'managers', title: 'Managers' }],
    icons: { managers: 'server', manager: 'server' },
    list: lazy(async () => (await import('./contents')).readUcpContents),
  },
  recovery: {
    read: lazy(async () => (await import('./recovery')).readUcpRecovery),
    runStep: lazy(async () => (await import('./recovery')).takeUcpRecoveryStep),
  },
  hosted: {
    title: 'On the Managers',
    shownFacts: Object.values(SHOWN_FACTS),
    list: lazy(async () => (await import('./hosted/hostedBackups')).listOnManagers),
    create: lazy(async () => (await import('./hosted/hostedBackups')).createOnManager),
    download: {
      open: lazy(async () => (await import('./hosted/hostedBackups')).downloadFromManager),
    },
  },
  mayEncryptItself: true,
  backupPlan: { plan: lazy(async () => (await import('./planBackup')).planUcpBackup) },
  takenOn: { kind: 'manager', title: 'Manager', equal: true },
};
