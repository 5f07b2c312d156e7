import * as z from 'zod';
import { defined } from '../../core/defined';
import type { SetupOption, SetupQuestion, SystemDefinition } from '../../core/ports';
import { BACK } from '../ui';
import type { Step, Ui } from '../ui';
import { askList } from './askList';
import type { DraftCluster } from './draftCluster';
import type { Reached } from './askReached';

/** A draft with the answer, the way back, or nothing when the person gives up. */
export type Outcome = Draft | typeof BACK | undefined;

/** What the cluster itself offers for a field, with the answers so far. */
export type AskOptions = (
  draft: DraftCluster,
  field: string,
  signal: AbortSignal,
) => Promise<SetupOption[]>;

/** Stands for a stored secret until the cluster's name is known. */
export const SECRET = Symbol('secret');

/** Choices are remembered beside the fields, and left out of the entry. */
export function choiceKey({ title }: { title: string }): string {
  return `?${title}`;
}

/** Fields of the entry that are known so far, without secrets. */
export function fieldsOf({ answers }: Pick<Draft, 'answers'>): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(answers).filter(
      ([key, value]) => !key.startsWith('?') && value !== undefined && value !== SECRET,
    ),
  );
}

/** A question whose answers the cluster itself offers. */
export async function askOffered(
  ui: Ui,
  step: Step,
  draft: Draft,
  question: Extract<SetupQuestion, { kind: 'list' }>,
  options: AskOptions,
): Promise<Outcome> {
  const { system } = draft;
  if (system === undefined) return undefined;
  const { field } = question;
  // By the schema: what it takes without a value may be left out.
  const isOptional = z.safeParse(system.schema.shape[field] ?? z.never(), undefined).success;
  const secrets = Object.fromEntries(draft.secrets.map((secret) => [secret.field, secret.value]));
  const answer = await askList(ui, titled(step, question), question, isOptional, (signal) =>
    options({ system, fields: fieldsOf(draft), secrets }, field, signal),
  );
  if (answer === undefined || answer === BACK) return answer;
  return { ...draft, answers: { ...draft.answers, [field]: answer.value } };
}

/** @param said what was answered before: it is there again */
export async function askSetup(
  ui: Ui,
  step: Step,
  draft: Draft,
  question: Exclude<SetupQuestion, { kind: 'list' }>,
  said: Map<string, string>,
): Promise<Outcome> {
  const keep = (more: Record<string, unknown>): Draft => ({
    ...draft,
    answers: { ...draft.answers, ...more },
  });
  const here = titled(step, question);
  if (question.kind === 'choice') {
    const key = choiceKey(question);
    const items = question.options.map((option) => ({
      label: option.label,
      ...defined({ detail: option.detail }),
      option,
    }));
    const picked = await ui.pickStep({ ...here, chosen: said.get(key) }, items, question.prompt);
    if (picked === undefined || picked === BACK) return picked;
    said.set(key, picked.label);
    return keep({ [key]: picked.label, ...picked.option.set });
  }
  const { field, prompt } = question;
  if (question.kind === 'file') {
    const uri = await ui.openFile({ title: `${here.title}. ${prompt}`, openLabel: 'Choose' });
    return uri === undefined ? BACK : keep({ [field]: uri.fsPath });
  }
  const isSecret = question.kind === 'secret';
  const answer = await ui.inputStep(here, {
    prompt,
    password: isSecret,
    value: said.get(field) ?? (isSecret ? '' : (question.value ?? '')),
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
  said.set(field, answer);
  if (!isSecret) return keep({ [field]: answer === '' ? undefined : answer });
  return withSecret(keep({ [field]: SECRET }), field, answer);
}

/** @param kept what comes into the vault: "backups", or exports only */
export async function askEncryption(
  ui: Ui,
  step: Step,
  draft: Draft,
  kept: string,
  said: Map<string, string>,
): Promise<Outcome> {
  const here = titled(step, { title: 'Encryption' });
  const items = [
    {
      id: 'passphrase',
      icon: 'lock',
      label: 'Passphrase',
      detail: `VS Code stores it after you enter it. gpg --decrypt can also open the ${kept}`,
    },
    {
      id: 'keys',
      icon: 'key',
      label: 'OpenPGP public key',
      detail: `Only the owner of the private key can open the ${kept}`,
    },
    {
      id: 'none',
      icon: 'unlock',
      label: 'None',
      detail: 'Anyone who can read the files can read the secrets in them',
    },
  ];
  const question = `Select how to encrypt the ${kept}`;
  const picked = await ui.pickStep({ ...here, chosen: said.get('encryption') }, items, question);
  if (picked === undefined || picked === BACK) return picked;
  said.set('encryption', picked.label);
  const keep = (encryption: unknown): Draft => ({
    ...draft,
    answers: { ...draft.answers, encryption },
  });
  if (picked.id === 'none') return keep('none');
  if (picked.id === 'keys') {
    const uri = await ui.openFile({
      title: `${here.title}: Select the public key`,
      openLabel: 'Choose',
    });
    return uri === undefined ? BACK : keep({ publicKeys: [uri.fsPath] });
  }
  const field = 'encryption.passphrase';
  const passphrase = await ui.inputStep(
    { ...here, canGoBack: true },
    {
      prompt: `Passphrase for the ${kept}. Keep a copy in a safe place: without it, nobody can open them.`,
      password: true,
      value: said.get(field) ?? '',
      problem: (value) => (value.length < 8 ? 'Use at least 8 characters.' : undefined),
    },
  );
  if (passphrase === undefined || passphrase === BACK) return passphrase;
  said.set(field, passphrase);
  return withSecret(keep({ passphrase: SECRET }), field, passphrase);
}

function withSecret(draft: Draft, field: string, value: string): Draft {
  return { ...draft, secrets: [...draft.secrets, { field, value }] };
}

function titled(step: Step, { title }: { title: string }): Step {
  return { ...step, title: `${step.title}: ${title}` };
}

export interface Draft {
  name?: string;
  system?: SystemDefinition;
  /** Answers in order, so that going back takes the last one off. */
  answers: Record<string, unknown>;
  secrets: { field: string; value: string }[];
  file?: string;
  /** What could be its name. */
  proposed?: string | undefined;
  /** What was said when it was tried whether it is there. */
  reached?: Reached;
}
