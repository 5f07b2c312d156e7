import type { Capabilities } from '../../core/ports';
import { selectorOfId } from '../../core/model/restoreChoices';
import { lazy } from '../shared/lazy';
import { EXPORT_MODE } from './archive/formatInfo';
import { SHOWN_FACTS } from './hosted/shownFacts';

export const upsunCapabilities: Capabilities = {
  modes: [
    {
      id: 'consistent',
      title: 'With a short pause (consistent)',
      description: 'The site is paused for 15 to 30 seconds. Requests wait, and none is lost.',
      hosted: true,
      unlabelled: true,
    },
    {
      id: 'live',
      title: 'Without a pause (live)',
      description: 'The site is not paused. Files written during the backup may be incomplete.',
      hosted: true,
      unlabelled: true,
    },
    {
      id: EXPORT_MODE,
      title: 'Export to the backup folder',
      description:
        'Databases, mounts and variables are read over ssh. It outlives the project. The site is not paused.',
    },
  ],
  inside: {
    live: EXPORT_MODE,
    liveScope: (path) => ({ scope: { only: [selectorOfId(path)] }, isSlow: true }),
    restores: (path) => /^(dump|mount|variable)\//.test(path),
  },
  contents: {
    scopes: [],
    groups: [
      { id: 'environments', title: 'Environments' },
      { id: 'data', title: 'Services and Mounts' },
    ],
    unlisted: 'variables; an export has no code, routes or domains',
    icons: {
      environments: 'layers',
      environment: 'cloud',
      data: 'database',
      service: 'database',
      mount: 'folder',
    },
    list: lazy(async () => (await import('./contents')).readUpsunContents),
  },
  hosted: {
    title: 'On the Platform',
    group: 'Environment',
    shownFacts: Object.values(SHOWN_FACTS),
    covers:
      'A backup has the code and data of one environment, and its CPU, memory and disk sizes. A restore does not change your Git repository.',
    list: lazy(async () => (await import('./hosted/listBackups')).listUpsunBackups),
    create: lazy(async () => (await import('./hosted/createBackup')).createUpsunBackup),
    pin: lazy(async () => (await import('./hosted/backupMarks')).pinUpsunBackup),
    restore: {
      plan: lazy(async () => (await import('./restore/restore')).planUpsunRestore),
      run: lazy(async () => (await import('./restore/restore')).restoreUpsunBackup),
      list: lazy(async () => (await import('./hosted/listBackups')).listUpsunRestores),
    },
    remove: {
      plan: lazy(async () => (await import('./hosted/deleteBackup')).planUpsunRemove),
      run: lazy(async () => (await import('./hosted/deleteBackup')).removeUpsunBackup),
    },
    rehearse: {
      prepare: lazy(async () => (await import('./restore/rehearsal')).prepareUpsunRehearsal),
      risks: lazy(async () => (await import('./restore/rehearsalEffects')).rehearsalJobLines),
      cleanUp: lazy(async () => (await import('./restore/rehearsal')).removeUpsunRehearsal),
    },
  },
  retention: { open: lazy(async () => (await import('./retention/retention')).openUpsunRetention) },
  backupPlan: { plan: lazy(async () => (await import('./planBackup')).planBackupOrExport) },
  takenOn: {
    kind: 'environment',
    title: 'Environment',
    modes: ['consistent', 'live', EXPORT_MODE],
  },
};
