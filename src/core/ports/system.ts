import type * as z from 'zod';
import type { RestoreChoices } from '../model';
import type { Adapter } from './adapter';
import type { Contents, Scratch } from './contents';
import type { RunContext } from './run';
import type { SnapshotReport, FileKind } from './snapshot';
import type { SnapshotFormat } from './format';

/** A way in which a system can be backed up. */
export interface BackupModeInfo {
  id: string;
  title: string;
  description: string;
  /** The platform keeps it itself: it is made by `HostedBackups.create`, not by `backup`. */
  hosted?: boolean;
  /** The platform keeps no label with it, so none is asked for. */
  unlabelled?: boolean;
}

/** A part of a backup that can be left out. */
export interface BackupPartInfo {
  id: string;
  title: string;
  description: string;
  /** Whether it is taken when nothing is said. */
  byDefault: boolean;
  /** It is only backed up if the backup is encrypted. */
  encrypted?: boolean;
}

export interface Capabilities {
  /** `vault`: we hold the bytes. `hosted`: the platform keeps the backup. */
  storage: 'vault' | 'hosted';
  /** First one is the default. */
  modes: readonly BackupModeInfo[];
  /** What lies in the vault is called so where it is no backup that could be restored: "Export". */
  exports?: { title: string; plural: string };
  /** What a backup is made of, where that can be chosen. */
  parts?: readonly BackupPartInfo[];
  /**
   * Set where the cluster's objects can be listed (`Adapter.contents`) and compared with a backup; they stand in the
   * tree. Objects of the kinds in `scopes` can be backed up by themselves. `groups` are those that `contents` gives,
   * in their order: they are shown before anything is asked. Kinds in `compares` can be compared with a backup.
   */
  contents?: {
    scopes: readonly string[];
    groups: readonly { id: string; title: string }[];
    compares: readonly string[];
    /** Names of codicons, by group and kind, where the usual ones do not fit. */
    icons?: Readonly<Record<string, string>>;
  };
  /**
   * What a backup holds can be looked into thing by thing (`SnapshotFormat.reader`): also what the cluster holds now, by a
   * backup in the mode `live`, which changes nothing. `restores`: single things can be put back.
   */
  inside?: { live?: string; restores?: boolean };
  /**
   * What answers to its plans come to, in words, as a plan does not ask any more what was answered: by
   * `PlanQuestion.answer`, or by its beginning up to a colon.
   */
  answers?: Readonly<Record<string, string>>;
  /** Whether there is a guided walk back from lost quorum (`Adapter.recovery`). */
  recovery?: boolean;
  /** Set where the platform keeps backups of its own (`Adapter.hosted`): what can be done with one. */
  hosted?: {
    /** Heading in the tree: "On the managers". */
    title: string;
    /** It can be copied into the vault (`HostedBackups.fetch`). */
    fetch: boolean;
    /** It can be restored where it is (`planRestore`, `restore`). */
    restore?: boolean;
    /** It can be deleted (`remove`). */
    remove?: boolean;
    /** Its restore can be rehearsed by hand, in a place of its own there (`rehearsal`). */
    rehearse?: boolean;
    /** What `HostedBackup.group` is: "Environment". */
    group?: string;
    /** What a restore of such a backup replaces and what it does not touch, in a sentence, for the tree and the pages. */
    covers?: string;
  };
  /** Settings on the platform's side say how long backups are kept (`Adapter.retention`). */
  retention?: boolean;
  /**
   * Endings under which the product itself leaves backups and which do not tell them, `''` for none at all: such files
   * are adopted when their bytes are of the format, or an OpenPGP message.
   */
  looseEndings?: readonly string[];
  /** What `backup` yields may be an OpenPGP message already (`BackupSource.sealed`). */
  seals?: boolean;
  /**
   * A backup says what it does to the cluster before it starts (`Adapter.planBackup`): in all modes, or in those with
   * these ids. To be asked by `announces` of `backupQuestions.ts`.
   */
  announces?: boolean | readonly string[];
  /** The server that takes the backup can be chosen (`BackupRequest.on`): objects of this kind in `contents`. */
  takenOn?: {
    kind: string;
    title: string;
    /** Ids of modes that can be placed; those that are not `hosted` when left out. */
    modes?: readonly string[];
    /** All hold the same: which one takes it is no choice of what is backed up. */
    equal?: boolean;
  };
}

