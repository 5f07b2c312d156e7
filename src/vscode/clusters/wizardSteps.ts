import * as z from 'zod';
import { newPassphraseProblem } from '../../core/config/secrets';
import { defined } from '../../core/util/defined';
import type { SetupOption, SetupQuestion, SystemDefinition } from '../../core/ports';
import type { OnMachine } from '../../runtime/cluster/clusterEntry';
import { askFilePath } from '../ui/machineUi';
import { BACK } from '../ui/ui';
import type { Step, Ui } from '../ui/ui';
import type { DraftCluster } from './draftCluster';
import type { ProbeResult } from './probeAddress';
import { isCancellation, toErrorInfo } from '../../core/errors';
import type { PickItem } from '../ui/quickPickItems';

/** The draft with the new answer, `BACK`, or undefined if the user cancels. */
export type StepOutcome = WizardDraft | typeof BACK | undefined;

/** Loads the options for a field from the cluster, using the answers so far. */
export type OptionLoader = (
  draft: DraftCluster,
  field: string,
  signal: AbortSignal,
) => Promise<SetupOption[]>;

/** A placeholder for a secret reference until the cluster's name is known. */
export const SECRET_PLACEHOLDER = Symbol('secret');

/** An optional selection among one option: leaving the field out selects the same. */
export const NO_CHOICE = Symbol('no choice');

/** Returns the key of a choice among the answers. Keys that start with "?" are left out of the entry. */
export function choiceKey({ title }: { title: string }): string {
  return `?${title}`;
}

/** Returns the fields that are answered so far, without secrets. */
export function answeredFields({ answers }: Pick<WizardDraft, 'answers'>): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(answers).filter(
      ([key, value]) => !key.startsWith('?') && value !== undefined && value !== SECRET_PLACEHOLDER,
    ),
  );
}

/** Asks a question whose options are loaded from the cluster. Returns `NO_CHOICE` if there is nothing to decide. */
export async function askListQuestion(
  ui: Ui,
  step: Step,
  draft: WizardDraft,
  question: Extract<SetupQuestion, { kind: 'list' }>,
  options: OptionLoader,
): Promise<StepOutcome | typeof NO_CHOICE> {
  const { system } = draft;
  if (system === undefined) return undefined;
  const { field } = question;
  // A field is optional if its schema accepts undefined.
  const isOptional = z.safeParse(system.schema.shape[field] ?? z.never(), undefined).success;
  const secrets = Object.fromEntries(draft.secrets.map((secret) => [secret.field, secret.value]));
  const answer = await askList(ui, withTitle(step, question), question, isOptional, (signal) =>
    options({ system, fields: answeredFields(draft), secrets }, field, signal),
  );
  if (answer === undefined || answer === BACK) return answer;
  if (answer.value === NO_CHOICE) return NO_CHOICE;
  return { ...draft, answers: { ...draft.answers, [field]: answer.value } };
}

/** @param previousAnswers used to fill in the answer again after Back */
export async function askSetupQuestion(
  ui: Ui,
  on: OnMachine,
  step: Step,
  draft: WizardDraft,
  question: Exclude<SetupQuestion, { kind: 'list' }>,
  previousAnswers: Map<string, string>,
): Promise<StepOutcome> {
  const titledStep = withTitle(step, question);
  if (question.kind === 'choice') return askChoice(ui, step, draft, question, previousAnswers);
  const { field, prompt } = question;
  if (question.kind === 'file') {
    const path = await askFilePath(ui, on, `${titledStep.title}. ${prompt}`);
    return path === undefined ? BACK : withAnswers(draft, { [field]: path });
  }
  const isSecret = question.kind === 'secret';
  const answer = await ui.inputStep(titledStep, {
    prompt,
    password: isSecret,
    value: previousAnswers.get(field) ?? (isSecret ? '' : (question.value ?? '')),
    placeHolder: isSecret ? '' : (question.placeholder ?? ''),
    problem: (value) =>
      isSecret
        ? value === ''
          ? 'Enter a value, or go back.'
          : undefined
        : question.optional && value === ''
          ? undefined
          : question.problem?.(value),
  });
  if (answer === undefined || answer === BACK) return answer;
  previousAnswers.set(field, answer);
  if (!isSecret) return withAnswers(draft, { [field]: answer === '' ? undefined : answer });
  return withSecret(withAnswers(draft, { [field]: SECRET_PLACEHOLDER }), field, answer);
}

