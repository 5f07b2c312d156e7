import { resolve } from 'node:path';
import { type Command, InvalidArgumentError } from 'commander';
import { defined } from '../../core/util/defined';
import type { ItemSelector, RestoreChoices } from '../../core/model/model';
import { isDamageCode } from '../../core/operations/verifySource';
import { askedValueOf } from '../../core/model/changeGuards';
import type { AnyRestorePlan, PlanLine } from '../../core/model/plan';
import type { AnswerFlag } from '../../core/ports';
import { secretName } from '../../core/model/restoreChoices';
import { answerFlags } from '../../systems/answerFlags';
import { cliErrors } from '../cliErrors';
import { conflictOption, type Conflicts } from './conflictOption';
import { collectPaths, idOfPath, isResolvedByType, pathOf, selectsAny } from './paths';

type Pair = [name: string, value: string];

/** The options of `restore` for restoring individual objects. */
export interface ChoiceOptions {
  only?: ItemSelector[];
  except?: string[];
  conflict?: Conflicts;
  rename?: Pair[];
  into?: string;
  kustomize?: string;
  accept?: string[];
  answer?: Pair[];
}

const CONFLICT_POLICIES = ['skip', 'replace', 'rename', 'add'] as const;

/** Adds the options for restoring individual objects. */
export function withChoiceOptions(command: Command): Command {
  command
    .option(
      '--only <path>',
      'restore only this path, as shown by "ls": e.g. kv/app/db, stack/web, namespace/shop, release/shop/web; repeatable',
      collectPaths,
    )
    .option('--except <path>', 'do not restore this object or folder; repeatable', collectValues)
    .addOption(
      conflictOption(
        CONFLICT_POLICIES,
        'skip, replace or rename an object that exists and differs, or add the missing rows of a table; repeatable (default: skip, but replace for Consul, etcd, Nomad, exports and single files of a Docker volume)',
      ),
    )
    .option(
      '--rename <path=name>',
      "new name of an object, or of a folder of Consul's keys; repeatable",
      collectPairs,
    )
    .option(
      '--into <name>',
      'project, stack, namespace or container whose running server gets the selected databases or tables',
    )
    .option(
      '--kustomize <file>',
      'change the objects with the patches, images and replicas of this kustomization, if the cluster type supports it',
      parsePatchFile,
    )
    .option('--accept <code>', 'continue despite this blocker; repeatable', collectValues)
    .option('--answer <key=value>', 'answer to a question in the plan; repeatable', collectPairs);
  for (const { flag, argument, description } of answerFlags) {
    command.option(`${flag} ${argument}`, description);
  }
  return command;
}

/** Returns the flags of cluster types that were given, with their values. */
export function givenAnswerFlags(options: ChoiceOptions): (AnswerFlag & { value: string })[] {
  const values = new Map<string, unknown>(Object.entries(options));
  return answerFlags.flatMap((flag) => {
    const value = values.get(flag.answer);
    return typeof value === 'string' ? { ...flag, value } : [];
  });
}

/** Converts the options to restore choices, omitting those that were not given. */
export function toRestoreChoices(options: ChoiceOptions): RestoreChoices {
  const { only, except, conflict, rename, kustomize, accept, answer } = options;
  const answers: Pair[] = [
    ...(answer ?? []),
    ...givenAnswerFlags(options).map((given): Pair => [given.answer, given.value]),
  ];
  if (options.into !== undefined) answers.push(['into', options.into]);
  return defined({
    only,
    except,
    conflict: conflict?.all,
    conflicts: conflict?.byPath,
    rename: rename && Object.fromEntries(rename.map(([path, name]) => [idOfPath(path), name])),
    patch: kustomize === undefined ? undefined : { file: kustomize },
    accept,
    answers: answers.length === 0 ? undefined : Object.fromEntries(answers),
  });
}

/**
 * Returns the first path of the options that is not in the backup. It is probably mistyped, and the user would believe
 * that the object was restored or left out.
 */
export function firstUnknownPath(
  { only = [], except = [], rename = {}, conflicts = {} }: RestoreChoices,
  { changes, items }: AnyRestorePlan,
): string | undefined {
  if (changes === undefined || isUnreadable(changes, items)) return undefined;
  const knownIds = new Set(changes.map(({ id }) => id));
  const paths = [...except, ...Object.keys(rename)].filter(
    (path) => !knownIds.has(path) && !isResolvedByType(path, changes),
  );
  return [
    ...only
      .filter((selector) => !knownIds.has(pathOf(selector)) && !selectsAny(selector, changes))
      .map(pathOf),
    ...paths,
    ...Object.keys(conflicts).filter((id) => !knownIds.has(id)),
  ][0];
}