/** The files that a system's backups are, as far as they are known without their reader. */
export interface FormatInfo {
  /** As manifests name it. */
  id: string;
  /** What their names end with, the dot included. */
  ending: string;
  /** What they are packed in. A `text` is shown as such. */
  packing: 'gzip' | 'tar' | 'text';
  /** Under which names VS Code has its editor for such files (`customEditors` in package.json). The first opens backups. */
  editors?: readonly string[];
  /**
   * Tells such a file by its first bytes, and those of related products, which the reader refuses by name.
   *
   * @param name in lower case: decides only where the bytes are ambiguous
   */
  identify(head: Buffer, name: string): FileKind | undefined;
  load(): Promise<SnapshotFormat>;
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

/** A question of *Add Cluster*, as data: the callers ask, the system knows what to ask. */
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
      /** What is wrong with an answer, said as one types. */
      problem?: (answer: string) => string | undefined;
      /** Says where the cluster is: from here on it can be asked, and is. */
      reaches?: boolean;
    }
  | { kind: 'file'; field: string; title: string; prompt: string }
  | { kind: 'secret'; field: string; title: string; prompt: string }
  /** Picked from what the cluster itself says (`Adapter.setupOptions`), with the answers so far. */
  | {
      kind: 'list';
      field: string;
      title: string;
      prompt: string;
      /** Several may be picked: the answer is a list; none at all leaves the field out. */
      many?: boolean;
    }
  | {
      kind: 'choice';
      title: string;
      prompt: string;
      /** As above, once what follows from the choice is answered too. */
      reaches?: boolean;
      /** Asked only when this holds of the answers so far. */
      when?: (entry: Readonly<Record<string, unknown>>) => boolean;
      options: readonly {
        label: string;
        detail?: string;
        /** Fields this choice sets. */
        set?: Readonly<Record<string, unknown>>;
        /** Questions that follow from this choice. */
        ask?: readonly SetupQuestion[];
      }[];
    };

/** A cluster that *Add Cluster* offers by itself, as if the first questions had been answered so. */
export interface FoundCluster {
  label: string;
  /** What it is known from: "CONSUL_HTTP_ADDR". */
  from: string;
  /** What it could be named. */
  name?: string;
  /** Labels of options by the titles of their questions. */
  choices?: Readonly<Record<string, string>>;
  fields: Readonly<Record<string, unknown>>;
}

/** Commands for a person at a shell. */
export interface HandStep {
  title: string;
  commands: string;
  /** What they do not do, or what to do if they fail. */
  note?: string;
}

/** What a restore without us begins with. */
export interface HandRestore {
  /** Name of the decrypted backup. */
  plain: string;
  /** The cluster's entry, parsed by its schema. */
  connection: unknown;
  env: Readonly<Record<string, string | undefined>>;
  /** Of the cluster, when the backup was made. */
  version?: string | undefined;
}

/** An empty system to rehearse a restore in. */
export interface ScratchSystem {
  /** Leads to it, and nowhere else. */
  connected: ConnectedCluster;
  /** "a Consul of its own on this machine". */
  title: string;
  /** Kinds of things that it changes by itself, and that are not compared. */
  moving: readonly string[];
  /** What is restored one after the other, where it can't hold all at once; all of it when left out. */
  rounds?: readonly RestoreChoices[];
  /** Codes of hindrances that are never accepted in it: a restore would reach beyond it. */
  bounds?: readonly string[];
  /** The path in it of a thing of the backup; undefined where it can't be the same there. Left out: the same path. */
  placeOf?: (path: string) => string | undefined;
  /** Variables that the way to it takes. */
  env?: Readonly<Record<string, string | undefined>>;
  /** Nothing of it is left. */
  stop(): Promise<void>;
}

