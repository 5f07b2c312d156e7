import { messageOf, throwIfCancelled } from '../../../../core/errors';
import type { HelperShell, RunContext, SaveStop } from '../../../../core/ports';
import { runCommand } from '../../../../databases/scripts';
import { FILER_FOLDER, FILER_PATTERN } from '../../archive/leftOut';
import { leftOutTest } from '../../../shared/excludedPaths';
import { type StoredVolume, volumeId } from '../../archive/storedData';
import { MOUNT } from '../../data/helper/helperPod';
import type { Pause } from './pause';

const MAX_LISTED = 1000;
/** A locked server still writes what it has in memory. It gets about this many seconds for that. */
const SETTLE_ROUNDS = 10;
/** InnoDB can write its statistics ten seconds after the last change. A further pass reads only those files. */
const LOCKED_PASSES = 3;
/**
 * A locked server may write these. It starts without its diagnostics, and while no data file changes, any beginning of
 * InnoDB's log fits.
 */
const HARMLESS = /\/diagnostic\.data(\/|$)|\.err$|-slow\.log$|\/(ib_logfile|#ib_redo)\d+$/;
/** BusyBox compares whole seconds. */
const MARK = 'touch /tmp/paused && sleep 1';
/** A failure counts as a change of the top folder. */
const LIST_CHANGED = `cd ${MOUNT} && { find . -path "$0" -prune -o -newer /tmp/paused -print || echo .; } | head -n ${MAX_LISTED}`;

/**
 * Reads some claims in one pause, which ends as soon as all are read. If the pause fails, they are read anyway, because
 * files that may not match are better than none.
 */
export class PausedReading {
  readonly problems: unknown[] = [];
  readonly #unread: Set<string>;
  readonly #unchanged = new Set<string>();
  #ending: Promise<void> | undefined;

  constructor(
    readonly pause: Pause,
    ids: readonly string[],
    private readonly context: RunContext,
  ) {
    this.#unread = new Set(ids);
  }

  async begin(): Promise<void> {
    await this.pause.begin().catch(async (error: unknown) => {
      throwIfCancelled(this.context.signal);
      this.#fail(error);
      await this.end();
    });
  }

  /** Call it in any case. */
  end(): Promise<void> {
    return (this.#ending ??= this.pause.end().catch((error: unknown) => this.#fail(error)));
  }

  /** Whether nothing wrote to a claim while it was read. Ask after `end`. */
  wasStill(id: string): boolean {
    return this.problems.length === 0 && this.#unchanged.has(id);
  }

  /** Whether the pause goes on for another pass over a claim that was just read. */
  awaits(id: string): boolean {
    return this.#ending === undefined && this.#unread.has(id);
  }

  /** Adds to the stop of one claim. Commands need not stop all writes, so the times of the files must show that. */
  watch(stop: SaveStop, volume: Omit<StoredVolume, 'wasInUse'>, shell: HelperShell): SaveStop {
    const { signal } = this.context;
    const isLocked = this.pause.by === 'lock';
    let passes = 0;
    const needsProof = () => this.pause.by !== 'stop' && this.#ending === undefined;
    const isUnchanged = async () => {
      const skipped = volume.excluded?.includes(FILER_PATTERN) ? `./${FILER_FOLDER}` : '';
      const { code, output } = await runCommand(shell, ['sh', '-c', LIST_CHANGED, skipped], signal);
      const names = output.split('\n').slice(0, -1);
      const isLeftOut = leftOutTest(volume.excluded);
      return (
        code === 0 &&
        names.length < MAX_LISTED &&
        names.every(
          (name) =>
            (isLocked && HARMLESS.test(name)) ||
            isLeftOut(name.slice(2), false) ||
            isLeftOut(name.slice(2), true),
        )
      );
    };
    return {
      readsAhead: stop.readsAhead,
      begin: async () => {
        // A second attempt may come after the pause.
        this.#unchanged.delete(volumeId(volume));
        await stop.begin();
        for (let round = 0; needsProof() && round < SETTLE_ROUNDS; round++) {
          await runCommand(shell, ['sh', '-c', MARK], signal);
          if (!isLocked || (await isUnchanged())) break;
        }
      },
      end: async () => {
        const id = volumeId(volume);
        try {
          const isCovered = this.#ending === undefined && (await this.pause.covers(volume));
          if (isCovered && (!needsProof() || (await isUnchanged())) && this.#ending === undefined)
            this.#unchanged.add(id);
        } catch (error) {
          throwIfCancelled(signal);
          this.#fail(error);
        }
        const isChanged = needsProof() && !this.#unchanged.has(id);
        if (isLocked && isChanged && ++passes < LOCKED_PASSES) return;
        this.#unread.delete(id);
        if (this.#unread.size === 0) await this.end();
      },
    };
  }

  #fail(error: unknown): void {
    // After a cancel, no backup reports it.
    this.context.log.warn(messageOf(error));
    this.problems.push(error);
  }
}
