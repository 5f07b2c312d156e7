import { defined } from './defined';
import type { BackupChoices } from './model';
import type { PlanLine, PlanQuestion } from './plan';
import type { BackupModeInfo, BackupPlan, Capabilities } from './ports';

/** Whether a backup in a mode, the usual one when left out, is planned before it starts. */
export function announces(
  { announces: modesOrAll = false, modes }: Pick<Capabilities, 'announces' | 'modes'>,
  mode = modes[0]?.id ?? '',
): boolean {
  return typeof modesOrAll === 'boolean' ? modesOrAll : modesOrAll.includes(mode);
}

/** Whether a mode's backup can be placed: the server that takes it, or what it is taken of, can be chosen. */
export function canPlace(
  { takenOn, modes }: Pick<Capabilities, 'takenOn' | 'modes'>,
  mode: string,
): boolean {
  if (takenOn === undefined) return false;
  // What the platform keeps itself it makes where it likes, unless it says otherwise.
  return takenOn.modes?.includes(mode) ?? modes.find(({ id }) => id === mode)?.hosted !== true;
}

/**
 * What can be chosen of a backup, as questions that all have their answer: who changes nothing is asked nothing.
 *
 * @param plan what the cluster says of the backup as it is chosen now
 * @param options.modes that come into question
 * @param options.fixed what was chosen by where the command was called
 */
export function backupQuestions(
  capabilities: Capabilities,
  chosen: BackupChoices,
  plan: Pick<BackupPlan, 'on' | 'candidates'>,
  { modes, fixed }: { modes: readonly BackupModeInfo[]; fixed: { parts: boolean; on: boolean } },
): PlanQuestion[] {
  const { parts = [], takenOn } = capabilities;
  const { mode = modes[0]?.id ?? '', label = '', on = plan.on, scope } = chosen;
  const { candidates = [] } = plan;
  const questions: PlanQuestion[] = [];
  if (modes.length > 1) {
    questions.push({ answer: 'mode', title: 'Mode', value: mode, options: modes.map(optionOf) });
  }
  if (parts.length > 1 && !fixed.parts) {
    const usual = parts.filter(({ byDefault }) => byDefault).map(({ id }) => id);
    const value = (scope?.parts ?? usual).join();
    const options = parts.map(optionOf);
    questions.push({ answer: 'parts', title: 'Parts', value, options, many: true });
  }
  if (takenOn !== undefined && !fixed.on && candidates.length > 1 && canPlace(capabilities, mode)) {
    const options = candidates.map((one) => optionOf({ ...one, id: one.name, title: one.name }));
    questions.push({ answer: 'on', title: takenOn.title, ...defined({ value: on }), options });
  }
  if (modes.find(({ id }) => id === mode)?.unlabelled !== true) {
    questions.push({ answer: 'label', title: 'Label', value: label });
  }
  return questions;
}

function optionOf({ id, title, description }: Record<'id' | 'title' | 'description', string>) {
  return { value: id, label: title, detail: description };
}

/** The choices with one answer changed; parts that are the usual ones are none. */
export function withBackupAnswer(
  { parts = [] }: Pick<Capabilities, 'parts'>,
  chosen: BackupChoices,
  answer: string,
  value: string,
): BackupChoices {
  if (answer !== 'parts') return { ...chosen, [answer]: value === '' ? undefined : value };
  const ids = value.split(',').filter((id) => id !== '');
  const isUsual = parts.every(({ id, byDefault }) => byDefault === ids.includes(id));
  const scope = defined({ ...chosen.scope, parts: isUsual ? undefined : ids });
  return { ...chosen, scope: Object.keys(scope).length === 0 ? undefined : scope };
}

export interface OpenQuestion {
  line: PlanLine;
  question: PlanQuestion;
}

/** The first question of a plan that has to be answered; one with an answer that holds by itself has not. */
export function openQuestion(
  items: readonly PlanLine[],
  answers: Readonly<Record<string, string>>,
): OpenQuestion | undefined {
  return items
    .flatMap((line) => (line.questions ?? []).map((question) => ({ line, question })))
    .find(
      ({ line, question: { answer, value } }) =>
        !(answer in answers) && (value === undefined || line.severity === 'blocker'),
    );
}
