import { defined } from '../../../core/util/defined';
import type { PlanLine, ListedQuestion } from '../../../core/model/plan';
import { blocker, applicableLines, info } from '../../../core/model/planLines';
import { describeEnvironment, isActive } from '../environments/environments';
import type { Environment, UpsunBackup } from '../api/apiSchemas';

/** The length with which git shows a commit. */
const SHORT_COMMIT = 7;

/** The answer for a new environment. No branch name contains a colon. */
export const NEW_ENVIRONMENT = ':new';
const YES_NO = [
  { value: 'yes', label: 'Yes' },
  { value: 'no', label: 'No' },
];
const RESOURCE_OPTIONS = [
  { value: 'backup', label: 'As in the backup' },
  { value: 'parent', label: 'As in the parent environment' },
  { value: 'default', label: "The platform's default" },
  { value: 'minimum', label: 'The minimum' },
  { value: 'no', label: 'Keep the current resources' },
];
/** Matches names that are invalid for a Git branch (git-check-ref-format) or in a path. */
// eslint-disable-next-line no-control-regex
const INVALID_NAME = /[\s~^:?*[\\\u0000-\u001f\u007f]|\.\.|@\{|\/\/|^[-/.]|[/.]$|\.lock$/;

export type Answers = Readonly<Record<string, string>>;

/** The environment that the user chose for the restore. */
export interface RestoreTarget {
  /** Undefined while a new environment has no name. */
  id: string | undefined;
  /** The environment, if it already exists. */
  existing?: Environment;
  /** The parent of a new environment, if one was chosen. */
  branchFrom?: string;
}

/**
 * Reads the answers `target`, `name` and `branchFrom`. By default, a backup is restored to the environment where it was
 * made.
 */
export function resolveRestoreTarget(
  answers: Answers,
  sourceId: string,
  all: readonly Environment[],
): RestoreTarget {
  const chosen = answers['target'];
  const id = chosen === NEW_ENVIRONMENT ? answers['name'] : (chosen ?? sourceId);
  if (id === undefined || id === '') return { id: undefined };
  const existing = all.find((each) => each.id === id);
  if (existing !== undefined) return { id, existing };
  const { branchFrom } = answers;
  return { id, ...(branchFrom !== undefined && branchFrom !== '' && { branchFrom }) };
}

/**
 * Builds the request body. It contains only what the user chose, as with the vendor's command line.
 *
 * @param id of the target
 */
export function restoreBody(
  { id, existing, branchFrom }: RestoreTarget & { id: string },
  { code, resources }: Answers,
): Record<string, unknown> {
  const init = RESOURCE_OPTIONS.map(({ value }) => value).find((value) => value === resources);
  return {
    environment_name: id,
    ...(existing === undefined && branchFrom !== undefined && { branch_from: branchFrom }),
    ...(code === 'no' && { restore_code: false }),
    ...(resources === 'no' && { restore_resources: false }),
    ...(init !== undefined && init !== 'no' && { resources: { init } }),
  };
}

/** Returns the plan lines about the target environment. */
export function targetLines(
  target: RestoreTarget,
  answers: Answers,
  sourceId: string,
  all: readonly Environment[],
): PlanLine[] {
  const { id, existing } = target;
  const options = [
    ...all.map((each) => ({
      value: each.id,
      label: `${each.id} (${describeEnvironment(each)}${each.id === sourceId ? '; where it was made' : ''})`,
    })),
    { value: NEW_ENVIRONMENT, label: 'New environment' },
  ];
  const questions: ListedQuestion[] = [
    {
      answer: 'target',
      title: 'Environment to restore to',
      value: answers['target'] ?? sourceId,
      options,
    },
  ];
  if (answers['target'] === NEW_ENVIRONMENT) {
    const name = answers['name'];
    questions.push({
      answer: 'name',
      title: 'Name of the new environment',
      ...defined({ value: name }),
    });
  }
  if (existing === undefined && (id !== undefined || answers['target'] === NEW_ENVIRONMENT)) {
    const { branchFrom } = answers;
    questions.push({
      answer: 'branchFrom',
      title: 'Parent environment',
      ...defined({ value: branchFrom }),
      options: all.filter(isActive).map((each) => ({ value: each.id, label: each.id })),
    });
  }
  return [
    info('upsun.target', targetTitle(target, sourceId), undefined, { questions }),
    ...nameLines(target, all),
  ];
}

function targetTitle({ id, existing, branchFrom }: RestoreTarget, sourceId: string): string {
  if (id === undefined) return 'Restore to a new environment';
  if (existing === undefined) {
    const from = branchFrom === undefined ? '' : `, branched from ${branchFrom}`;
    return `Restore to the new environment ${id}${from}`;
  }
  return id === sourceId
    ? `Restore to ${id}`
    : `Restore to ${id}, not to ${sourceId}, where the backup was made`;
}

function nameLines(
  { id, existing, branchFrom }: RestoreTarget,
  all: readonly Environment[],
): PlanLine[] {
  if (existing !== undefined) return [];
  if (id === undefined) {
    return [blocker('upsun.needsName', 'The new environment has no name yet', 'Enter a name.')];
  }
  if (INVALID_NAME.test(id)) {
    const detail =
      'An environment has the name of its branch, so the rules for Git branch names apply.';
    return [blocker('upsun.badName', `"${id}" is not a valid name for an environment`, detail)];
  }
  if (branchFrom !== undefined && !all.some((each) => each.id === branchFrom)) {
    const detail = 'Choose an existing environment.';
    return [
      blocker('upsun.noParent', `The parent environment ${branchFrom} does not exist`, detail),
    ];
  }
  return [];
}

/**
 * Returns the plan lines about code and resources.
 *
 * @param hasResources whether the project's resources can be configured
 */
export function codeLines(
  { commit_id: commit }: UpsunBackup,
  { code, resources }: Answers,
  hasResources: boolean,
): PlanLine[] {
  const withCode = code !== 'no';
  const at = commit === undefined ? '' : ` (commit ${commit.slice(0, SHORT_COMMIT)})`;
  return applicableLines(
    info(
      'upsun.code',
      withCode
        ? `The code of the backup${at} is deployed with the data; Git does not change`
        : 'Only the data is restored; the deployed code does not change',
      withCode
        ? 'The next push or redeployment deploys the code in Git again. To keep the restored code, revert it in Git too.'
        : 'Make sure that the current code works with the older data.',
      {
        questions: [
          {
            answer: 'code',
            title: 'Restore the code',
            value: withCode ? 'yes' : 'no',
            options: YES_NO,
          },
        ],
      },
    ),
    hasResources &&
      info('upsun.resources', resourcesTitle(resources), undefined, {
        questions: [
          {
            answer: 'resources',
            title: 'Resources of the services',
            value: resources ?? 'backup',
            options: RESOURCE_OPTIONS,
          },
        ],
      }),
  );
}

function resourcesTitle(resources: string | undefined): string {
  const found = RESOURCE_OPTIONS.find(({ value }) => value === (resources ?? 'backup'));
  if (resources === 'no') return 'The resources of the services do not change';
  return `Resources of the services: ${(found?.label ?? 'As in the backup').replace(/^[A-Z]/, (c) => c.toLowerCase())}`;
}

/** Returns blockers for invalid answers. */
export function invalidAnswerLines({ code = 'yes', resources = 'backup' }: Answers): PlanLine[] {
  const allowed = RESOURCE_OPTIONS.map(({ value }) => value);
  const bad = (title: string) => blocker('upsun.badAnswer', `The choice for ${title}`);
  return applicableLines(
    !['yes', 'no'].includes(code) && bad(`the code must be "yes" or "no", not "${code}"`),
    !allowed.includes(resources) &&
      bad(`resources must be one of ${allowed.join(', ')}, not "${resources}"`),
  );
}
