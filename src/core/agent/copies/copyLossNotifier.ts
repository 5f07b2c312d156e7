import { locationText } from '../../copies/copyAddress';
import { defectTexts } from '../../operations/copy/copyText';
import type { CopyDefect, CopyReport } from '../../operations/copy/copyTypes';
import { isGoneForGood } from '../../operations/copy/lostCopies';
import { defined } from '../../util/defined';
import type { ClusterNotice, OpenProblems } from '../openProblems';

const GONE = 'gone';

const keyOf = (to: string) => `copyLost ${to}`;
const itemOf = (defect: CopyDefect) =>
  `${defect.id} ${isGoneForGood(defect) ? GONE : defect.cause}`;

/** Reports each lost or damaged copy of a cluster once. */
export class CopyLossNotifier {
  constructor(
    private readonly name: string,
    private readonly problems: OpenProblems,
  ) {}

  /** Called after a run of the agent. Copies that were not made again stay a problem. */
  compared({ to, defects = [], error }: Pick<CopyReport, 'to' | 'defects' | 'error'>): void {
    const key = keyOf(to);
    const before = this.problems.get(key)?.items ?? [];
    const lasting = defects.filter(({ repaired }) => !repaired);
    if (lasting.length > 0) {
      // A run that has failed may not have seen every copy.
      const items = [...new Set([...(error === undefined ? [] : before), ...lasting.map(itemOf)])];
      const news = this.unreported(to, defects);
      const { text } = this.noticeOf(to, lasting);
      this.problems.open(key, this.noticeOf(to, news), { items, isNews: news.length > 0, text });
      return;
    }
    this.tell(to, defects);
    if (error !== undefined) return;
    const text = `The lost copies of "${this.name}" at ${locationText(to)} were made again, or are no longer kept.`;
    if (before.some((item) => item.endsWith(` ${GONE}`))) this.problems.forget(key);
    else this.problems.solve([key], text);
  }

  /**
   * Reports those defects of a run by hand that no later run can find.
   *
   * @returns whether there are others, which need a run of the agent
   */
  foundByHand({ to, defects = [] }: Pick<CopyReport, 'to' | 'defects'>): boolean {
    const over = defects.filter((defect) => defect.repaired || isGoneForGood(defect));
    this.tell(to, over);
    return over.length < defects.length;
  }

  private tell(to: string, defects: CopyDefect[]): void {
    const news = this.unreported(to, defects);
    if (news.length > 0) this.problems.tell(this.noticeOf(to, news));
  }

  private unreported(to: string, defects: CopyDefect[]): CopyDefect[] {
    const items = new Set(this.problems.unreported(keyOf(to), defects.map(itemOf)));
    return defects.filter((defect) => items.has(itemOf(defect)));
  }

  private noticeOf(to: string, defects: CopyDefect[]): ClusterNotice {
    const text = [`Copies of "${this.name}" were lost.`, ...defectTexts({ to, defects })].join(' ');
    return { kind: 'copyLost', text, ...defined({ backupId: defects[0]?.id }) };
  }
}
