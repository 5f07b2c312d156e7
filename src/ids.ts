/** All IDs of the extension. A test compares them with package.json. */

export const commands = {
  addCluster: 'clusterBackup.cluster.add',
  recoverFromLocation: 'clusterBackup.cluster.recoverFromLocation',
  addServer: 'clusterBackup.server.add',
  connectServer: 'clusterBackup.server.connect',
  updateServer: 'clusterBackup.server.update',
  recoverServer: 'clusterBackup.server.recover',
  removeServer: 'clusterBackup.server.remove',
  getRestic: 'clusterBackup.restic.get',
  removeCluster: 'clusterBackup.cluster.remove',
  changeConnection: 'clusterBackup.cluster.changeConnection',
  renameCluster: 'clusterBackup.cluster.rename',
  moveBackups: 'clusterBackup.cluster.moveBackups',
  removeLocation: 'clusterBackup.cluster.removeLocation',
  removeRecipient: 'clusterBackup.cluster.removeRecipient',
  openConfig: 'clusterBackup.cluster.openConfig',
  refreshClusters: 'clusterBackup.cluster.refresh',
  enterSecrets: 'clusterBackup.cluster.enterSecrets',
  encryptBackups: 'clusterBackup.cluster.encryptBackups',
  changePassphrase: 'clusterBackup.cluster.changePassphrase',
  recoverCluster: 'clusterBackup.cluster.recover',
  resolveRestore: 'clusterBackup.cluster.resolveRestore',
  pruneCluster: 'clusterBackup.cluster.prune',
  allowRelay: 'clusterBackup.cluster.allowRelay',
  allowIncremental: 'clusterBackup.cluster.allowIncremental',
  allowSecretValues: 'clusterBackup.cluster.allowSecretValues',
  dumpDatabases: 'clusterBackup.cluster.dumpDatabases',
  chooseFolders: 'clusterBackup.cluster.chooseFolders',
  acknowledgeLoss: 'clusterBackup.cluster.acknowledge',
  addRecipient: 'clusterBackup.cluster.addRecipient',
  testNotification: 'clusterBackup.cluster.testNotification',
  showOverview: 'clusterBackup.overview.show',
  showProtection: 'clusterBackup.cluster.showProtection',
  showState: 'clusterBackup.cluster.showState',
  editPolicy: 'clusterBackup.policy.edit',
  setUpSchedules: 'clusterBackup.schedules.setUp',
  createBackup: 'clusterBackup.backup.create',
  backUpWithOptions: 'clusterBackup.backup.createWithOptions',
  restoreItem: 'clusterBackup.item.restore',
  rollBack: 'clusterBackup.item.rollBack',
  backUpItem: 'clusterBackup.item.backUp',
  backUpHere: 'clusterBackup.server.backUp',
  openItem: 'clusterBackup.item.open',
  compareDefinition: 'clusterBackup.definition.compare',
  openBackup: 'clusterBackup.backup.open',
  compareBackup: 'clusterBackup.backup.compare',
  openAtTime: 'clusterBackup.cluster.openAtTime',
  closeAtTime: 'clusterBackup.cluster.closeAtTime',
  searchBackups: 'clusterBackup.search.start',
  openSearchResult: 'clusterBackup.search.open',
  closeSearch: 'clusterBackup.search.close',
  verifyBackup: 'clusterBackup.backup.verify',
  openFile: 'clusterBackup.file.open',
  verifyFile: 'clusterBackup.file.verify',
  restoreBackup: 'clusterBackup.backup.restore',
  planRestore: 'clusterBackup.backup.planRestore',
  showHistory: 'clusterBackup.object.history',
  restoreThis: 'clusterBackup.object.restore',
  undoChanges: 'clusterBackup.changes.undo',
  restoreFile: 'clusterBackup.file.restore',
  importFile: 'clusterBackup.file.take',
  restoreSecret: 'clusterBackup.backup.restoreSecret',
  restoreTable: 'clusterBackup.table.restore',
  saveTable: 'clusterBackup.table.save',
  restoreDatabase: 'clusterBackup.database.restore',
  openDatabase: 'clusterBackup.backup.openDatabase',
  rehearseRestore: 'clusterBackup.backup.rehearse',
  addLocation: 'clusterBackup.cluster.addLocation',
  enterBucketKeys: 'clusterBackup.cluster.enterBucketKeys',
  copyBackups: 'clusterBackup.cluster.copyBackups',
  refillFolder: 'clusterBackup.cluster.refill',
  saveRecoverySheet: 'clusterBackup.sheet.save',
  labelBackup: 'clusterBackup.backup.label',
  pinBackup: 'clusterBackup.backup.pin',
  unpinBackup: 'clusterBackup.backup.unpin',
  deleteBackup: 'clusterBackup.backup.delete',
  revealBackup: 'clusterBackup.backup.reveal',
  copyBackupPath: 'clusterBackup.backup.copyPath',
  exportBackup: 'clusterBackup.backup.export',
  fetchHosted: 'clusterBackup.hosted.fetch',
  copyHostedId: 'clusterBackup.hosted.copyId',
  cancelActivity: 'clusterBackup.activity.cancel',
  showActivityLog: 'clusterBackup.activity.showLog',
  showLog: 'clusterBackup.log.show',
  compareFiles: 'clusterBackup.file.compare',
} as const;

