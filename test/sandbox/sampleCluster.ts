import type { CommandId } from '../../src/ids';
import type { HistoryTarget } from '../support/history/pastCluster';

/** Something to try. The editor shows it with its button, and the terminal without. */
export interface Hint {
  text: string;
  button?: { title: string; command: CommandId; argument?: { path: string } };
}

/** A running cluster of the sandbox. */
export interface SampleCluster {
  /** The name in the tree. The name of a mock ends with `-mock`. */
  name: string;
  /** Its entry in the configuration. */
  entry: { system: string; address?: string } & Record<string, unknown>;
  /** The address to display. */
  address: string;
  /** The variables that the editor needs for it, so that nothing has to be typed. */
  env: Record<string, string>;
  /** Makes backups with past dates. It ends with a change of the cluster, so that a comparison has something to show. */
  addHistory?: (target: HistoryTarget) => Promise<void>;
  hints?: Hint[];
  /** Says what does not work with it on this machine, and why. */
  limit?: string;
  stop: () => Promise<void>;
}
