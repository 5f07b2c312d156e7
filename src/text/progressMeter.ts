import { counted } from './figures';

/** The rate is that of the last seconds, because the start of a phase is often slower or faster. */
const WINDOW_MS = 10_000;
const SAMPLE_INTERVAL_MS = 200;
/** A shorter measurement jumps about. */
const MIN_MEASURED_MS = 500;
/** The first moments of a phase say little about its end. */
const MIN_MS_FOR_ESTIMATE = 2000;
/** A phase that takes less in all gets no estimate. */
const LONG_PHASE_MS = 5000;
const MAX_PHASES = 20;

interface Update {
  phase: string;
  done?: number | undefined;
  total?: number | undefined;
  unit?: string | undefined;
}

export interface Pace {
  /** In the update's unit. */
  perSecond?: number;
  secondsLeft?: number;
}

interface Sample {
  at: number;
  done: number;
}

/** Measures how fast each phase advances, and how long it will take. Phases may take turns. */
export class ProgressMeter {
  readonly #phases = new Map<string, { start: number; samples: Sample[] }>();

  /** @param now in milliseconds */
  constructor(private readonly now: () => number = () => performance.now()) {}

  measure({ phase, done, unit, total = unit === 'percent' ? 100 : 0 }: Update): Pace {
    if (done === undefined) return {};
    const at = this.now();
    const { start, samples } = this.#record(phase, { at, done });
    const [first = { at, done }] = samples;
    if (at - first.at < MIN_MEASURED_MS || done === first.done) return {};
    const perMs = (done - first.done) / (at - first.at);
    const msLeft = (total - done) / perMs;
    const isLong = msLeft > 0 && at - start + msLeft > LONG_PHASE_MS;
    const hasEstimate = isLong && at - start >= MIN_MS_FOR_ESTIMATE;
    return { perSecond: perMs * 1000, ...(hasEstimate && { secondsLeft: msLeft / 1000 }) };
  }

  #record(phase: string, sample: Sample) {
    const known = this.#phases.get(phase);
    const last = known?.samples.at(-1);
    if (known === undefined || last === undefined || sample.done < last.done) {
      if (this.#phases.size >= MAX_PHASES) this.#phases.clear();
      const begun = { start: sample.at, samples: [sample] };
      this.#phases.set(phase, begun);
      return begun;
    }
    const { samples } = known;
    if (sample.at - last.at >= SAMPLE_INTERVAL_MS) samples.push(sample);
    while (sample.at - (samples[1]?.at ?? Infinity) > WINDOW_MS) samples.shift();
    return known;
  }
}

/** `15 seconds left`, `3 minutes left`, `2.5 hours left`. It is rounded up, and so changes less often. */
export function timeLeftText(seconds: number): string {
  if (seconds <= 55) return `${counted(Math.ceil(seconds / 5) * 5, 'second')} left`;
  if (seconds <= 90 * 60) return `${counted(Math.ceil(seconds / 60), 'minute')} left`;
  return `${Math.ceil(seconds / 1800) / 2} hours left`;
}