/** Where the configuration wants rehearsals, and the cluster that this must not be. */
export interface ScratchPlace {
  host: string;
  cluster: ConnectedCluster;
}

/** @param options `folder` is empty, and removed afterwards */
export type StartScratch = (
  options: {
    folder: string;
    env: Readonly<Record<string, string | undefined>>;
    /** What the check of the backup found. */
    report: SnapshotReport;
    /** What the backup holds. */
    contents: Contents;
    /** Of the system that it is of. */
    version?: string | undefined;
    /** Left out: a system is started here. */
    on?: ScratchPlace | undefined;
  },
  context: RunContext,
) => Promise<ScratchSystem>;

/** The light part of an adapter: loaded at start, imports nothing heavy. */
export interface SystemDefinition {
  id: string;
  title: string;
  /** Fields of the cluster's entry in cluster-backup.jsonc besides the common ones. */
  schema: z.ZodObject;
  /** Fields of that schema which hold a secret reference. */
  secretFields: readonly string[];
  /** Environment variables that hold a secret which the system reads without being told to. */
  secretVariables?: readonly string[];
  /**
   * Fields of that schema which hold a path, resolved against the configuration file's folder. `engines[].caFile` is a
   * field of each object in a list.
   */
  pathFields: readonly string[];
  capabilities: Capabilities;
  /** Of what `backup()` yields. Left out where nothing comes into a vault: then every mode is `hosted`. */
  format?: FormatInfo;
  /** What *Add Cluster* asks, in order. */
  setup?: readonly SetupQuestion[];
  /** Clusters that this machine knows of. Called only when a person adds one. */
  find?(env: Readonly<Record<string, string | undefined>>): Promise<FoundCluster[]>;
  /**
   * The address a stored secret is bound to: a secret entered for one address is never sent to another.
   */
  secretBinding(connection: unknown): string;
  /** What is wrong with a backup's label besides the rule of all systems, said as one types. */
  labelProblem?(label: string): string | undefined;
  /** Commands of the configuration that a backup runs in the cluster, for people: who allows them has to see them. */
  commands?(connection: unknown): string[];
  /** Things worth a warning in the tree before anything is asked of the cluster. */
  warnings(connection: unknown): string[];
  /**
   * What of the cluster is not in its backup and another system of ours backs up: *Back up the swarm too*. The fields
   * are those of an entry for it.
   */
  companion?(connection: unknown): {
    system: string;
    title: string;
    fields: Record<string, unknown>;
  };
  /**
   * Restores a decrypted backup without us, for the recovery sheet; left out where the platform keeps them. Each command says
   * which cluster it is for: without an address, most tools take another one.
   */
  byHand?(restore: HandRestore): HandStep[];
  /** What starts an empty system for a moment, to rehearse a restore; left out where none can be started. */
  scratch?(): Promise<StartScratch>;
  /** What a person can do where no restore can be rehearsed, though the vault holds backups. */
  unrehearsed?: string;
  /** What the configuration's `drill.host` may be, where such a system can be had elsewhere than here. */
  scratchHost?: z.ZodType<string | undefined>;
  /** Loads the heavy part. */
  load(): Promise<AdapterFactory>;
}

/** Where an adapter may keep what must outlive a crash. */
export interface AdapterPlaces {
  /** Absolute folder of this user's state; made when first used. */
  state: string;
  /** Absolute folder of the cluster's vault. */
  vault?: string;
  /** Opens a place for plain bytes. @throws `contents.noScratch` */
  scratch?: () => Scratch;
}

export type AdapterFactory<A extends Adapter = Adapter> = (
  cluster: ConnectedCluster,
  env: Readonly<Record<string, string | undefined>>,
  places: AdapterPlaces,
) => A;
