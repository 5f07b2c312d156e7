import type { Readable } from 'node:stream';
import type * as z from 'zod';
import type { StartedDatabase } from '../model/manifest';
import type { Manifest, RestoreChoices } from '../model/model';
import type { Adapter } from './adapter';
import type { RecordedBackup } from './folderRecords';
import type { Capabilities } from './capabilities';
import type { Contents, EncryptedTempFile } from './contents';
import type { DatabaseSource, TemporaryDatabases } from './databases';
import type { RunContext } from '../model/run';
import type { SnapshotReport, FileKind } from '../model/snapshot';
import type { SnapshotFormat } from './format';
import type { ServiceNeeds } from './serviceNeeds';
import type { PassphraseRule } from './encryption';

/** What needs the formats of all cluster types. A type gets it as an argument, because an import would be a circle. */
export interface AllFormats {
  detectFileKind(head: Uint8Array): FileKind;
  formatById(id: string): Promise<SnapshotFormat>;
}

export type LoadFormats = () => Promise<AllFormats>;

export type Packing = 'gzip' | 'tar' | 'text' | 'binary';

/** What is known about a system's backup files without loading their reader. */
export interface FormatInfo {
  /** The format's name in manifests. */
  id: string;
  /** The file ending, with the dot. */
  ending: string;
  /** The endings that other cluster types give to the same format. A cluster whose type was changed has such files. */
  otherEndings?: readonly string[];
  /** The container format. A `text` is shown directly. */
  packing: Packing;
  /**
   * This format's checker explains what is wrong with files that no format recognizes: those with such a packing, or
   * with `any` all others. Only one format may name each value.
   */
  fallbackFor?: readonly (Packing | 'any')[];
  /** The view types of the editors for such files (`customEditors` in package.json). */
  editors?: readonly string[];
  /**
   * Recognizes such a file by its first bytes.
   *
   * @param name in lower case; used only if the bytes are ambiguous
   */
  identify(head: Buffer, name: string): FileKind | undefined;
  /** Whether bytes that `identify` does not recognize may be such a file, cut off or changed near its start. */
  mayBeDamaged?(head: Buffer): boolean;
  /** Set if other programs' files start with the same bytes: whether a file of this size is ours. */
  hasOwnSize?(bytes: number): boolean;
  /** Set if people keep the output of the vendor's own tool as a backup. Such a file is converted when it is read. */
  vendorFile?: {
    matches(head: Buffer): boolean;
    toBackup(file: VendorFile): Promise<Buffer>;
  };
  load(loadFormats: LoadFormats): Promise<SnapshotFormat>;
}

export interface VendorFile {
  name: string;
  bytes: Buffer;
  modified: Date;
}

/** A flag of `restore` that is short for `--answer`. */
export interface AnswerFlag {
  flag: string;
  argument: string;
  description: string;
  /** `PlanQuestion.answer`. It is the flag in camel case, which is the name that commander gives its value. */
  answer: string;
}

/** A cluster as configured, its secrets resolved. Never logged, never stored. */
export interface ConnectedCluster {
  name: string;
  system: string;
  /** Parsed by the system's own schema; relative paths already resolved. */
  connection: unknown;
  /** Resolved secrets by the field that refers to them, e.g. `token`. */
  secrets: Readonly<Record<string, string>>;
}

