import type { Progress } from '../../core/ports';
import type { SaveTarget } from '../../runtime/calls/saveObjects';

/** The user's machine, for a command that runs on a server. */
export interface Laptop {
  /** The name of this server in the laptop's list. */
  readonly serverName: string;
  /** The results quote backups, or are for use without the laptop, so they stay as they are. */
  readonly printsData: boolean;
  /** The variables that options have named, with the laptop's values. */
  readonly variables: Readonly<Record<string, string>>;
  readonly progress: Progress;
  /** The target of `export`. */
  readonly files: SaveTarget;
  /** Returns undefined if there is no answer. */
  prompt(question: string, hidden: boolean): Promise<string | undefined>;
  /** Hands over a result that the laptop prints. */
  report(value: unknown): void;
}

/** The program's name where a text shows a command: in quotes, after a colon, or set apart by spaces. */
const PROGRAM = /(?<=^|["`]|: | {2})cluster-backup (?=[a-z-])(?!--server )/gm;

/**
 * Makes the commands in a text work on the laptop, which may have a cluster of the same name. This is done as the text is
 * printed, because stored errors and verdicts have commands too.
 */
export function withServerOption(text: string, serverName: string): string {
  return text
    .replace(/(cluster-backup agent setup)(?: --config [^|\n]+)? \| sh/g, '$1')
    .replaceAll(', or keep "cluster-backup agent" running', '')
    .replaceAll('keep "cluster-backup agent" running', 'run "cluster-backup agent setup"')
    .replace(PROGRAM, `$&--server ${serverName} `);
}
