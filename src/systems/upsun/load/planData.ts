import type { RestoreChoices } from '../../../core/model/model';
import type { ObjectChange, EnvironmentDataChange } from '../../../core/model/changeTypes';
import type { PlanLine } from '../../../core/model/plan';
import { blocker, warning } from '../../../core/model/planLines';
import type { Place, RunContext } from '../../../core/ports';
import {
  isActiveChange,
  selectorPath,
  conflictPolicyOf,
  REPLACE_BY_DEFAULT,
} from '../../../core/model/restoreChoices';
import { defined } from '../../../core/util/defined';
import { truncatedListText } from '../../../text/figures';
import { isWithin } from '../../../core/util/posixPaths';
import { changeAt } from '../../shared/objects/changes';
import type { Content } from '../archive/layout';
import type { LivePlace, Mount } from '../export/places';
import { mountScript, firstFileScript } from '../export/placeScripts';
import { markId } from '../export/records';
import type { Survey } from '../export/survey';
import { findChosenPaths, selectedPaths } from './chosenPaths';
import { type TargetPlan, planDatabase } from './planDatabase';
import type { Planning } from './planning';
import { candidatesFor, intoAnswer, targetOf } from './targets';

const HARD_LINK = 'hardLink';

export interface ContentPlan {
  changes: EnvironmentDataChange[];
  items: PlanLine[];
  place?: Place;
}

export function selectedChange(id: string, choices: RestoreChoices) {
  const change = changeAt(id, choices);
  const isSelected = choices.only?.some((selector) => isWithin(id, selectorPath(selector))) ?? true;
  return { ...change, chosen: change.chosen && isSelected };
}

export function replacing(
  id: string,
  choices: RestoreChoices,
): Pick<ObjectChange, 'action' | 'destructive'> {
  return conflictPolicyOf(choices, id, REPLACE_BY_DEFAULT) === 'replace'
    ? { action: 'update', destructive: true }
    : { action: 'conflict' };
}

/** Plans a database, a mount, or the selected paths in a mount. */
export async function planContent(
  content: Content,
  planning: Planning,
  context: RunContext,
): Promise<ContentPlan> {
  const { head, survey, choices } = planning;
  const { id } = content;
  if (planning.content.leftOut?.incomplete?.includes(id)) return { items: [], changes: [] };
  const whole = selectedChange(id, choices);
  const paths =
    whole.chosen || content.type !== 'mount' ? [] : selectedPaths(content, head, choices);
  const target = targetOf(content, head, survey, choices);
  const isWanted = whole.chosen || paths.length > 0;
  const items = isWanted && target?.id !== id ? [targetLine(content, target, survey)] : [];
  if (target === undefined || (target.type !== 'mount' && !target.isAdmin)) {
    const reason = target
      ? 'No app has a relationship with admin privileges for this database'
      : `${survey.environment.id} has no database or mount for it`;
    return {
      items,
      changes: [{ ...whole, action: 'cannot', code: target ? 'readOnly' : 'noTarget', reason }],
    };
  }
  const replaced = { ...whole, ...replacing(id, choices) };
  const found = isActiveChange(replaced)
    ? await planTarget(content, target, planning, context)
    : undefined;
  items.unshift(...(found?.items ?? []));
  const reason = `${target.type === 'mount' ? 'Files' : 'Tables'} that the export lacks are deleted`;
  const planned: EnvironmentDataChange[] =
    target.type === 'mount' && paths.length > 0
      ? await planPaths(content, target, paths, planning, context)
      : [
          {
            ...(found?.isEmpty
              ? { ...whole, action: 'update', reason: 'Target is empty' }
              : { ...replaced, reason }),
            ...defined({ code: found?.code, bytes: planning.content.amounts?.[id]?.bytes }),
          },
        ];
  const writtenId = (change: EnvironmentDataChange) => target.id + change.id.slice(id.length);
  const changes = planned.map((change) =>
    target.id === id ? change : { ...change, target: changeAt(writtenId(change), {}).name },
  );
  const active = changes.filter(isActiveChange);
  const [first] = active;
  if (first === undefined) return { items, changes };
  const linked = active.filter(({ code }) => code === HARD_LINK).map(writtenId);
  if (linked.length > 0)
    items.push(
      warning(
        'upsun.hardLinks',
        `Hard links of ${truncatedListText(linked)} may become separate files`,
        'A name that you do not restore keeps its present content. To keep the links, restore all their names together.',
      ),
    );
  const place: Place = {
    id: markId(target.id, survey.environment),
    ...(paths.length > 0
      ? { paths: active.map((change) => change.id.slice(id.length + 1)) }
      : { change: id }),
    isReplaced: true,
    // Going back after one file must not delete what the running app has stored next to it.
    savedAs: active.length === 1 && first.action === 'update' ? writtenId(first) : target.id,
    applications: [survey.environment.id],
    letsUsersRun: true,
  };
  return { items, changes, place };
}

async function planTarget(
  content: Content,
  target: LivePlace,
  planning: Planning,
  context: RunContext,
): Promise<TargetPlan> {
  if (target.type !== 'mount') return planDatabase(content, target, planning, context);
  const call = { host: target.host, script: firstFileScript(target), purpose: `read ${target.id}` };
  return { items: [], isEmpty: (await planning.survey.shell.text(call, context.signal)) === '' };
}

async function planPaths(
  content: Content,
  target: Mount,
  paths: readonly string[],
  { open, listings, survey, choices }: Planning,
  { signal }: RunContext,
): Promise<EnvironmentDataChange[]> {
  const found = await findChosenPaths(content, paths, listings, open);
  const script = mountScript(target, 'existing', paths);
  const exists = (
    await survey.shell.text({ host: target.host, script, purpose: `read ${target.id}` }, signal)
  ).split('\n');
  return paths.map((path, at): EnvironmentDataChange => {
    const linkedContents = found.get(path) ?? [];
    const change = {
      ...selectedChange(`${content.id}/${path}`, choices),
      ...(linkedContents.length > 0 && { linkedContents }),
      ...((linkedContents.length > 0 || exists[at] === 'linked') && { code: HARD_LINK }),
    };
    if (!found.has(path))
      return {
        ...change,
        action: 'cannot',
        code: 'notInBackup',
        reason: 'The export has no such file or folder',
      };
    return exists[at] === 'no'
      ? { ...change, action: 'create' }
      : { ...change, ...replacing(change.id, choices) };
  });
}

function targetLine(content: Content, target: LivePlace | undefined, survey: Survey): PlanLine {
  const options = candidatesFor(content, survey).map(({ id }) => ({ value: id, label: id }));
  const question = {
    answer: intoAnswer(content),
    title: `Restore ${content.id} into`,
    options,
    ...defined({ value: target?.id }),
  };
  const more = options.length > 0 ? { questions: [question] } : {};
  const problem = survey.unreached.find(({ id }) => id === content.id)?.problem;
  const fix = problem === undefined ? 'Deploy code that defines it' : `${problem} Fix that`;
  return target
    ? warning('upsun.otherPlace', `${content.id} is restored into ${target.id}`, undefined, more)
    : blocker(
        'upsun.noPlace',
        `${survey.environment.id} has no ${content.id} that an app can reach`,
        `${fix}, select another database or mount for it, or leave it out.`,
        more,
      );
}
