import type { Capabilities } from '../../core/ports';
import { lazy } from '../shared/lazy';
import { SHOWN_FACTS } from './hosted/shownFacts';

export const dcosCapabilities: Capabilities = {
  inside: { live: 'export' },
  modes: [
    {
      id: 'service',
      title: 'Backup by the DC/OS backup service',
      description:
        'Marathon’s state, stored on the disk of a master. Marathon restarts; running tasks continue.',
      hosted: true,
    },
    {
      id: 'export',
      title: 'Marathon export to the backup folder',
      description:
        'Groups, apps and pods as Marathon reports them, to view and compare. It is not a backup. Nothing restarts.',
    },
  ],
  exports: { title: 'Export', plural: 'Exports' },
  contents: {
    scopes: [],
    groups: [{ id: 'marathon', title: 'Marathon' }],
    list: lazy(async () => (await import('./marathon/exportGroups')).readMarathonContents),
    compare: {
      kinds: ['marathonGroup', 'marathonApp', 'marathonPod'],
      liveText: lazy(async () => (await import('./marathon/exportGroups')).readLiveObjectText),
    },
    icons: {
      marathon: 'server-process',
      marathonGroup: 'folder',
      marathonApp: 'server-process',
      marathonPod: 'package',
    },
  },
  hosted: {
    title: 'On the Master',
    shownFacts: Object.values(SHOWN_FACTS),
    covers: 'Only Marathon’s state, which is the settings of its apps, pods and groups.',
    list: lazy(async () => (await import('./hosted/hostedBackups')).listDcosBackups),
    create: lazy(async () => (await import('./hosted/hostedBackups')).createDcosBackup),
    restore: {
      plan: lazy(async () => (await import('./hosted/plans')).planDcosRestore),
      run: lazy(async () => (await import('./hosted/hostedBackups')).restoreDcosBackup),
      list: lazy(async () => (await import('./hosted/hostedBackups')).listDcosRestores),
    },
    remove: {
      plan: lazy(async () => (await import('./hosted/plans')).planDcosDeletion),
      run: lazy(async () => (await import('./hosted/hostedBackups')).deleteDcosBackup),
    },
  },
  backupPlan: { plan: lazy(async () => (await import('./hosted/plans')).planDcosBackup) },
};
