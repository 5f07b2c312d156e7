import type { RunnerKind } from '../../backupFolder/runners';
import type { VerdictReport } from '../../core/verdict/verdictReport';

/** The result of one check of `status --deep`, as in the `--json` output. Fields may be added, never changed. */
export interface Check {
  /** `configuration`, or the name of a cluster or a backup folder. */
  of: string;
  what:
    | 'configuration'
    | 'vault'
    | 'verdict'
    | 'connection'
    | 'encryption'
    | 'incremental'
    | 'backups'
    | 'copies'
    | 'rehearsal'
    | 'sheet'
    | 'restore'
    | 'space'
    | 'schedules'
    | 'leftovers';
  state: 'ok' | 'warning' | 'bad';
  message: string;
  next?: string | undefined;
  /** In the check `verdict`. */
  verdict?: VerdictReport | undefined;
  /** `verdict`: the ID of its backup. `restore`: that ID, if the backup can be opened here. */
  backup?: string | undefined;
  /** When that backup was made, or the last rehearsal ran: ISO 8601. */
  at?: string | undefined;
  /** How long the last rehearsal took. */
  seconds?: number | undefined;
  freeBytes?: number | undefined;
  /** What runs the schedules; left out if that is not known. */
  runner?: RunnerKind | 'none' | undefined;
}

export type CheckFinding = Omit<Check, 'of' | 'what'>;
