import type { Command } from 'commander';
import type { WithCli } from './cli';

interface ListedCommand {
  /** The command's line in the program's help. */
  summary: string;
  /** Returns the function that adds the command, with its arguments, options and action. */
  load: () => Promise<(program: Command, withCli: WithCli) => void>;
}

/** The commands by task and name, in the order of the help. */
export const COMMAND_GROUPS: Readonly<Record<string, Record<string, ListedCommand>>> = {
  'Set up': {
    init: {
      summary: 'find a cluster, test it, and add it to the configuration',
      load: async () => (await import('./commands/setup/init')).initCommand,
    },
    status: {
      summary: 'show whether you could restore, and what is protected',
      load: async () => (await import('./commands/setup/status')).statusCommand,
    },
    clusters: {
      summary: 'list the clusters, their health and their last backup',
      load: async () => (await import('./commands/setup/clusters')).clustersCommand,
    },
    contents: {
      summary: 'list the objects in a cluster',
      load: async () => (await import('./commands/contents/contents')).contentsCommand,
    },
    folders: {
      summary: 'choose the mounted folders that are backed up',
      load: async () => (await import('./commands/setup/folders')).foldersCommand,
    },
    databases: {
      summary: 'list the databases of a cluster, and turn dumps on',
      load: async () => (await import('./commands/setup/databases')).databasesCommand,
    },
    doctor: {
      summary: 'check the whole setup, and suggest fixes',
      load: async () => (await import('./commands/setup/doctor')).doctorCommand,
    },
    notify: {
      summary: 'send a test notification, and those that are waiting',
      load: async () => (await import('./commands/policy/notify')).notifyCommand,
    },
    completion: {
      summary: 'print a script for completion in a shell',
      load: async () => (await import('./commands/setup/completion')).completionCommand,
    },
  },
  'Back up': {
    create: {
      summary: 'back up a cluster',
      load: async () => (await import('./commands/backup/create')).createCommand,
    },
    agent: {
      summary: 'make, prune and verify backups according to the policies',
      load: async () => (await import('./commands/policy/agent')).agentCommand,
    },
    copy: {
      summary: 'copy backups to other locations',
      load: async () => (await import('./commands/backup/copy')).copyCommand,
    },
    verify: {
      summary: 'verify that a backup is intact',
      load: async () => (await import('./commands/backup/verify')).verifyCommand,
    },
    activities: {
      summary: 'list current and past activities',
      load: async () => (await import('./commands/setup/activities')).activitiesCommand,
    },
  },
  'Browse backups': {
    list: {
      summary: 'list the backups, newest first',
      load: async () => (await import('./commands/backup/list')).listCommand,
    },
    show: {
      summary: 'show the details of a backup',
      load: async () => (await import('./commands/backup/show')).showCommand,
    },
    inspect: {
      summary: 'summarize the contents of a backup',
      load: async () => (await import('./commands/contents/inspect')).inspectCommand,
    },
    ls: {
      summary: 'list the contents of a backup, folder by folder',
      load: async () => (await import('./commands/contents/ls')).lsCommand,
    },
    cat: {
      summary: 'print one object of a backup',
      load: async () => (await import('./commands/contents/cat')).catCommand,
    },
    'open-database': {
      summary: 'query a database of a backup with its own client',
      load: async () => (await import('./commands/contents/openDatabase')).openDatabaseCommand,
    },
    find: {
      summary: 'search backups for text',
      load: async () => (await import('./commands/contents/find')).findCommand,
    },
    diff: {
      summary: 'compare two backups, or a backup and the cluster',
      load: async () => (await import('./commands/contents/diff')).diffCommand,
    },
    compare: {
      summary: 'compare one object of a backup with the cluster',
      load: async () => (await import('./commands/contents/compare')).compareCommand,
    },
    history: {
      summary: 'show when an object was added, changed or deleted',
      load: async () => (await import('./commands/contents/history')).historyCommand,
    },
  },
  Restore: {
    restore: {
      summary: 'restore a backup, completely or in part',
      load: async () => (await import('./commands/restore/restore')).restoreCommand,
    },
    undo: {
      summary: 'revert what changed between two backups, or since one',
      load: async () => (await import('./commands/restore/undo')).undoCommand,
    },
    rehearse: {
      summary: 'test a restore in a temporary system',
      load: async () => (await import('./commands/restore/rehearse')).rehearseCommand,
    },
    resume: {
      summary: 'complete an interrupted run',
      load: async () => (await import('./commands/restore/resume')).resumeCommand,
    },
    recover: {
      summary: 'recover a cluster that has lost its quorum',
      load: async () => (await import('./commands/restore/recover')).recoverCommand,
    },
    refill: {
      summary: 'fill an empty backup folder from its copies',
      load: async () => (await import('./commands/restore/refill')).refillCommand,
    },
    sheet: {
      summary: 'print how to restore without this program',
      load: async () => (await import('./commands/restore/sheet')).sheetCommand,
    },
  },
  'Manage backups': {
    prune: {
      summary: 'delete the backups that the policy no longer keeps',
      load: async () => (await import('./commands/policy/prune')).pruneCommand,
    },
    delete: {
      summary: 'permanently delete a backup',
      load: async () => (await import('./commands/backup/delete')).deleteCommand,
    },
    acknowledge: {
      summary: 'accept that backups or data are gone',
      load: async () => (await import('./commands/backup/acknowledge')).acknowledgeCommand,
    },
    pin: {
      summary: 'pin backups, so that no policy deletes them',
      load: async () => (await import('./commands/policy/pin')).pinCommand,
    },
    unpin: {
      summary: 'unpin backups, so that the policy can delete them',
      load: async () => (await import('./commands/policy/pin')).unpinCommand,
    },
    label: {
      summary: 'change the label of a backup',
      load: async () => (await import('./commands/backup/label')).labelCommand,
    },
    export: {
      summary: 'export a backup file, or part of its contents',
      load: async () => (await import('./commands/backup/export')).exportCommand,
    },
    passphrase: {
      summary: 'turn encryption on, test passphrases, or re-encrypt',
      load: async () => (await import('./commands/backup/passphrase')).passphraseCommand,
    },
  },
  'Backups on a platform': {
    hosted: {
      summary: 'list, restore, delete and download them',
      load: async () => (await import('./commands/backup/hosted')).hostedCommand,
    },
    retention: {
      summary: 'show, preview or change how long the platform keeps them',
      load: async () => (await import('./commands/policy/retention')).retentionCommand,
    },
  },
};
