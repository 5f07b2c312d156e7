import type { PolicyBackup } from '../backups/policyBackup';
import type { ErrorInfo } from '../errors';
import { copyProblem } from './copyProblem';
import type { OpenProblems } from './openProblems';

/** The key of the problem. It fails no run of the agent. */
export const MANUAL_BACKUP = 'manual';

/** Tells recipients of a failed manual backup. The next backup solves that, whoever makes it. */
export class ManualBackupNotifier {
  constructor(
    private readonly name: string,
    private readonly problems: OpenProblems,
  ) {}

  failed(error: Pick<ErrorInfo, 'code' | 'message' | 'next'>): void {
    // The recipients know already that backups fail.
    if (this.problems.get('backup') ?? this.problems.get('blocked')) return;
    const text = `A manual backup of "${this.name}" failed: ${error.message}`;
    this.problems.open(MANUAL_BACKUP, { kind: 'failed', text, schedule: 'manual', error });
  }

  succeeded(): void {
    this.problems.solve([MANUAL_BACKUP], `Backups of "${this.name}" work again.`);
  }

  /** @param error not set if the location has the backup */
  copyEnded(to: string, error?: Pick<ErrorInfo, 'code' | 'message' | 'next'>): void {
    const { key, failed, solved } = copyProblem(this.name, to);
    if (error === undefined) this.problems.solve([key], solved);
    else if (this.problems.get(key) === undefined)
      this.problems.open(key, { kind: 'copyFailed', text: `${failed} ${error.message}`, error });
  }

  /** For the agent. A manual backup does not count, because its own process reports it. */
  backupsListed(backups: readonly PolicyBackup[]): void {
    const failedAt = this.problems.get(MANUAL_BACKUP)?.at ?? Infinity;
    if (
      backups.some(({ scheduled, failed, created }) => scheduled && !failed && created > failedAt)
    )
      this.succeeded();
  }
}
