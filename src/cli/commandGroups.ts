import type { Command } from 'commander';
import type { WithCli } from './cli';

/** Returns the function that adds a command to its parent, with its arguments, options and action. */
type LoadCommand = () => Promise<(parent: Command, withCli: WithCli) => void>;

interface ListedCommand {
  /** The command's line in the help of its parent. */
  summary: string;
  load: LoadCommand;
}

/** Commands by task and name, in the order of the help. */
export type CommandGroups = Readonly<Record<string, Record<string, ListedCommand>>>;

export const COMMAND_GROUPS: CommandGroups = {
  'Common commands': {
    backup: {
      summary: 'back up a cluster',
      load: async () => (await import('./commands/backup/backup')).backupCommand,
    },
    status: {
      summary: 'show whether you could restore, and what to do now',
      load: async () => (await import('./commands/status/status')).statusCommand,
    },
    restore: {
      summary: 'restore a backup, completely or in part',
      load: async () => (await import('./commands/restore/restore')).restoreCommand,
    },
    diff: {
      summary: 'compare two backups, or a backup and the cluster',
      load: async () => (await import('./commands/diff/diff')).diffCommand,
    },
    verify: {
      summary: 'verify a backup; with --restore, test a restore',
      load: async () => (await import('./commands/verify/verify')).verifyCommand,
    },
  },
  'Look into backups': {
    list: {
      summary: 'list the backups, newest first',
      load: async () => (await import('./commands/list')).listCommand,
    },
    show: {
      summary: 'show the details of a backup or a file',
      load: async () => (await import('./commands/show/show')).showCommand,
    },
    ls: {
      summary: 'list the contents of a backup, or of a cluster with --live',
      load: async () => (await import('./commands/ls/ls')).lsCommand,
    },
    cat: {
      summary: 'print one object of a backup',
      load: async () => (await import('./commands/cat')).catCommand,
    },
    find: {
      summary: 'search backups for text',
      load: async () => (await import('./commands/find/find')).findCommand,
    },
    history: {
      summary: 'show when an object was added, changed or deleted',
      load: async () => (await import('./commands/history')).historyCommand,
    },
    export: {
      summary: 'export a backup file, or part of its contents',
      load: async () => (await import('./commands/export')).exportCommand,
    },
  },
  'Set up and maintain': {
    init: {
      summary: 'find a cluster, test it, and add it to the configuration',
      load: async () => (await import('./commands/init/init')).initCommand,
    },
    agent: {
      summary: 'make, copy, prune and verify backups on a schedule',
      load: async () => (await import('./commands/agent')).agentCommand,
    },
    prune: {
      summary: 'delete the backups that the policy no longer keeps',
      load: async () => (await import('./commands/prune')).pruneCommand,
    },
    undo: {
      summary: 'revert what changed between two backups, or since one',
      load: async () => (await import('./commands/undo/undo')).undoCommand,
    },
    repair: {
      summary: 'show what is broken or unfinished, and fix it',
      load: async () => (await import('./commands/repair/repair')).repairCommand,
    },
    manage: {
      summary: 'more: pin, label, delete, copy, passphrase, and others',
      load: () => Promise.resolve(manageCommand),
    },
  },
};

/** The subcommands of `manage`. */
export const MANAGE_GROUPS: CommandGroups = {
  Backups: {
    pin: {
      summary: 'pin backups, so that no policy deletes them',
      load: async () => (await import('./commands/manage/pin')).pinCommand,
    },
    unpin: {
      summary: 'unpin backups, so that the policy can delete them',
      load: async () => (await import('./commands/manage/pin')).unpinCommand,
    },
    label: {
      summary: 'change the label of a backup',
      load: async () => (await import('./commands/manage/label')).labelCommand,
    },
    delete: {
      summary: 'permanently delete a backup',
      load: async () => (await import('./commands/manage/delete')).deleteCommand,
    },
    download: {
      summary: 'download a backup from a platform to the backup folder',
      load: async () => (await import('./commands/hosted')).downloadCommand,
    },
    copy: {
      summary: 'copy backups to their other locations',
      load: async () => (await import('./commands/manage/copy')).copyCommand,
    },
    'open-database': {
      summary: 'query a database of a backup with its own client',
      load: async () => (await import('./commands/manage/openDatabase')).openDatabaseCommand,
    },
  },
  Settings: {
    passphrase: {
      summary: 'turn encryption on, test passphrases, or re-encrypt',
      load: async () => (await import('./commands/manage/passphrase')).passphraseCommand,
    },
    folders: {
      summary: 'choose the mounted folders that are backed up',
      load: async () => (await import('./commands/manage/folders')).foldersCommand,
    },
    databases: {
      summary: 'list the databases of a cluster, and protect them',
      load: async () => (await import('./commands/manage/databases')).databasesCommand,
    },
    allow: {
      summary: 'let backups reach all nodes, or read secrets',
      load: async () => (await import('./commands/manage/allow')).allowCommand,
    },
    remove: {
      summary: 'remove a cluster, and keep its backups',
      load: async () => (await import('./commands/manage/removeCluster')).removeCommand,
    },
    servers: {
      summary: 'list your servers, or remove one',
      load: async () => (await import('./commands/manage/servers')).serversCommand,
    },
    retention: {
      summary: 'show or change how long a platform keeps backups',
      load: async () => (await import('./commands/manage/retention')).retentionCommand,
    },
  },
  Tools: {
    sheet: {
      summary: 'print how to restore without this program',
      load: async () => (await import('./commands/manage/sheet')).sheetCommand,
    },
    notify: {
      summary: 'send a test notification, and those that are waiting',
      load: async () => (await import('./commands/manage/notify')).notifyCommand,
    },
    activities: {
      summary: 'list current and past activities',
      load: async () => (await import('./commands/manage/activities')).activitiesCommand,
    },
    'get-restic': {
      summary: 'download restic, which incremental backups need',
      load: async () => (await import('./commands/manage/getRestic')).getResticCommand,
    },
    completion: {
      summary: 'print a script for completion in a shell',
      load: async () => (await import('./commands/manage/completion')).completionCommand,
    },
  },
};

function manageCommand(program: Command): void {
  program.command('manage').description('manage backups and settings');
}
