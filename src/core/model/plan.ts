import type { Advice } from '../advice';
import type {
  EngineDumpChange,
  EngineFileChange,
  EngineObjectChange,
  EnginePlaceChange,
  ClaimDataChange,
  ResourceChange,
  LiveLoadChange,
  ObjectChange,
  UndoChange,
  EnvironmentDataChange,
} from './changeTypes';
import type {
  DifferenceCounts,
  BackupFile,
  BackupScope,
  ConflictPolicy,
  Differences,
  HostedBackup,
  Inventory,
  ItemSelector,
  RestoreChoices,
} from './model';
import type { DatabaseChange, TablesByServer, SnapshotReport } from './snapshot';
import type { AnswerName } from './planCodes';

/** A `blocker` stops the restore, a `warning` must be read, and `info` is only shown. */
export type PlanSeverity = 'info' | 'warning' | 'blocker';

/** Something that will happen, or that the user should know beforehand. */
export interface PlanLine {
  severity: PlanSeverity;
  /**
   * Stays the same between releases, for scripts. It is a `PlanCode` or the code of an error. A server of another
   * release may send further codes, so the type is `string`.
   */
  code: string;
  title: string;
  detail?: string;
  /** The parts that `detail` is made of, so that each caller can show the commands in it in its own way. */
  advice?: Advice;
  /** The programs that are stopped for the restore. */
  stops?: string[];
  /**
   * The ID of a program that will run without its data. No check after the restore can notice that, so this line
   * becomes the `problem` of the program's result.
   */
  breaks?: string;
  /** The backup lacks something of what is selected, so the restore can't be complete. */
  isLack?: boolean;
  /** The paths of objects that a whole restore keeps, although the backup lacks them. */
  keeps?: string[];
  /** Shell lines for the user to run. */
  commands?: string[];
  /** Shell lines that check the result, when all `commands` have run and the cluster has started again. */
  checkCommands?: string[];
  /**
   * The user must restore by running the plan's `commands`. The plan is then not `possible`, although it has no
   * blocker.
   */
  manual?: boolean;
  /** Questions that the user may answer, e.g. whether to create a swarm. */
  questions?: PlanQuestion[];
  /**
   * A secret that the restore needs. The caller puts its value into `payloads` under `asks.id`, and plans again. The
   * value is never part of the plan: `given` only says that it was received.
   */
  asks?: { id: string; title: string; given: boolean; optional?: boolean };
  /**
   * The user may accept this line, by adding `code` to `RestoreChoices.accept`. In the next plan, an accepted blocker
   * is a warning, which is still `acceptable`.
   */
  acceptable?: boolean;
  /**
   * An error code. If the cluster refuses the restore with it, the user gets a second plan, in which this line is
   * accepted.
   */
  offeredAfter?: string;
  /** Existing data is deleted. The last confirmation before the restore lists this line. */
  destructive?: boolean;
  /**
   * A step that runs before the backup is sent, such as uninstalling UCP. The button that starts the restore names it.
   */
  step?: { verb: string; subject: string };
  /** This line comes first in the plan, and in the dialog that confirms the restore. */
  prominent?: boolean;
  /**
   * Offers a second restore of the same backup after this one. `only` selects its objects, and `action` is its button's
   * title.
   */
  afterwards?: { action: string; only: ItemSelector[] };
  /**
   * Offers other plans of the same backup in place of this one. Each member of `choices` replaces that member of the
   * user's choices. `action` is the title of the button.
   */
  instead?: { action: string; choices: RestoreChoices }[];
}

/** A line of a restore's plan. */
export type RestorePlanItem = PlanLine;

/** A question that a line of a plan asks. The answer goes to `RestoreChoices.answers`. */
export interface PlanQuestion {
  /** Key in `RestoreChoices.answers`: `initSwarm`, `node:old-name`. */
  answer: string;
  title: string;
  /** A suggestion, which is used only if the user confirms it. */
  value?: string;
  /** In a terminal, Enter confirms `value`. */
  isDefault?: boolean;
  /** The possible answers. Any text is allowed if absent. */
  options?: { value: string; label: string; detail?: string }[];
  /** Before a backup, a user who is present is asked this question. Without an answer, `value` applies. */
  offered?: boolean;
  /**
   * The answer is a new path for the project folder at `path`. A terminal asks for it on a new machine, or if the
   * parent of `path` is missing (`lacksParent`).
   */
  folder?: { path: string; lacksParent: boolean };
  /** Several options may be chosen. The answer joins them with commas. */
  many?: boolean;
  /** The title of the button that submits the answer: "Create a swarm on this engine". */
  action?: string;
}

