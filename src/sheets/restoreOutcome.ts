// What the editor and the terminal say after a restore, and about reverting it.
import type { ChangeResult, ItemSelector } from '../core/model/model';
import type { RestoreResult, Shortfall } from '../core/operations/restore/preparedRestore';
import { hasPath } from '../core/model/changeGuards';
import { type AnyPlan, isHostedPlan, type PlanLine } from '../core/model/plan';
import { chosenWith, countActions, isActiveChange } from '../core/model/restoreChoices';
import { rowNounOf } from '../core/model/tableNouns';
import type { Notice } from '../core/model/sheet';
import { THIS_MACHINE, withServer } from '../runtime/cluster/clusterEntry';
import { counted, truncatedListText } from '../text/figures';
import { rowCountText, serverNameOf } from './databases';

type Answers = Pick<RestoreResult, 'databases' | 'programs'>;

const programName = ({ id }: { id: string }) => id.slice(id.lastIndexOf('/') + 1);

/** Says which databases and programs were seen to work. Each "no" is among the problems of the changes. */
export function seenLines({ databases = [], programs = [] }: Answers): string[] {
  const lines = databases.flatMap(({ id, answer, found }) => {
    if (answer?.works !== 'yes') return [];
    if (found?.rows && rowNounOf(id) === 'key')
      return `Database ${serverNameOf(id)}: ${answer.text} It has ${rowCountText(found.rows, 'key')}.`;
    const rows = found?.rows ? ` with ${rowCountText(found.rows)}` : '';
    const contents = found ? ` It has ${counted(found.tables, 'table')}${rows}.` : '';
    return `Database ${serverNameOf(id)}: ${answer.text}${contents}`;
  });
  const servers = databases.map(({ id }) => serverNameOf(id));
  const running = programs
    .filter(({ works }) => works === 'yes')
    .map(programName)
    .filter((name) => !servers.includes(name));
  return running.length === 0 ? lines : [...lines, `Running: ${truncatedListText(running, 5)}.`];
}

/** Names the databases and programs of which it is not known whether they work, once for each reason. */
export function unknownNotices({ databases = [], programs = [] }: Answers): Notice[] {
  const unknown = [
    ...databases.map(({ id, answer }) => ({ name: serverNameOf(id), ...answer })),
    ...programs.map((program) => ({ name: programName(program), ...program })),
  ].filter(({ works }) => works === 'unknown');
  return [...new Set(unknown.map(({ text }) => text))].map((text) => {
    const names = unknown.filter((answer) => answer.text === text).map(({ name }) => name);
    const title = `It is not known whether ${truncatedListText(names, 5)} ${names.length === 1 ? 'works' : 'work'}`;
    return { tone: 'warning', badge: 'Warning', title, text };
  });
}

/** `, but 2 objects need attention`, or nothing if the check afterwards found no problem. */
export function attentionText(results: readonly ChangeResult[] = []): string {
  const { length } = results.filter(({ warning }) => warning !== undefined);
  return length === 0 ? '' : `, but ${counted(length, 'object needs', 'objects need')} attention`;
}

/** `, except for secret/db_password`, or nothing if no chosen object was skipped. */
export function exceptionText(plan: AnyPlan, maxLength = Infinity): string {
  const ids = chosenWith(plan, 'conflict', 'cannot').map(({ id }) => id);
  if (ids.length === 0) return '';
  const names = truncatedListText(ids, 2);
  return `, except for ${names.length > maxLength ? counted(ids.length, 'object') : names}`;
}

/** Returns the environment that a restore writes to, if the cluster has environments. */
export function targetEnvironmentOf(plan: AnyPlan): string | undefined {
  if (isHostedPlan(plan)) return plan.safetyGroup;
  const questions = plan.items.flatMap((line) => line.questions ?? []);
  return questions.find(({ answer }) => answer === 'target')?.value;
}

/** `nightly into the environment staging`. */
export function sourceAndTargetText(plan: AnyPlan, source: string): string {
  const environment = targetEnvironmentOf(plan);
  return environment === undefined ? source : `${source} into the environment ${environment}`;
}

