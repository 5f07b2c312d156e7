import { errorTable } from '../core/errors';

/** Errors that only the editor raises. */
export const editorErrors = errorTable('editor', {
  /** The workspace is not trusted. */
  untrusted: {
    category: 'refused',
    fix: 'trustWorkspace',
    next: 'Trust the workspace first (command "Workspaces: Manage Workspace Trust").',
  },
  /**
   * The configuration requests secrets or commands in containers, and the user has not approved that in this editor.
   */
  notAllowed: {
    category: 'refused',
    fix: 'backUp',
    next: 'Run “Back Up Now” for this cluster once, and choose “Allow”.',
  },
  /** The editor has stored different secrets that an agent would read from the same variable. */
  secretsDiffer: { category: 'usage', next: 'Give each secret its own name in the configuration.' },
  /** The folder of a cluster at a time can't be added to the window or removed from it now. */
  folderNotChanged: { category: 'refused', next: 'Wait a moment, then try again.' },
  /** The editor's assistant called a tool with an input that can't be used. */
  toolInput: { category: 'usage', next: 'Correct the input, and call the tool again.' },
  /** A tab or a button belongs to a server that was removed, or the workspace is not trusted. */
  unknownServer: { category: 'usage', next: 'Add the server again, in a trusted workspace.' },
  /** A server no longer reports a cluster, because its configuration file was lost or is not valid. */
  clusterMissing: {
    category: 'failed',
    next: 'Repair the configuration, or recover the cluster from its copies. If you no longer need the cluster, remove it.',
  },
  /** A backup or a file can be used only with the clusters and backups of its own machine. */
  otherMachine: {
    category: 'usage',
    next: 'Export the backup, or copy the file, so that both are on one machine.',
  },
  /** There is nothing to choose from. */
  noItems: {
    category: 'usage',
    next: 'Choose another cluster, or check this one in the Clusters view.',
  },
  /** The backup's plan has a blocker, which the message names. */
  backupBlocked: {
    category: 'refused',
    next: 'Fix the problem in the message, then back up again.',
  },
  /** A file was dropped on a cluster whose format does not match the file's name. */
  notItsBackup: {
    category: 'usage',
    next: 'Drop it on a cluster of the same type, or click it to open it.',
  },
  /** A backup on the platform can't be downloaded, for example because it is not finished. */
  notFetchable: {
    category: 'refused',
    next: 'Choose a backup that is ready. The Clusters view shows the state of each backup.',
  },
  /** The platform does not allow deleting the backup now. The message says why. */
  deleteBlocked: {
    category: 'refused',
    next: 'Fix the problem in the message, then delete the backup again.',
  },
  /** The cluster has no backup to choose. */
  noBackups: {
    category: 'usage',
    fix: 'backUp',
    next: 'Back up the cluster first, or choose a file.',
  },
});
