import type { EngineEvents } from './engineEvents';
import type { RunningContainer } from './containers';

/** Detects whether something may have written to volumes of an engine while they were read. */
export class VolumeWatch {
  readonly #names = new Map<string, string>();
  readonly #stop: () => void;
  /** Id of a container, and what happened to it. */
  #disturbance: { container: string; what: string } | undefined;
  #broken: string | undefined;

  /** @param volumes their names */
  constructor(
    events: EngineEvents,
    private readonly volumes: ReadonlySet<string>,
  ) {
    this.#broken = events.endReason;
    this.#stop = events.listen((event) => {
      if (event.kind === 'broken') this.#broken ??= event.reason;
      else if (event.kind === 'mounted') {
        if (volumes.has(event.volume)) this.#note(event.container, 'started');
      } else {
        this.#names.set(event.container, event.name);
        if (event.kind === 'resumed' && this.#pausedIds.has(event.container)) {
          this.#note(event.container, 'was resumed by another program');
        }
      }
    });
  }

  /** The IDs of the paused containers that use the volumes. */
  #pausedIds: ReadonlySet<string> = new Set();

  /** @param before the containers that use the volumes when reading starts; all of them are paused */
  start(before: readonly RunningContainer[]): void {
    this.#pausedIds = new Set(before.map(({ id }) => id));
  }

  /** Checks which containers use the volumes now, and stops listening. */
  finish(after: readonly RunningContainer[]): void {
    this.#stop();
    const writer = volumeWritersOf(after, this.volumes).find(
      ({ id, isRunning }) => isRunning || !this.#pausedIds.has(id),
    );
    if (writer === undefined) return;
    this.#names.set(writer.id, writer.name);
    this.#note(writer.id, 'started');
  }

  /** Stops listening without a final check. */
  stop(): void {
    this.#stop();
  }

  /** What happened during the read, as a sentence, or undefined if nothing did. */
  get problem(): string | undefined {
    if (this.#disturbance !== undefined) {
      const { container, what } = this.#disturbance;
      const name = this.#names.get(container) ?? container.slice(0, 12);
      return `Container ${name} ${what} meanwhile.`;
    }
    if (this.#broken === undefined) return undefined;
    return `The engine’s events were cut off (${this.#broken}), so something may have written to it.`;
  }

  #note(container: string, what: string): void {
    this.#disturbance ??= { container, what };
  }
}

/** Returns the containers that can write to one of the volumes. */
export function volumeWritersOf(
  containers: readonly RunningContainer[],
  volumes: ReadonlySet<string>,
): RunningContainer[] {
  return containers.filter(({ writes }) => [...writes].some((name) => volumes.has(name)));
}
