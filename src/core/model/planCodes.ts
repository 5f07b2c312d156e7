// The codes of plan lines and the names of answers. Scripts use both, so they are stable. The program uses only the
// types of these tables, and `npm run docs` writes the reference from their texts.

export const corePlanCodes = {
  lines: {
    afterRestore: 'A workload and the settings that it reads do not come back together.',
    databaseFiles: 'The selected files are only a part of the data of a database server.',
    emptied: 'This backup was made after data was emptied or unmounted.',
    halfRestoredBackup: 'The backup was made during an unfinished restore.',
    lacking: 'This backup may not bring all data back.',
    noSafetyBackup: "The safety backup can't be made.",
    noSpace: 'There is not enough space for the data.',
    notWorking: 'An object matches the backup, but does not run.',
    otherCluster: 'The backup is from another cluster.',
    otherMachine: 'The backup is from a cluster with the same name on another machine.',
    otherRestore: 'Another restore of this data may still be running.',
    rehearsalFailed: 'The last rehearsal of this backup failed.',
    revertKeeps: 'Reverting keeps objects that the restore created.',
    safetyEncrypted: 'The safety backup is encrypted too.',
    safetyOmits: 'The cluster leaves objects out of its safety backup.',
    safetyUnloadable: 'The cluster would not load its own safety backup.',
    severalFolders: 'Several backup folders may contain the backup that you mean.',
    spaceUnknown: 'The free space was not checked.',
    undoDataBackup: 'The data that is deleted with an object is backed up first.',
    undoNewer: 'Going back discards changes that are newer than the restore.',
    undoNotCompared: 'Some objects, such as files, are not compared with the cluster.',
    undoNotCovered: 'The earlier backup does not cover some objects.',
    undoOrder: 'The later backup was given first.',
    undoOrderUnknown: 'It is not known which backup is the earlier one.',
    undumped: 'A database in this backup may be damaged.',
    unfinishedRestore: 'This restore does not complete an unfinished one.',
    unmounted: 'A disk was not mounted at the last backup.',
  },
};

export const configPlanCodes = {
  lines: {
    otherPassphrase: 'The passphrase does not open the newest encrypted backup.',
  },
};

export const snapshotPlanCodes = {
  lines: {
    licence: 'A restore also needs the Enterprise edition, and its licence.',
    otherProduct: 'The backup is of another cluster type.',
  },
};

export const policyPlanCodes = {
  lines: {
    copiesGo: 'Saving the policy also deletes copies at a location.',
    goes: 'Saving the policy deletes backups.',
    goesLater: 'Backups will be deleted once pruning continues.',
    goesUnknown: 'It is not known which backups will be deleted.',
    maxBackups: 'The schedules would keep more backups than the maximum allows.',
    noSchedule: 'Backups are not made automatically.',
  },
};

export const backupFolderPlanCodes = {
  lines: {
    copiesKept: 'The copies of the backup are kept.',
    lastOfPlace:
      'This is the last backup with the contents of a volume, folder, claim or database.',
    lastRestored: 'This is the backup from which the cluster was last restored.',
    lastWhole: 'This is the last backup in the backup folder that can be restored.',
    neededByRestore: 'An unfinished restore needs this backup.',
    noneLeft: 'This is the last backup of the cluster in the backup folder.',
    otherFiles: 'The other files of the backup are deleted too.',
    pinned: 'The backup is pinned.',
    sharedData: 'Data that no other backup needs is deleted too.',
  },
};

/** By the first part of their codes. The core imports no cluster type, so each adds its table with `declare module`. */
export interface PlanTables {
  core: typeof corePlanCodes;
  config: typeof configPlanCodes;
  snapshot: typeof snapshotPlanCodes;
  policy: typeof policyPlanCodes;
  vault: typeof backupFolderPlanCodes;
}

export type PlanCode = {
  [Area in keyof PlanTables]: `${Area}.${keyof PlanTables[Area]['lines'] & string}`;
}[keyof PlanTables];

type AnswerKeys<Table> = Table extends { answers: infer Texts } ? keyof Texts : never;
type AnswerKey = AnswerKeys<PlanTables[keyof PlanTables]>;
type WithSubject<Key> = Key extends `${string}:` ? `${Key}${string}` : Key;

/** A key that ends with a colon is followed by what the answer is about: `node:old-name`. */
export type AnswerName = WithSubject<AnswerKey>;
