import type { ObjectChange } from '../../../core/model/changeTypes';
import type { PlannedChange, PlanLine } from '../../../core/model/plan';
import type { BackupRequest, RunContext } from '../../../core/ports';
import {
  applicableLines,
  blocker,
  info,
  unlessAccepted,
  warning,
} from '../../../core/model/planLines';
import { isActiveChange } from '../../../core/model/restoreChoices';
import { truncatedListText } from '../../../text/figures';
import { differingFields } from '../../shared/objects/differences';
import { followActivities } from '../api/activities';
import { encodePath } from '../api/links';
import { variableId, type Variable } from '../archive/layout';
import type { Survey } from '../export/survey';
import { mayBeSecret } from '../export/variables';
import { replacing, selectedChange } from './planData';
import type { Planning } from './planning';

const KEPT = 'notSelected';

function currentOf({ level, name }: Variable, { variables }: Survey): Variable | undefined {
  return variables.find((one) => one.level === level && one.name === name);
}

export function planVariable(
  variable: Variable,
  { head, survey, choices }: Planning,
): ObjectChange {
  const id = variableId(variable);
  const change = selectedChange(id, choices);
  const current = currentOf(variable, survey);
  if (variable.value === undefined) {
    const reason = `The export does not contain its value${current ? '' : ', so set it in the console'}`;
    return { ...change, action: 'leave', reason, ...(!current && { code: 'payloadMissing' }) };
  }
  const fieldsOf = ({ value, settings }: Variable) => ({ value, ...settings });
  const differences = current && differingFields(fieldsOf(variable), fieldsOf(current));
  if (differences?.length === 0) return { ...change, action: 'leave' };
  const isNamed = choices.only !== undefined || choices.conflicts?.[id] === 'replace';
  const caution = isNamed ? undefined : reasonToKeep(variable, current, { head, survey, choices });
  if (caution !== undefined)
    return {
      ...change,
      action: 'leave',
      code: KEPT,
      reason: `${caution}. To write it, restore only this variable`,
    };
  return differences
    ? { ...change, ...replacing(id, choices), differences }
    : { ...change, action: 'create' };
}

/** A copy of production must not get its keys, and a restore of a copy must not change production. */
function reasonToKeep(
  { level, isSecret, name, value }: Variable,
  current: Variable | undefined,
  { head, survey: { api, environment }, choices }: Pick<Planning, 'head' | 'survey' | 'choices'>,
): string | undefined {
  if (current && current.value === undefined)
    return "Its current value can't be read for a safety backup";
  // An older release did not count a password inside a value.
  const wasSecret = isSecret || (!current?.settings.is_sensitive && mayBeSecret(name, value));
  if (current?.isSecret && !wasSecret) return 'It has become a secret since the export';
  if (current && head.project !== api.projectId && choices.conflict !== 'replace')
    return 'This project has its own value';
  if (level === 'project' && environment.is_main !== true)
    return 'It would change all environments of the project';
  if (head.project === api.projectId && head.environment !== environment.id)
    return `It is a setting of ${head.environment}`;
  return undefined;
}

/** Names the variables that are written, those that are kept although they differ, and the values that are lost. */
export function variableLines(
  changes: readonly PlannedChange[],
  { environment, variables }: Survey,
  safetyBackup: Pick<BackupRequest, 'encryption'> | undefined,
  accepted?: readonly string[],
): PlanLine[] {
  const keepsSecrets = (safetyBackup?.encryption?.kind ?? 'none') !== 'none';
  const unsaved = variables
    .filter(({ value, isSecret }) => value === undefined || (isSecret && !keepsSecrets))
    .map(variableId);
  const written = changes.filter(isActiveChange);
  const lost = written.filter(({ id }) => unsaved.includes(id));
  const kept = changes.filter(({ chosen, code }) => chosen && code === KEPT);
  const names = (some: PlannedChange[]) => truncatedListText(some.map(({ name }) => name));
  return applicableLines(
    lost.length > 0 &&
      unlessAccepted(
        (safetyBackup ? blocker : warning)(
          'upsun.secretsLost',
          `No safety backup will contain the current values of these secrets: ${names(lost)}`,
          'They are overwritten permanently. Save the values first, or leave these variables out.',
          { destructive: true, ...(safetyBackup && { acceptable: true }) },
        ),
        accepted,
      ),
    written.length > 0 &&
      info(
        'upsun.variables',
        `These variables get the values of the export: ${names(written)}`,
        `Each variable of the environment deploys ${environment.id} again. Those of the project apply from the next deployment.`,
      ),
    kept.length > 0 &&
      info(
        'upsun.variablesKept',
        `These variables do not get the values of the export: ${names(kept)}`,
        'To write a variable, restore only that variable.',
      ),
  );
}

/** A variable of an environment makes the platform deploy it again, which this waits for. */
export async function writeVariable(
  variable: Variable,
  survey: Survey,
  context: RunContext,
): Promise<void> {
  const { api, environment } = survey;
  const { level, name, value = '', settings, isSecret } = variable;
  const list = `${level === 'project' ? api.project : api.environment(environment.id)}/variables`;
  const exists = currentOf(variable, survey)?.isInherited === false;
  const [method, path] = exists
    ? (['PATCH', list + encodePath(name)] as const)
    : (['POST', list] as const);
  const secrets = isSecret && value !== '' ? [value] : [];
  const started = await api.send(
    method,
    path,
    { name, value, ...settings },
    `set the variable ${name}`,
    context.signal,
    secrets,
  );
  await followActivities(api, api.task(`the change of the variable ${name}`, context), started);
}