/** The objects of a damaged backup are not known. */
function isUnreadable(changes: readonly unknown[], items: readonly PlanLine[]): boolean {
  return changes.length === 0 && items.some(({ code }) => isDamageCode(code));
}

/**
 * Rejects options that have no effect on the plan.
 *
 * @throws `cli.unknownItem`, `cli.usage`
 */
export function assertChoicesMatchPlan(
  choices: RestoreChoices,
  secretIds: readonly string[],
  { changes, items }: AnyRestorePlan,
): void {
  if (changes === undefined) {
    assertNoObjectChoices(choices, secretIds, items);
    return;
  }
  if (isUnreadable(changes, items)) return;
  const unknown = secretIds.find((id) => !changes.some((change) => change.id === id));
  if (unknown !== undefined) throw unknownItemError(unknown);
  const asking = changes.filter((change) => askedValueOf(change) !== undefined);
  const unasked = secretIds.find((id) => !asking.some((change) => change.id === id));
  if (unasked !== undefined) {
    throw cliErrors.usage({
      message: `${unasked} does not need a value.`,
      next: 'Remove --secret and --secret-env for it. The plan shows which secrets need a value.',
    });
  }
}

/** A snapshot replaces all objects, so this rejects everything except answers to the plan's questions. */
function assertNoObjectChoices(
  { answers = {}, accept = [], ...objects }: RestoreChoices,
  secretIds: readonly string[],
  items: readonly PlanLine[],
): void {
  if (objects.conflict === 'replace') delete objects.conflict;
  const [choice] = Object.keys(objects);
  if (choice !== undefined) {
    const option = { conflicts: '--conflict', patch: '--kustomize' }[choice] ?? `--${choice}`;
    throw cliErrors.usage({
      message: `This restore replaces the whole state of the cluster, so ${option} would have no effect.`,
      next: objects.only
        ? 'Remove --only: this backup can only be restored completely.'
        : `Remove ${option}, or select objects with --only.`,
    });
  }
  assertAnswersMatchPlan('restore', { answers, accept, payloads: secretIds }, items);
}

/**
 * Rejects answers to questions that the plan does not ask, because the user would believe that they took effect.
 *
 * @param operation for the error message, e.g. "restore"
 * @throws `cli.usage`
 */
export function assertAnswersMatchPlan(
  operation: string,
  {
    answers = {},
    accept = [],
    payloads = [],
  }: Pick<RestoreChoices, 'answers' | 'accept'> & { payloads?: readonly string[] },
  items: readonly PlanLine[],
): void {
  const expected = {
    '--answer': items.flatMap(({ questions = [] }) => questions.map(({ answer }) => answer)),
    '--accept': items.flatMap(({ code, acceptable }) => (acceptable === true ? [code] : [])),
    '--secret': items.flatMap(({ asks }) => (asks === undefined ? [] : [asks.id])),
  };
  const given = { '--answer': Object.keys(answers), '--accept': accept, '--secret': payloads };
  for (const option of ['--answer', '--accept', '--secret'] as const) {
    const unknownName = given[option].find((name) => !expected[option].includes(name));
    if (unknownName === undefined) continue;
    const asked = expected[option].map(secretName).join(', ');
    throw cliErrors.usage({
      message: `The plan of this ${operation} does not ask for ${option} ${secretName(unknownName)}.`,
      next: asked === '' ? 'Remove this option.' : `Use one of: ${asked}.`,
    });
  }
}

export function unknownItemError(text: string, next?: string) {
  return cliErrors.unknownItem({
    message: `The backup does not contain "${text}".`,
    ...defined({ next }),
  });
}

/** A second file would silently take the place of the first. */
export function parsePatchFile(text: string, previous: string | undefined): string {
  if (previous === undefined) return resolve(text);
  throw new InvalidArgumentError('Give one kustomization that names all patches.');
}

/** Collects the values of a repeatable option. */
export function collectValues(text: string, previous: string[] = []): string[] {
  return [...previous, text];
}

/** Parses a repeatable `name=value` option. Only the value may contain "=". */
export function collectPairs(text: string, previous: Pair[] = []): Pair[] {
  const at = text.indexOf('=');
  if (at < 1 || at === text.length - 1) throw new InvalidArgumentError('Write NAME=VALUE.');
  const pair: Pair = [text.slice(0, at), text.slice(at + 1)];
  if (previous.some(([name]) => name === pair[0])) {
    throw new InvalidArgumentError(`"${pair[0]}" is given twice.`);
  }
  return [...previous, pair];
}