/** A question of *Add Cluster* as data. The system defines it, and the caller asks it. */
export type SetupQuestion =
  | {
      kind: 'text';
      field: string;
      title: string;
      prompt: string;
      placeholder?: string;
      value?: string;
      /** An empty answer leaves the field out. */
      optional?: boolean;
      /** Validates the answer while the user types. */
      problem?: (answer: string) => string | undefined;
      /** This answer gives the cluster's address, so the cluster is contacted from here on. */
      reaches?: boolean;
    }
  | { kind: 'file'; field: string; title: string; prompt: string }
  | { kind: 'secret'; field: string; title: string; prompt: string }
  /** The options come from the cluster (`Adapter.setupOptions`), using the answers so far. */
  | {
      kind: 'list';
      field: string;
      title: string;
      prompt: string;
      /** Several may be picked: the answer is a list; none at all leaves the field out. */
      many?: boolean;
      /** The answer only shortens the next list, so it says nothing about what is backed up. */
      isFilter?: boolean;
    }
  | {
      kind: 'choice';
      title: string;
      prompt: string;
      /** As above, once the follow-up questions are answered too. */
      reaches?: boolean;
      /** The question is asked only if this is true for the answers so far. */
      when?: (entry: Readonly<Record<string, unknown>>) => boolean;
      options: readonly {
        label: string;
        detail?: string;
        /** This choice uses no credentials. It is listed last, unless the cluster allows a backup without any. */
        anonymous?: boolean;
        /** Fields this choice sets. */
        set?: Readonly<Record<string, unknown>>;
        /** Questions that follow from this choice. */
        ask?: readonly SetupQuestion[];
      }[];
    };

/** A detected cluster that *Add Cluster* offers, with the first questions already answered. */
export interface FoundCluster {
  label: string;
  /** Where it was detected: "CONSUL_HTTP_ADDR". */
  from: string;
  /** The ID of the type that fits, if several types share the search. */
  system?: string;
  /** A suggested name. */
  name?: string;
  /** Labels of options by the titles of their questions. */
  choices?: Readonly<Record<string, string>>;
  fields: Readonly<Record<string, unknown>>;
  /** If `fields` rely on the environment: fields that reach the same cluster without it. */
  explicitFields?: Readonly<Record<string, unknown>>;
}

/** Shell commands for the user to run. */
export interface ManualStep {
  title: string;
  commands: string;
  /** The programs, secrets and files that the reader must have, for the list at the top of the sheet. */
  needs?: ManualNeed[];
  /** What the commands do not do, or what to do if they fail. */
  note?: string;
}

/** A sentence. It has a subject if only one cluster or location needs it. */
export type ManualNeed = string | { subject: string; text: string };

/** The input for a restore without this program. */
export interface ManualRestore {
  /** Name of the decrypted backup. */
  plain: string;
  /** The cluster's entry, parsed by its schema. */
  connection: unknown;
  env: Readonly<Record<string, string | undefined>>;
  /** The cluster's version when the backup was made. */
  version?: string | undefined;
  /** The backup may be incremental. The shell has `open_repository NAME`, which sets the variables of restic. */
  hasRepositories?: boolean;
  /** What the newest backup contains. A printed sheet is outdated as soon as this changes the steps. */
  backup?: Pick<Manifest, 'counts' | 'folders' | 'gaps' | 'source'> | undefined;
}

/** An empty system to rehearse a restore in. */
export interface RehearsalSystem {
  /** Connects only to this system. */
  connected: ConnectedCluster;
  /** "a Consul of its own on this machine". */
  title: string;
  /** Kinds of objects that the system changes by itself, which are not compared. */
  volatileKinds: readonly string[];
  /** The rounds of the restore, if the system can't contain everything at once. Default: one round with everything. */
  rounds?: readonly RestoreChoices[];
  /** Codes of blockers that are never accepted, because the restore would affect something outside this system. */
  bounds?: readonly string[];
  /**
   * Maps a path in the backup to its path in this system, or to undefined if the object can't be identical there.
   * Default: the same path.
   *
   * @param id of the restored object that is at this path, or contains it
   */
  mapPath?: (path: string, id: string) => string | undefined;
  /** The kind that an object has in the backup, if it is restored as another. */
  kindOf?: (change: { id: string; kind: string }) => string;
  /** Environment variables for the connection. */
  env?: Readonly<Record<string, string | undefined>>;
  /** Removes the system completely. */
  stop(): Promise<void>;
}