/** A question whose `answer` is listed in a `planCodes.ts`, so that the compiler rejects a misspelled name. */
export type ListedQuestion = PlanQuestion & { answer: AnswerName };

/** How many objects of one kind the cluster has `now`, and will have `after` the restore. */
export interface RestoreComparison {
  name: string;
  /** From `SystemDefinition.countTitles`. */
  title?: string;
  now: number | undefined;
  after: number;
}

/**
 * The entry of a change's `differences` that says that the files of a volume or folder differ, or the bytes of a file.
 */
export const CONTENT_DIFFERENCE = 'content';

/**
 * The `code` of a volume or folder that is kept, because its database has the same rows and settings as in the backup.
 * The user may still replace it, since its files could be damaged.
 */
export const SAME_DATABASE = 'sameDatabase';

/**
 * What a restore of single objects, or an undo, does with one object. Only the members of `ObjectChange` can be read
 * from every change. For the others, narrow the change with a function of `changeGuards.ts`.
 */
export type PlannedChange =
  | ObjectChange
  | EngineObjectChange
  | EnginePlaceChange
  | EngineFileChange
  | EngineDumpChange
  | ResourceChange
  | ClaimDataChange
  | EnvironmentDataChange
  | LiveLoadChange
  | UndoChange;

/**
 * The results of an adapter's expensive reads, so that a later plan need not repeat them. The adapter chooses the keys.
 * `at` is the time of the read, in milliseconds since 1970. The restore itself gets only the results with `isLasting`,
 * which stay safe to rely on even if a program has written since.
 */
export type CachedReads = Readonly<
  Record<string, { found: string; at: number; isLasting?: boolean }>
>;

/**
 * The files that an adapter has listed in a backup. The adapter chooses the keys and the encoding, and only it reads
 * them.
 */
export type FileListings = Readonly<Record<string, readonly string[]>>;

/** Decrypts one temporary file. */
interface SealKey {
  bytes: number;
  key: string;
  tag: string;
}

export type DifferingPaths = Record<keyof Differences, string[]>;

/** The fields of every restore plan. Plain data: it is sent between processes and printed by `--json`. */
interface PlannedRestore {
  cluster: string;
  system: string;
  /** Name of the backup or the file. */
  source: string;
  items: PlanLine[];
  /** False if a line of `items` is a blocker or is `manual`, or if no chosen change has anything to do. */
  possible: boolean;
  /** Whether a safety backup will be made first. */
  safetyBackup: boolean;
  /** Why no safety backup can be made. */
  noSafetyBackup?: string;
  /** No safety backup is made, because the restore changes nothing that exists. */
  needsNoSafetyBackup?: true;
  /** Identifies the source and the target. The restore is refused if either has changed. */
  fingerprint: string;
  /** Identifies the cluster that responded. The restore is refused if another one responds then. */
  clusterId?: string;
}