/** `"prod" was not restored completely`. It is followed by the source. */
export function shortfallTitle(cluster: string, shortfalls: readonly Shortfall[]): string {
  return shortfalls.every(({ cause }) => cause === 'notCompared')
    ? `Without a complete check, ${cluster} was restored`
    : `${cluster} was not restored completely`;
}

/** Returns the shortfalls that `exceptionText` does not name. The others were in the plan that the user has confirmed. */
export function unplannedShortfalls(shortfalls: readonly Shortfall[] = []): Shortfall[] {
  return shortfalls.filter(({ cause }) => cause !== 'conflict' && cause !== 'blocked');
}

/** A notification has room for one short sentence. */
const MAX_NOTIFIED_CHARACTERS = 40;
const MAX_NAMED_PROBLEMS = 3;

/**
 * Returns the verdict on a restore after which something does not run, or lacks its data.
 *
 * @param pathText escapes text from the cluster for its target
 */
export function problemNotice(
  { cluster, changes }: AnyPlan,
  results: readonly ChangeResult[] = [],
  pathText: (text: string) => string = String,
) {
  const paths = new Map(
    changes?.map((change) => [change.id, hasPath(change) ? change.path : change.id]),
  );
  const lines = results.flatMap(({ id, problem }) =>
    problem === undefined ? [] : pathText(`${paths.get(id) ?? id}: ${problem}`),
  );
  if (lines.length === 0) return undefined;
  const title = `${counted(lines.length, 'object is', 'objects are')} not working after the restore of "${cluster}"`;
  const more = lines.splice(MAX_NAMED_PROBLEMS).length;
  const text = [...lines, ...(more > 0 ? [`The results list ${more} more.`] : [])].join('\n');
  return { tone: 'bad', title, text } as const;
}

/** Returns the one sentence about a finished restore. `isPartial`: chosen objects were left out, or need attention. */
export function restoredMessage(
  plan: AnyPlan,
  backup: string,
  canRevert: boolean,
  { changes: results, shortfalls }: Pick<RestoreResult, 'changes' | 'shortfalls'> = {},
  only: readonly ItemSelector[] = [],
  on = THIS_MACHINE,
) {
  const problem = problemNotice(plan, results);
  if (problem) return { text: `${problem.title}.`, isPartial: true };
  const cluster = withServer(`"${plan.cluster}"`, on);
  const source = sourceAndTargetText(plan, backup);
  if (shortfalls !== undefined && unplannedShortfalls(shortfalls).length > 0)
    return { text: `${shortfallTitle(cluster, shortfalls)} from ${source}.`, isPartial: true };
  const { create, update, delete: deleted, conflict, cannot } = countActions(plan.changes ?? []);
  const isSelection = only.length > 0 || plan.changes?.some(({ chosen }) => !chosen) === true;
  const part =
    isSelection && create + update > 0
      ? `${counted(create + update + conflict + cannot, 'object')} in `
      : '';
  const rest = exceptionText(plan, MAX_NOTIFIED_CHARACTERS) || attentionText(results);
  const deletions = deleted > 0 ? `, and deleted ${counted(deleted, 'object')}` : '';
  const hasOnlyCreated = plan.changes
    ?.filter(isActiveChange)
    .every(({ action, destructive }) => action === 'create' && !destructive);
  const final = canRevert || hasOnlyCreated ? '' : "; this can't be reverted";
  return {
    text: `Restored ${part}${cluster} from ${source}${rest || deletions}${final}.`,
    isPartial: rest !== '',
  };
}

/** Names the objects that a restore created, in the plan that reverts it. */
export function staysLine(paths: readonly string[]): PlanLine | undefined {
  if (paths.length === 0) return undefined;
  return {
    severity: 'warning',
    code: 'core.revertKeeps',
    title: `${counted(paths.length, 'object')} that the restore created ${paths.length === 1 ? 'stays' : 'stay'}`,
    detail: `To remove ${truncatedListText(paths, 20)}, use the cluster's own tools.`,
  };
}
