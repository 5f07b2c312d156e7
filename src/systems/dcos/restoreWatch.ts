import type { HostedRestore } from '../../core/model';
import { restoresOf, stateOf } from './hostedBackup';
import type { WireBackup } from './wire';

/**
 * Tells from a backup's looks what became of a restore: by the newest of its `restores` where a new one comes, else by
 * its own status. The backup itself may stay STATUS_READY all the time.
 */
export class RestoreWatch {
  readonly #before: string;
  /** Where the service gives it one. */
  #id: string | undefined;
  #ownBegun = false;
  #newBegun = false;

  constructor(before: WireBackup) {
    this.#before = JSON.stringify(restoresOf(before)[0]);
  }

  /** Whether anything shows that it was begun. */
  get begun(): boolean {
    return this.#ownBegun || this.#newBegun;
  }

  /** Takes what the service answered: the backup, or the restore itself. */
  answered(answer: WireBackup, backupId: string): void {
    if (answer.id === backupId) {
      this.look(answer);
    } else {
      this.#id = answer.id;
      this.#newBegun = true;
    }
  }

  /** This restore among those of the backup; the newest where the service gives it no id. */
  restoreIn(backup: WireBackup): HostedRestore | undefined {
    const { restores } = backup;
    const own = restores.filter(({ id }) => id !== '' && id === this.#id);
    return restoresOf({ ...backup, restores: own.length > 0 ? own : restores })[0];
  }

  /** What became of it; undefined while that is open. */
  look(backup: WireBackup): 'ready' | 'failed' | undefined {
    const newest = this.restoreIn(backup);
    const own = stateOf(backup.status);
    // It was ready before, so it is this restore that it tells of.
    if (own !== 'ready' && own !== 'unknown') this.#ownBegun = true;
    if (newest !== undefined && JSON.stringify(newest) !== this.#before) this.#newBegun = true;
    if (own === 'failed') return 'failed';
    if (own === 'restoring' || own === 'inProgress') return undefined;
    const state = this.#newBegun ? newest?.state : this.#ownBegun ? own : undefined;
    return state === 'ready' || state === 'failed' ? state : undefined;
  }
}