/** What a restore would do. Its source is a backup in a backup folder, or a file that the user has chosen. */
export interface RestorePlan extends PlannedRestore {
  /** The backup's ID, or undefined when a file was chosen. */
  backupId?: string;
  /**
   * Set if a copy or another file was read instead of the backup's own file: its path or address. The restore reads the
   * same.
   */
  readFrom?: string;
  /** When the backup's content was read from the cluster. */
  contentTime?: string;
  /** The seconds from `contentTime` until the plan was made. */
  age?: number;
  /** What the verification has found in the backup. */
  content: SnapshotReport;
  /** The cluster's present counts. */
  current: Inventory;
  comparison: RestoreComparison[];
  /**
   * The differences between the cluster and the backup: the restore brings back `added` objects and deletes `removed`
   * ones. Absent if they could not be compared.
   */
  differences?: DifferenceCounts;
  /** The first few paths of the objects that `differences` counts. */
  differingPaths?: DifferingPaths;
  /** Set if `differences` compares with the newest backup instead of the live cluster: the ISO time of that backup. */
  comparedWith?: string;
  /** Set for a restore of single objects. `comparison` is then empty. */
  changes?: PlannedChange[];
  /** How the databases that `changes` write differ: `before` is the cluster, and `after` the backup. */
  databases?: DatabaseChange[];
  /**
   * The counts that `databases` is computed from, which a later plan can reuse. `asked` has the IDs of the database
   * servers, `tables` their answers, and `at` the time in milliseconds since 1970.
   */
  countedRows?: { asked: string[]; tables: TablesByServer; at: number };
  /** The policies that `changes` support, the default first. If absent: all but `add`, and the default is `skip`. */
  conflictPolicies?: ConflictPolicy[];
  /** The user's choices that the plan was made with. */
  choices?: RestoreChoices;
  /**
   * `StoredSource.version` at the time of the verification. If it differs later, that verification no longer counts.
   */
  sourceVersion?: string;
  /** Opens the `cachedReads` and `listings` of a plan that has left its operation. Never shown or stored. */
  caches?: { folder: string; listings?: SealKey; reads?: SealKey | undefined };
  /** Cached reads of the cluster, for later plans and the restore. Callers get `caches` instead. */
  cachedReads?: CachedReads;
  /** With these, later plans and the restore need not list the backup's files again. Callers get `caches` instead. */
  listings?: FileListings;
  /** The scope of the safety backup. Default: everything. */
  safetyScope?: BackupScope;
  /**
   * Set if the restore may invalidate the secret in the configuration's `field`. The check afterwards then needs
   * another secret.
   */
  asksForSecret?: { field: string; reason: string };
}

/** What a restore of a backup on the platform would do. A safety backup is made there, too. */
export interface HostedRestorePlan extends PlannedRestore {
  backup: HostedBackup;
  /** The group that the safety backup is made in. */
  safetyGroup?: string;
  /** The new environment, if this restore is a rehearsal. */
  rehearsedIn?: string;
  /** The answers and accepted codes that the plan was made with. */
  choices: Pick<RestoreChoices, 'accept' | 'answers'>;
  /** A hosted backup is restored as a whole, and needs no other secrets. */
  changes?: undefined;
  conflictPolicies?: undefined;
  asksForSecret?: undefined;
}

/** Each list has paths of the contents tree. A path that ends with `/` includes everything below it. */
export interface UndoChoices extends Pick<RestoreChoices, 'accept' | 'answers' | 'isExact'> {
  /** Default: everything. */
  only?: readonly string[] | undefined;
  /** If both lists match an object, the longer path decides. */
  except?: readonly string[] | undefined;
  /** The conflicts to overwrite. */
  overwrite?: readonly string[] | 'all' | undefined;
  /** Exceptions to `overwrite`. A key can have the path of a folder, and be overwritten without the keys below it. */
  keep?: readonly string[] | undefined;
}

/** One of the two states that an undo compares: a backup, a file, or the live cluster. */
export interface UndoSide {
  name: string;
  /** Absent for a file. */
  backupId?: string;
  /** ISO 8601. */
  time?: string;
  /** This state is the cluster as it is now. Only `UndoPlan.to` can be live. */
  live?: boolean;
}

/** A restore of the objects that differ between a backup and a later base version. It also deletes objects. */
export interface UndoPlan extends PlannedRestore {
  /** The earlier backup, whose values come back. */
  from: UndoSide;
  /** The later state, which is called the base version. An object that has changed again since then is a conflict. */
  to: UndoSide;
  /** Set if the backups were given with the later one first. */
  swapped?: boolean;
  /** The choices as they were given, by path and folder. */
  requested: UndoChoices;
  /** `requested`, translated into choices for each change. */
  choices: RestoreChoices;
  /** In path order, including those that are not chosen. */
  changes: UndoChange[];
  conflictPolicies?: undefined;
  asksForSecret?: undefined;
}

/** The plan for deleting a backup in a backup folder or on the platform. */
export interface RemovePlan<B extends BackupFile | HostedBackup = BackupFile | HostedBackup> {
  backup: B;
  /** The backup's other files in the backup folder. */
  twins?: BackupFile[];
  items: PlanLine[];
}

export type AnyRestorePlan = RestorePlan | HostedRestorePlan;

export type AnyPlan = AnyRestorePlan | UndoPlan;

export function isUndoPlan(plan: AnyPlan): plan is UndoPlan {
  return 'requested' in plan;
}

/** Whether the plan restores a backup on the platform. */
export function isHostedPlan(plan: AnyPlan): plan is HostedRestorePlan {
  return 'backup' in plan;
}
