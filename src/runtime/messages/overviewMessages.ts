import type { Verdict } from '../../core/verdict/verdict';
import type { Tone } from '../../core/model/sheet';
import type { Mark } from './timelineMark';

export interface RowButton {
  title: string;
  /** It solves a problem. */
  isFix?: boolean | undefined;
}

/** A cluster in the overview, without its backups. */
export interface ShownCluster {
  key: string;
  name: string;
  type: { title: string; icon: string };
  state: Verdict['state'] | 'unchecked';
  verdict: { label: string; tone: Tone; icon: string };
  /** The problems in a few words, except the one that the verdict names. */
  problems: string[];
  /** All problems in sentences. */
  explanation: string;
  /** *Back Up*, *Restore…* and *Details*. */
  verbs: RowButton[];
  /** What solves the most important problem. */
  nextStep?: RowButton | undefined;
  facts: { icon: string; text: string }[];
  /** Its backups can be compared with each other, and with those of its type. */
  canCompare: boolean;
  /** Its backups are those that were last seen. */
  isRemembered?: true;
}

export interface OverviewMessage {
  type: 'overview';
  now: number;
  /** Worst first. Absent until the configuration is read. */
  clusters?: ShownCluster[];
  /** By the cluster's key, oldest first. Only for the clusters whose backups may have changed since the last message. */
  marks: Record<string, Mark[]>;
  /** The first mistake in a configuration file. */
  mistake?: string;
  /** The key of a cluster to scroll to. */
  reveal?: string;
}

/** A backup, by its cluster's key. */
export interface BackupKey {
  cluster: string;
  id: string;
}

export type OverviewRequest =
  | { type: 'ready' | 'addCluster' | 'addServer' | 'openConfiguration' }
  /** Runs the command of a button. `id` is its title. */
  | { type: 'run'; cluster: string; id: string }
  | { type: 'open'; backup: BackupKey }
  | { type: 'compare'; backups: [BackupKey, BackupKey] };
