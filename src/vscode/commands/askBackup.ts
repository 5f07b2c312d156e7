import { defined } from '../../core/defined';
import type { ResolvedCluster } from '../../app/resolvedCluster';
import {
  announces,
  backupQuestions,
  openQuestion,
  withBackupAnswer,
} from '../../core/backupQuestions';
import type { BackupChoices, OpenQuestion } from '../../core/backupQuestions';
import { labelProblem } from '../../core/model';
import type { BackupScope } from '../../core/model';
import type { PlanLine, PlanQuestion } from '../../core/plan';
import type { BackupModeInfo, BackupPlan } from '../../core/ports';
import { BACK_UP, backupDecision, blockedText, lineText, warns } from '../backupPlanWords';
import { editorErrors } from '../editorErrors';
import type { PickItem } from '../pickRows';
import { withProgress } from '../progress';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { answerText, askQuestion } from './askQuestion';

/** What a backup is about, before anything was asked. */
export interface BackupStart {
  entry: ClusterEntry;
  /** What is backed up: "prod", "stack shop of prod". */
  of: string;
  /** Those that will do, the usual one first. */
  modes: readonly BackupModeInfo[];
  /** Only this, where it was called on an object. */
  only?: BackupScope['only'];
  /** Which server takes it, where it was called on one. */
  on?: string | undefined;
  label?: string | undefined;
}

/** A backup that was planned and agreed to. */
export interface Agreed extends Omit<BackupChoices, 'parts'> {
  cluster: ResolvedCluster;
  /** "Back Up prod". */
  title: string;
  scope: BackupScope;
  /** To what the plan asked. */
  answers?: Readonly<Record<string, string>> | undefined;
  items: readonly PlanLine[];
  /** The companion is backed up beside it. */
  companion: boolean;
}

interface Row extends PickItem {
  question?: PlanQuestion;
}

/**
 * One list that starts the backup with Enter and shows how it will be made: what is to be otherwise is picked from it.
 * Where the system says what a backup does to the cluster, it is asked after each change.
 *
 * @param quick nothing is chosen: only what has to be known or answered is asked
 * @returns undefined when the person gives up
 * @throws `editor.backupBlocked`
 */
export async function askBackup(
  services: Services,
  start: BackupStart,
  companion: string | undefined,
  { quick = false } = {},
): Promise<Agreed | undefined> {
  const { ui, store, secrets, log } = services;
  const { entry, modes, only } = start;
  const { capabilities } = entry.definition;
  const fixed = { parts: only !== undefined, on: start.on !== undefined };
  let chosen: BackupChoices = { mode: modes[0]?.id ?? '', on: start.on, label: start.label };
  const answers: Record<string, string> = {};
  let resolved: ResolvedCluster | undefined;
  const cluster = async () => (resolved ??= await store.resolve(entry, secrets.asking));
  const scope = (): BackupScope => ({
    ...defined({ only }),
    ...(chosen.parts !== undefined && { parts: [...chosen.parts] }),
  });
  const ask = async (): Promise<BackupPlan> => {
    if (!announces(capabilities, chosen.mode)) return { items: [] };
    const { mode, on } = chosen;
    const given = Object.keys(answers).length === 0 ? {} : { answers: { ...answers } };
    const params = { cluster: await cluster(), mode, scope: scope(), on, ...given };
    return planOf(services, titleOf(start, mode), params);
  };

  let plan = await ask();
  while (!quick) {
    const title = titleOf(start, chosen.mode);
    const questions = backupQuestions(capabilities, chosen, plan, { modes, fixed });
    const picked = await ui.pick(rowsOf(questions, isExport(entry, chosen.mode)), {
      title,
      placeHolder: 'Press Enter to start, or select a setting to change',
    });
    if (picked === undefined) return undefined;
    if (picked.question === undefined) break;
    const { question } = picked;
    const answer = await askQuestion(ui, title, question, (text) =>
      question.answer === 'label' ? labelProblem(text, entry.definition) : undefined,
    );
    if (answer === undefined || answer === question.value) continue;
    chosen = withBackupAnswer(capabilities, chosen, question.answer, answer);
    if (question.answer !== 'label') plan = await ask();
  }

  const title = titleOf(start, chosen.mode);
  for (
    let open = openQuestion(plan.items, answers);
    open;
    open = openQuestion(plan.items, answers)
  ) {
    const answer = await askOpen(services, title, open);
    if (answer === undefined) return undefined;
    answers[open.question.answer] = answer;
    plan = await ask();
  }
  const { items } = plan;
  const blocked = blockedText(entry.config.name, items);
  if (blocked !== undefined) throw editorErrors.backupBlocked({ message: blocked });
  for (const line of items) log.info(`${entry.config.name}: ${lineText(line)}`);
  const { mode, label } = chosen;
  // What the plan said, and the person saw, is what is done.
  const placed = backupQuestions(capabilities, chosen, plan, { modes, fixed });
  const on = chosen.on ?? placed.find(({ answer }) => answer === 'on')?.value;
  const given = Object.keys(answers).length === 0 ? {} : { answers };
  const agreed = {
    cluster: await cluster(),
    title,
    mode,
    on,
    label,
    scope: scope(),
    items,
    ...given,
  };
  if (!warns(items)) return { ...agreed, companion: false };
  const decision = await ui.decide(backupDecision(title, items, companion));
  return decision === undefined ? undefined : { ...agreed, companion: decision !== BACK_UP };
}

function rowsOf(questions: readonly PlanQuestion[], isOnlyExport: boolean): Row[] {
  const start = isOnlyExport ? 'Export Now' : 'Back Up Now';
  return [
    { icon: 'play', label: start },
    ...questions.map((question): Row => ({
      icon: 'edit',
      label: question.title,
      description: answerText(question),
      question,
    })),
  ];
}

function titleOf({ entry, of }: BackupStart, mode: string): string {
  return `${isExport(entry, mode) ? 'Export' : 'Back Up'} ${of}`;
}

/** What only comes into the vault as an export is not called a backup. */
function isExport({ definition: { capabilities } }: ClusterEntry, mode: string): boolean {
  const { exports, modes } = capabilities;
  return exports !== undefined && modes.find(({ id }) => id === mode)?.hosted !== true;
}

/** A button where one answer is what goes on. */
async function askOpen(
  { ui }: Services,
  title: string,
  { line, question }: OpenQuestion,
): Promise<string | undefined> {
  const { options, action } = question;
  const [first] = options ?? [];
  if (action === undefined || first === undefined || line.severity !== 'blocker') {
    return askQuestion(ui, title, question, (text) =>
      text.trim() === '' ? 'Enter a value.' : undefined,
    );
  }
  const { title: message, detail } = line;
  const decision = { message, ...defined({ detail }), buttons: [action] };
  return (await ui.decide(decision)) === undefined ? undefined : first.value;
}

function planOf(
  services: Services,
  title: string,
  params: Parameters<Services['client']['call']>[1] & { cluster: ResolvedCluster },
): Promise<BackupPlan> {
  return withProgress(title, ({ signal, report }) =>
    services.client.call('planBackup', params, {
      signal,
      progress: ({ phase }) => report(phase),
    }),
  );
}