/** The palette searches only titles. These IDs give commands a longer title there, with the words that people type. */
export const paletteAliases = {
  'clusterBackup.palette.backUp': commands.createBackup,
  'clusterBackup.palette.restore': commands.restoreBackup,
  'clusterBackup.palette.rollBack': commands.rollBack,
  'clusterBackup.palette.restoreTable': commands.restoreTable,
  'clusterBackup.palette.saveTable': commands.saveTable,
  'clusterBackup.palette.undo': commands.undoChanges,
  'clusterBackup.palette.manage': commands.showProtection,
  'clusterBackup.open': commands.openFile,
} as const;

export type CommandId = (typeof commands)[keyof typeof commands];

export const views = {
  container: 'clusterBackup',
  clusters: 'clusterBackup.clusters',
  search: 'clusterBackup.search',
  activity: 'clusterBackup.activity',
  /** The view type of its tab. */
  overview: 'clusterBackup.overview',
} as const;

/** The view types of the pages that are no editors. */
export const pageTypes = {
  sheet: 'clusterBackup.sheet',
  cluster: 'clusterBackup.cluster',
  history: 'clusterBackup.history',
  plan: 'clusterBackup.restorePlan',
} as const;

/** The view type that opens a backup of any format. Users' settings name it. */
export const backupEditor = 'clusterBackup.raftState';

/** The read-only tools for the editor's assistant. */
export const tools = {
  verdicts: 'clusterBackup_getVerdicts',
  backups: 'clusterBackup_listBackups',
  search: 'clusterBackup_searchBackups',
  history: 'clusterBackup_getObjectHistory',
  compare: 'clusterBackup_compareBackups',
  restorePlan: 'clusterBackup_planRestore',
} as const;

export type ToolName = (typeof tools)[keyof typeof tools];

export const settings = {
  healthInterval: 'clusterBackup.health.interval',
  safetyBackup: 'clusterBackup.restore.safetyBackup',
  runSchedules: 'clusterBackup.schedules.run',
  encryptionConfig: 'clusterBackup.encryptionConfig',
} as const;

export const contextKeys = {
  /** `loading`, `empty`, `untrusted` or `ready`. */
  state: 'clusterBackup:state',
  /** What the configured clusters support, as returned by `paletteCapabilitiesOf`. */
  can: 'clusterBackup:can',
  /** The active tab shows an object of a backup that can be restored. */
  canRestoreThis: 'clusterBackup:canRestoreThis',
  /** The active tab compares two backups, and their differences can be undone. */
  canUndo: 'clusterBackup:canUndo',
  /** The active tab shows an object of a configured cluster. */
  hasHistory: 'clusterBackup:hasHistory',
  /** There are search results to show. */
  hasSearch: 'clusterBackup:hasSearch',
  /** The step of the walkthrough that was just finished. */
  done: 'clusterBackup:done',
} as const;
