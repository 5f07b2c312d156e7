import type { ErrorInfo } from './errors';
import type {
  ReadBackup,
  SnapshotChecker,
  SnapshotFormat,
  Summary,
  SummaryFact,
  SummaryReader,
  Verdict,
} from './ports';

/** A fact, where there is something to say. */
export function fact(
  name: string,
  value: string | number | undefined,
  more: Pick<SummaryFact, 'as' | 'second'> = {},
): SummaryFact[] {
  return value === undefined || value === '' ? [] : [{ name, value, ...more }];
}

/** What there is of each kind; kinds without any are left out. */
export function figuresOf(
  all: readonly [count: number | undefined, one: string, many: string][],
): Summary['figures'] {
  return all.flatMap(([count = 0, one, many]): Summary['figures'] =>
    count === 0 ? [] : [[count, count === 1 ? one : many]],
  );
}

/** The verdict on what is not whole. */
export function damaged(
  { message, next }: ErrorInfo,
  readable?: string,
  title = 'Damaged',
): Verdict {
  const much = readable === undefined ? {} : { readable };
  return { tone: 'bad', title, text: message, next, ...much };
}

/** A checker that can say more. */
export function checkerWith<T extends object>(
  checker: SnapshotChecker,
  more: T,
): SnapshotChecker & NoInfer<T> {
  return {
    push: (chunk) => checker.push(chunk),
    finish: () => checker.finish(),
    partial: () => checker.partial(),
    destroy: () => {
      checker.destroy();
    },
    ...more,
  };
}

/** Of a system that has no more to say than what its check counts. */
export function plainSummary(format: SnapshotFormat): SummaryReader {
  const checker = format.checker();
  return checkerWith(checker, {
    async sumUp({ error }: ReadBackup): Promise<Summary> {
      const { counts } = await checker.partial();
      const whole: Verdict = {
        tone: 'good',
        title: 'Verified',
        text: 'All data was read, and the backup is intact.',
      };
      return {
        title: format.title,
        verdict: error === undefined ? whole : damaged(error),
        ...(error !== undefined && { unfit: 'Only an intact backup can be restored.' }),
        opens: format.reader !== undefined,
        notices: [],
        figures: Object.entries(counts).map(([what, count]) => [count, what]),
        facts: [],
        tables: [],
      };
    },
  });
}
