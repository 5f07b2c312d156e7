import { errorTable, throwIfCancelled } from '../../../../core/errors';
import type { RunContext } from '../../../../core/ports';
import { poll } from '../../../../core/util/poll';
import type { DockerEngine } from '../../engine/engine';
import type { SurveyedEngine, Situation } from './survey';

/** Recovery of a swarm that lost its quorum: docs/swarm-recovery.md. */
export const recoveryErrors = errorTable('recovery', {
  /** The recovery has no step with this ID. */
  unknownStep: { category: 'usage', next: 'List the recovery steps again and use one of them.' },
  /** The step can't run yet: another step has to run first, or the required engine does not respond. */
  notNow: { category: 'refused', next: 'Refresh the recovery steps and run the next one.' },
  /** This step has to be done manually. */
  byHand: { category: 'refused', next: 'Run the commands of the step, then refresh.' },
  /** A question of the step was not answered, or the answer is not one of the step's engines. */
  badAnswer: { category: 'usage', next: 'Answer the step’s questions and try again.' },
  /** A majority of the managers is available, so the swarm was not rebuilt. Nothing was changed. */
  quorumExists: {
    category: 'refused',
    next: 'Nothing has to be rebuilt. Continue with the managers that respond.',
  },
  /** Autolock is on, so `force-new-cluster` would fail and remove the manager from its swarm. Nothing was changed. */
  autolocked: {
    category: 'refused',
    next: 'First run the step "Decrypt the manager’s key". It asks for the unlock key.',
  },
  /**
   * The manager's key file can't be read through the engine, so it is unknown whether autolock is on. Nothing was
   * changed.
   */
  keyNotSeen: {
    category: 'refused',
    next: 'Check by hand whether autolock is on, and run the commands of the step. They are in docs/swarm-recovery.md.',
  },
  /** The unlock key is wrong for this manager. */
  wrongUnlockKey: {
    category: 'refused',
    next: 'Enter the unlock key of this swarm; it begins with SWMKEY-1-.',
  },
  /**
   * The engine has been waiting for a leader since it was started or unlocked, which would block a rebuild. Nothing was
   * changed.
   */
  engineBusy: {
    category: 'refused',
    next: 'Restart that engine (systemctl restart docker; it may take 90 seconds), refresh, and take this step again.',
  },
  /** The manager's key file has an unknown format, or could not be replaced. */
  badKeyFile: {
    category: 'failed',
    next: 'Nothing was changed. Check the file, and restore a backup if it is damaged.',
  },
  /** A step timed out. The message says what the step was waiting for. */
  notInTime: {
    category: 'failed',
    next: 'Refresh and continue with the next step. Completed steps stay completed. The engine’s log may have details.',
  },
});

/** The context of one running step: the situation, the user's answers and the engines. */
export class RecoveryRun {
  constructor(
    readonly situation: Situation,
    private readonly engines: ReadonlyMap<SurveyedEngine, DockerEngine>,
    readonly answers: Readonly<Record<string, string>>,
    readonly context: RunContext,
  ) {}

  get signal(): AbortSignal {
    return this.context.signal;
  }

  /** Returns the connection to a surveyed engine. */
  engine(seen: SurveyedEngine | undefined): DockerEngine {
    const engine = seen && this.engines.get(seen);
    if (engine === undefined) {
      throw recoveryErrors.notNow({ message: 'The required engine does not respond.' });
    }
    return engine;
  }

  /** Returns the engine that the user selected, or the only one. */
  selectedEngine(engines: readonly SurveyedEngine[]): SurveyedEngine {
    const selected = this.answers['engine'];
    const [only] = engines;
    if (selected === undefined && engines.length === 1 && only !== undefined) return only;
    const found = engines.find((e) => e.where === selected || e.name === selected);
    if (found === undefined) {
      throw recoveryErrors.badAnswer({
        message:
          selected === undefined
            ? `Select an engine: ${engines.map((e) => e.name).join(', ')}.`
            : `"${selected}" can't be used for this step.`,
      });
    }
    return found;
  }

  answer(field: string): string {
    const value = this.answers[field]?.trim() ?? '';
    if (value === '') throw recoveryErrors.badAnswer({ message: `"${field}" was not answered.` });
    return value;
  }

  /**
   * Polls until `probe` returns a value.
   *
   * @param condition for the error: "the swarm has a leader"
   * @param seconds the time after which it throws `recovery.notInTime`
   */
  async waitUntil<T>(
    condition: string,
    seconds: number,
    probe: () => Promise<T | undefined>,
    maxPauseMs = 500,
  ): Promise<T> {
    const { signal } = this;
    throwIfCancelled(signal);
    // Engines respond with errors while their state changes.
    const result = await poll(() => probe().catch(() => undefined), {
      seconds,
      signal,
      maxPauseMs,
    });
    if (result !== undefined) return result;
    throw recoveryErrors.notInTime({
      message: `Waited ${seconds} seconds for this: ${condition}. It did not happen.`,
    });
  }
}
