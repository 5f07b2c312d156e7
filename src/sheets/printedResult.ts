// The result of a restore or an undo for a terminal.
import type { ChangeResult } from '../core/model/model';
import type { RestoreResult } from '../core/operations/restore/preparedRestore';
import { hasPath } from '../core/model/changeGuards';
import type { AnyPlan } from '../core/model/plan';
import { applicableEntries, type Notice, type Sheet, type SheetForms } from '../core/model/sheet';
import { counted, truncatedListText } from '../text/figures';
import { databasesSection } from './databaseChanges';
import { replacedFacts, writtenId } from './planAnswer';
import { checksTable, followUpNotices, reportedSection, restoreChecksText } from './restore';
import {
  CHANGE_STATUSES,
  changeReasonText,
  changeStatusOf,
  mergedNotices,
  resultsSection,
  statusCountsText,
  withPlannedActions,
} from './restoreChanges';
import { seenLines, unknownNotices } from './restoreOutcome';

const MAX_MESSAGES = 3;

/** @param verdict absent if an error follows */
export function resultForms(
  plan: AnyPlan,
  result: Partial<RestoreResult>,
  verdict?: Notice,
  titles?: Readonly<Record<string, string>>,
): SheetForms {
  const { changes, checks = [], replaced, reported, databases } = result;
  const paths = new Map(
    plan.changes?.map((change) => [change.id, hasPath(change) ? change.path : writtenId(change)]),
  );
  const results = withPlannedActions(plan, changes ?? []).map((change) => ({
    ...change,
    id: paths.get(change.id) ?? change.id,
  }));
  const facts = reported ?? (replaced && replacedFacts(replaced, String));
  // What the plan has promised about a load is not true if that has failed.
  const hasFailed =
    changes?.some((change) => change.result === 'failed') &&
    !changes.some((change) => change.result === 'done');
  const items = plan.items.filter(({ code }) => !hasFailed || code !== 'database.afterRestore');
  const followUps = followUpNotices({ ...plan, items });
  const complete = (): Partial<Sheet> => ({
    tables: [checksTable(checks, titles)],
    sections: [
      changes && resultsSection(results),
      databasesSection(databases, true),
      reported ? reportedSection(reported) : { id: 'replaced', title: 'What changed', facts },
    ],
    notices: [
      ...seenLines(result).map((title): Notice => ({ tone: 'good', title })),
      ...unknownNotices({ ...result, databases: [] }),
      ...followUps,
    ],
    verdict,
  });
  const short = (): Partial<Sheet> => {
    const isWhole = 'content' in plan && !changes;
    const lines = [
      ...(isWhole ? [restoreChecksText(plan, { checks }, titles)] : doneLines(results)),
      ...seenLines(result),
    ];
    const head: Notice =
      verdict && verdict.tone !== 'bad'
        ? verdict
        : { tone: 'info', title: `Results (${statusCountsText(results)}):` };
    // After a success, a warning names the skipped objects.
    const plain = ['done', 'left', verdict && 'skipped'];
    return {
      notices: [
        { ...head, text: applicableEntries([...lines, head.text]).join('\n'), facts },
        ...followUps,
        ...unknownNotices(result),
        ...attentionNotices(results.filter((change) => !plain.includes(changeStatusOf(change)))),
        // Its text repeats the first of the problems.
        verdict?.tone === 'bad' && { ...verdict, text: undefined },
      ],
    };
  };
  return { complete, short };
}

function doneLines(results: readonly ChangeResult[]): string[] {
  const done = results.filter((change) => changeStatusOf(change) === 'done');
  const messages = new Set(done.map(({ message }) => message));
  if (messages.size > MAX_MESSAGES) return [`${counted(done.length, 'object')} were written.`];
  return [...messages].map((message) => {
    const ids = done.filter((change) => change.message === message).map(({ id }) => id);
    return `${truncatedListText(ids, 3)}: ${message ?? 'Done.'}`;
  });
}

function attentionNotices(results: readonly ChangeResult[]): Notice[] {
  const textOf = (change: ChangeResult) => {
    const { problem = '' } = change;
    const reason = changeReasonText(change) ?? '';
    if (reason.includes(problem)) return reason;
    return problem.includes(reason) ? problem : `${problem} ${reason}`;
  };
  const notices = mergedNotices(
    results,
    // The command can't be repeated to see the other reasons.
    (change) => [changeStatusOf(change), textOf(change)].join(),
    (change) => ({
      ...CHANGE_STATUSES[changeStatusOf(change)],
      title: change.id,
      text: textOf(change),
    }),
  );
  return notices.toSorted((a, b) => Number(a.tone === 'bad') - Number(b.tone === 'bad'));
}