export interface RehearsalResult {
  /** The number of objects, by kind. */
  restored: Record<string, number>;
  /** Sentences about what was not proved. */
  notes: string[];
  /** The system accepted the backup, but some or all of its data was not read back. The notes say why. */
  partial?: true;
  /** The codes of the `RestoreNeed`s that were tested. The others are named as not tested. */
  testedNeeds?: string[];
  /** The databases that the system itself has loaded. */
  databases?: StartedDatabase[];
}

/** An empty system that lacks parts of a real one, so that only its cluster type can judge a restore into it. */
export interface SelfRestoringSystem extends Pick<RehearsalSystem, 'title' | 'stop'> {
  /** @throws `core.checkAfterRestore` if the backup is at fault */
  restoreAndCompare(): Promise<RehearsalResult>;
}

/** The configured host for rehearsals, and the real cluster, which must not be that host. */
export interface RehearsalHost {
  host: string;
  cluster: ConnectedCluster;
}

/** @param options `folder` is empty, and removed afterwards */
export type StartRehearsalSystem<System = RehearsalSystem> = (
  options: {
    folder: string;
    env: Readonly<Record<string, string | undefined>>;
    /** The report of the backup's verification. */
    report: SnapshotReport;
    contents: Contents;
    /** Opens the decrypted backup. */
    open: () => Promise<Readable>;
    openTempFile: () => EncryptedTempFile;
    /** The version of the system that was backed up. */
    version?: string | undefined;
    /** Default: a system is started on this machine. */
    on?: RehearsalHost | undefined;
    /** The real cluster, for a type with a `rehearsalCost`. */
    connected?: ConnectedCluster | undefined;
  },
  context: RunContext,
) => Promise<System>;

/**
 * Restores a backup's places into temporary volumes, where its databases are started, and reads them back.
 *
 * @param whyNoSystem sentences for the notes, if a temporary system would have proved more
 * @throws `core.notRestorable` if the data differs
 */
export type RehearsePlaces = (
  source: DatabaseSource,
  whyNoSystem: string,
  context: RunContext,
) => Promise<RehearsalResult>;