/** If the likely answer is a secret, a masked field comes before the list, which would show what is pasted into it. */
async function askChoice(
  ui: Ui,
  step: Step,
  draft: WizardDraft,
  question: Extract<SetupQuestion, { kind: 'choice' }>,
  previousAnswers: Map<string, string>,
): Promise<StepOutcome> {
  const key = choiceKey(question);
  const chosen = previousAnswers.get(key);
  const isLast = ({ anonymous = false }) => anonymous && draft.reached?.allowsAnonymous !== true;
  const options = question.options.toSorted((a, b) => Number(isLast(a)) - Number(isLast(b)));
  const choose = ({ label, set }: (typeof options)[number]) => {
    previousAnswers.set(key, label);
    return withAnswers(draft, { [key]: label, ...set });
  };
  const likely = options.find(({ label }) => label === chosen) ?? options[0];
  const [followUp] = likely?.ask ?? [];
  if (likely && followUp?.kind === 'secret') {
    const { field } = followUp;
    const secret = await ui.inputStep(withTitle(step, followUp), {
      prompt: `${question.prompt} ${followUp.prompt}`,
      placeHolder: 'Paste it, or leave this empty for other ways to log in',
      password: true,
      value: previousAnswers.get(field) ?? '',
    });
    if (secret === undefined || secret === BACK) return secret;
    previousAnswers.set(field, secret);
    if (secret !== '')
      return withSecret(
        withAnswers(choose(likely), { [field]: SECRET_PLACEHOLDER }),
        field,
        secret,
      );
  }
  const isLogin = options.some(({ ask }) => ask?.[0]?.kind === 'secret');
  const heading = isLogin ? { title: 'Login', prompt: 'Select how to log in' } : question;
  const picked = await ui.pickStep(
    { ...withTitle(step, heading), chosen },
    options,
    heading.prompt,
  );
  return picked === undefined || picked === BACK ? picked : choose(picked);
}

/** @param storedNoun what the backup folder stores: "backups", or the system's word for exports */
export async function askEncryption(
  ui: Ui,
  on: OnMachine,
  step: Step,
  draft: WizardDraft,
  storedNoun: string,
  previousAnswers: Map<string, string>,
): Promise<StepOutcome> {
  const titledStep = withTitle(step, { title: 'Encryption' });
  const items = [
    {
      id: 'passphrase',
      icon: 'lock',
      label: 'Passphrase',
      detail: `${on.server ?? 'VS Code'} stores it after you enter it. gpg --decrypt can also open the ${storedNoun}`,
    },
    {
      id: 'keys',
      icon: 'key',
      label: 'OpenPGP public key',
      detail: `Only the owner of the private key can open the ${storedNoun}`,
    },
    {
      id: 'none',
      icon: 'unlock',
      label: 'None',
      detail: 'Anyone who can read the files can read the secrets in them',
    },
  ];
  const question = `Select how to encrypt the ${storedNoun}`;
  const picked = await ui.pickStep(
    { ...titledStep, chosen: previousAnswers.get('encryption') },
    items,
    question,
  );
  if (picked === undefined || picked === BACK) return picked;
  previousAnswers.set('encryption', picked.label);
  const withAnswer = (encryption: unknown) => withAnswers(draft, { encryption });
  if (picked.id === 'none') return withAnswer('none');
  if (picked.id === 'keys') {
    const path = await askFilePath(ui, on, `${titledStep.title}: Select the public key`);
    return path === undefined ? BACK : withAnswer({ publicKeys: [path] });
  }
  const field = 'encryption.passphrase';
  const passphrase = await askTwice(
    ui,
    { ...titledStep, canGoBack: true },
    {
      prompt:
        `Enter a passphrase for the ${storedNoun}. Keep a copy in a safe place: without it, nobody can open them. ${draft.system?.passphraseRule?.advice ?? ''}`.trim(),
      value: previousAnswers.get(field) ?? '',
      problem: (value) => newPassphraseProblem(value, draft.system?.passphraseRule),
    },
  );
  if (passphrase === undefined || passphrase === BACK) return passphrase;
  previousAnswers.set(field, passphrase);
  return withSecret(withAnswer({ passphrase: SECRET_PLACEHOLDER }), field, passphrase);
}

/** Asks for a passphrase, and again unless it is `first.value`, which was repeated before. */
async function askTwice(ui: Ui, step: Step, first: Parameters<Ui['inputStep']>[1]) {
  for (;;) {
    const typed = await ui.inputStep(step, { ...first, password: true });
    if (typeof typed !== 'string' || typed === first.value) return typed;
    const repeated = await ui.inputStep(step, {
      prompt: 'Enter the passphrase again.',
      password: true,
      problem: (value) =>
        value === typed ? undefined : 'The passphrases do not match yet. To start again, go back.',
    });
    if (repeated !== BACK) return repeated;
  }
}

function withAnswers(draft: WizardDraft, answers: Record<string, unknown>): WizardDraft {
  return { ...draft, answers: { ...draft.answers, ...answers } };
}

function withSecret(draft: WizardDraft, field: string, value: string): WizardDraft {
  return { ...draft, secrets: [...draft.secrets, { field, value }] };
}

function withTitle(step: Step, { title }: { title: string }): Step {
  return { ...step, title: `${step.title}: ${title}` };
}