/** The light part of an adapter: loaded at start, imports nothing heavy. */
export interface SystemDefinition {
  id: string;
  title: string;
  /** The ID of the only other cluster type whose code this one may import. */
  buildsOn?: string;
  /** The name of a codicon that no other cluster type uses. */
  icon: string;
  /** Fields of the cluster's entry in cluster-backup.jsonc besides the common ones. */
  schema: z.ZodObject;
  /** Fields of that schema which hold a secret reference. */
  secretFields: readonly string[];
  /** Environment variables with secrets that the system reads by default. */
  secretVariables?: readonly string[];
  /** The other environment variables that the system reads. A service of the agent gets them from the shell. */
  settingVariables?: readonly string[];
  /** Environment variables that decide the address if the entry has none. */
  addressVariables?: readonly string[];
  serviceNeeds?(connection: unknown): ServiceNeeds;
  /**
   * Fields of that schema which hold a path, resolved against the configuration file's folder. `engines[].caFile` is a
   * field of each object in a list.
   */
  pathFields: readonly string[];
  capabilities: Capabilities;
  /**
   * The format that `backup()` returns. Absent if nothing is stored in a backup folder; every mode is then `hosted`.
   */
  format?: FormatInfo;
  /** Titles for the keys of `Inventory.counts` that do not explain themselves. */
  countTitles?: Readonly<Record<string, string>>;
  /** Shown next to the title in the list of cluster types. */
  hint?: string;
  /** What the tree shows instead of "unreachable", by error code. */
  errorLabels?: Readonly<Record<string, string>>;
  /** Codes of errors that other credentials may fix. Those that end in "denied" need not be listed. */
  credentialErrors?: readonly string[];
  /** Codes of errors whose fix, such as joining a group, works only after the user has logged in again. */
  newLoginErrors?: readonly string[];
  /** What *Add Cluster* asks, in order. */
  setup?: readonly SetupQuestion[];
  /** Detects clusters on this machine. Called only when the user adds a cluster. Types may share the function. */
  find?: (env: Readonly<Record<string, string | undefined>>) => Promise<FoundCluster[]>;
  /**
   * The address a stored secret is bound to: a secret entered for one address is never sent to another.
   */
  secretBinding(connection: unknown): string;
  /** Validates a label while the user types, in addition to the rule for all systems. */
  labelProblem?(label: string): string | undefined;
  /** The configured commands that a backup runs in the cluster, so that the user can see them before allowing them. */
  commands?(connection: unknown): string[];
  /** Warnings for the tree that need no contact with the cluster. */
  warnings(connection: unknown): string[];
  /**
   * Suggests another cluster type that backs up what this one does not: *Back up the swarm too*. `fields` are the
   * fields of its entry.
   */
  companion?(connection: unknown): {
    system: string;
    title: string;
    fields: Record<string, unknown>;
  };
  /**
   * Returns the commands that restore a decrypted backup without this program, for the recovery sheet. Absent if the
   * platform stores the backups. Each command names its cluster, because most tools use another one by default.
   */
  manualRestoreSteps?(restore: ManualRestore): ManualStep[];
  /** Loads the function that starts a temporary system for a rehearsal. Absent if none can be started. */
  loadRehearsal?(): Promise<StartRehearsalSystem<RehearsalSystem | SelfRestoringSystem>>;
  /** Takes over if that system can't start, as for a user who is not root. */
  loadPlaceRehearsal?(): Promise<RehearsePlaces>;
  /** Set if the temporary system is created with the cluster's credentials. The user confirms this sentence, so no schedule does it. */
  rehearsalCost?: string;
  /** Absent if the type dumps no databases. It needs no root, and works if `loadRehearsal` can't start its system. */
  loadDatabases?(): Promise<TemporaryDatabases>;
  /** Throws what a rehearsal lacks on this machine, without starting one. */
  checkRehearsal?(env: Readonly<Record<string, string | undefined>>): Promise<void>;
  /** A rehearsal on this machine needs all the rights of root, or a user namespace in which it has them. */
  rehearsalNeedsRoot?: boolean;
  /** A rehearsal also works without root, but only namespaces isolate its server. */
  rehearsalUsesNamespaces?: boolean;
  /** Replace "restored and compared", and the advice to make a new backup after a failed rehearsal. */
  rehearsalTexts?: { done: string; failureAdvice: string };
  /** Advice for the user if the backup folder has backups whose restore can't be rehearsed. */
  noRehearsalAdvice?: string;
  /** Shown and enforced when a new passphrase is entered. */
  passphraseRule?: PassphraseRule;
  /** The schema of `policy.rehearse.host`, if a rehearsal can run on another machine. */
  rehearsalHostSchema?: z.ZodType<string | undefined>;
  /** Loads the heavy part. */
  load(): Promise<AdapterFactory>;
  /**
   * Compares the `source` of two manifests; undefined if they do not tell. With it, the first manual backup and the first
   * copy to a location are also compared with the copies.
   */
  isSameCluster?: (
    a: Readonly<Record<string, string>>,
    b: Readonly<Record<string, string>>,
  ) => boolean | undefined;
}

/** Where an adapter may store data that must survive a crash. */
export interface AdapterFolders {
  /** The absolute folder for this user's state. It is created on first use. */
  state: string;
  /** Absolute path of the cluster's backup folder. */
  backupFolder?: string;
  /** See `FolderRecords.platformBackups`. It is empty if it can't be read. */
  readPlatformRecord?: () => Promise<RecordedBackup[]>;
  /**
   * Opens a temporary file for plain bytes.
   * @throws `contents.noScratch`
   */
  openTempFile?: () => EncryptedTempFile;
  loadFormats?: LoadFormats;
}

export type AdapterFactory<A extends Adapter = Adapter> = (
  cluster: ConnectedCluster,
  env: Readonly<Record<string, string | undefined>>,
  folders: AdapterFolders,
) => A;