export interface WizardDraft {
  name?: string;
  system?: SystemDefinition;
  /** The answers, in the order in which they were given. */
  answers: Record<string, unknown>;
  secrets: { field: string; value: string }[];
  file?: string;
  /** A suggested name for the cluster. */
  suggestedName?: string | undefined;
  /** The result of probing the address. */
  reached?: ProbeResult;
}

type ListQuestion = Extract<SetupQuestion, { kind: 'list' }>;

/** One value, several, or undefined to leave the field out. */
export type ListAnswer = { value: string | string[] | typeof NO_CHOICE | undefined };

interface ListPick extends PickItem {
  act?: 'again' | 'type' | 'leave';
  value?: string;
}

const TRY_AGAIN: ListPick = { icon: 'refresh', label: 'Try Again', act: 'again', alwaysShow: true };
const ENTER_MANUALLY: ListPick = {
  icon: 'edit',
  label: 'Enter Manually…',
  act: 'type',
  alwaysShow: true,
};

/**
 * Shows a busy list while the options load. If loading fails or finds nothing, offers to retry or to type the value.
 *
 * @param load loads the options from the cluster
 */
async function askList(
  ui: Ui,
  step: Step,
  question: ListQuestion,
  isOptional: boolean,
  load: (signal: AbortSignal) => Promise<SetupOption[]>,
): Promise<ListAnswer | typeof BACK | undefined> {
  for (;;) {
    const offered = await showOptions(ui, step, question, isOptional, load);
    if (offered === undefined || offered === BACK || 'value' in offered) return offered;
    if (offered.act === 'again') continue;
    const typed = await askManualValue(ui, step, question);
    // Back from the input box returns to the list.
    if (typed !== BACK) return typed;
  }
}

async function showOptions(
  ui: Ui,
  step: Step,
  { prompt, many, title }: ListQuestion,
  isOptional: boolean,
  load: (signal: AbortSignal) => Promise<SetupOption[]>,
): Promise<ListAnswer | { act: 'again' | 'type' } | typeof BACK | undefined> {
  const abort = new AbortController();
  const skip: ListPick[] = isOptional
    ? [{ icon: 'circle-slash', label: 'Skip', act: 'leave', alwaysShow: true }]
    : [];
  let options: SetupOption[];
  try {
    // The user can go back or cancel while the list loads.
    const loading = load(abort.signal);
    const outcome = await ui.busyStep(step, `${prompt} Loading…`, loading);
    if (outcome !== 'loaded') {
      abort.abort();
      loading.catch(() => undefined);
      return outcome;
    }
    options = await loading;
  } catch (error) {
    if (isCancellation(error)) return undefined;
    const { message, next, code } = toErrorInfo(error);
    const again = { ...TRY_AGAIN, detail: `${message} ${next} [${code}]` };
    return pickOneOption(
      ui,
      step,
      [again, ENTER_MANUALLY, ...skip],
      `${title}: could not load the list`,
    );
  }
  if (options.length === 0) {
    const detail = 'This login may lack permission, or nothing exists yet';
    const again = { ...TRY_AGAIN, detail };
    return pickOneOption(ui, step, [again, ENTER_MANUALLY, ...skip], `${title}: nothing found`);
  }
  const picks = options.map(({ label, value, description, detail }): ListPick => ({
    label,
    value,
    ...defined({ description, detail }),
  }));
  if (many !== true) return pickOneOption(ui, step, [...picks, ...skip, ENTER_MANUALLY], prompt);
  if (isOptional && picks.length === 1) return { value: NO_CHOICE };
  const picked = await ui.pickManyStep(step, picks, prompt);
  if (picked === undefined || picked === BACK) return picked;
  const values = picked.flatMap(({ value }) => (value === undefined ? [] : [value]));
  return { value: values.length === 0 ? undefined : values };
}

async function pickOneOption(
  ui: Ui,
  step: Step,
  items: readonly ListPick[],
  placeholder: string,
): Promise<ListAnswer | { act: 'again' | 'type' } | typeof BACK | undefined> {
  const picked = await ui.pickStep(step, items, placeholder);
  if (picked === undefined || picked === BACK) return picked;
  if (picked.act === 'again' || picked.act === 'type') return { act: picked.act };
  return { value: picked.value };
}

async function askManualValue(
  ui: Ui,
  step: Step,
  { prompt, many }: ListQuestion,
): Promise<ListAnswer | typeof BACK | undefined> {
  const text = await ui.inputStep(
    { ...step, canGoBack: true },
    {
      prompt:
        many === true ? `${prompt} Enter IDs, separated by commas.` : `${prompt} Enter its ID.`,
      problem: (value) =>
        splitValues(value).length === 0 ? 'Enter a value, or go back.' : undefined,
    },
  );
  if (text === undefined || text === BACK) return text;
  const values = splitValues(text);
  return { value: many === true ? values : values.join(',') };
}

function splitValues(text: string): string[] {
  return text
    .split(',')
    .map((value) => value.trim())
    .filter((value) => value !== '');
}
