import type { FoundCluster, SetupQuestion, SystemDefinition } from '../../core/ports';
import { askList } from './askList';
import type { Fields, SetupCaller } from './caller';
import type { Draft } from './draft';
import { probeAddress, type ProbeResult } from './probeAddress';
import type { StepDialog, Wizard } from './wizard';

type ChoiceQuestion = Extract<SetupQuestion, { kind: 'choice' }>;

interface Known extends Partial<Pick<FoundCluster, 'fields' | 'choices'>> {
  /** Unlike `fields` and `choices`, these are still asked for. */
  proposed?: Fields;
}

export type AnsweredDraft = Draft & { reached?: ProbeResult };

/** The ID of each step that asks for a secret, or offers to. */
export const CREDENTIALS = 'credentials';

/** Asks the questions of a cluster type. The address is probed at once; certificates and the login are tested later. */
export async function askConnection(
  caller: SetupCaller,
  wizard: Wizard,
  system: SystemDefinition,
  known: Known = {},
): Promise<AnsweredDraft> {
  const draft: AnsweredDraft = { system, fields: { ...known.fields }, secrets: {} };

  async function ask(question: SetupQuestion): Promise<void> {
    const id = asksForSecret(question) ? CREDENTIALS : 'connection';
    if (question.kind === 'choice') return choose(id, question);
    const { field } = question;
    if (field in draft.fields || field in draft.secrets) return;
    const answer = await wizard.step(id, (dialog) =>
      question.kind === 'list'
        ? askList(dialog, caller, draft, question)
        : askField(dialog, question, known.proposed?.[field]),
    );
    if (!answer) return;
    if (question.kind === 'secret') draft.secrets[field] = String(answer);
    else draft.fields[field] = answer;
  }

  async function choose(id: string, question: ChoiceQuestion): Promise<void> {
    if (question.when?.(draft.fields) === false) return;
    let option = question.options.find(({ label }) => label === known.choices?.[question.title]);
    if (option === undefined) {
      const previous = wizard.previousAnswer(question.title);
      const answer = await wizard.step(id, (dialog) =>
        askChoice(dialog, draft, question, previous),
      );
      option = answer.option;
      Object.assign(draft.fields, option.set);
      Object.assign(draft.secrets, answer.secrets);
    }
    for (const followUp of option.ask ?? []) await ask(followUp);
  }

  const address = system.setup?.find(({ kind }) => kind === 'choice' || kind === 'text');
  for (const question of system.setup ?? []) {
    await ask(question);
    if (question !== address || !('reaches' in question && question.reaches)) continue;
    draft.reached = await wizard.step('probe', (dialog) => probeAddress(dialog, caller, draft));
    wizard.note = draft.reached.text;
  }
  return draft;
}

export function asksForSecret(question: SetupQuestion): boolean {
  if (question.kind !== 'choice') return question.kind === 'secret';
  return question.options.some(({ ask = [] }) => ask.some(asksForSecret));
}

const problemIfEmpty = (answer: string) => (answer === '' ? 'Enter a value.' : undefined);

function askField(
  dialog: StepDialog,
  question: Exclude<SetupQuestion, { kind: 'choice' | 'list' }>,
  known: unknown,
): Promise<string> {
  const { field: id, title, prompt } = question;
  const proposed = typeof known === 'string' ? known : undefined;
  const input = { id, title, prompt, proposed, problemOf: problemIfEmpty };
  if (question.kind !== 'text') return dialog.input({ ...input, kind: question.kind });
  const { value, placeholder, optional, problem } = question;
  return dialog.input({
    ...input,
    proposed: proposed ?? value,
    placeholder,
    problemOf: (answer) =>
      optional && answer === '' ? undefined : (problem?.(answer) ?? problemIfEmpty(answer)),
  });
}

/** If the likely answer is a secret, a masked field comes before the list, which would show what is pasted into it. */
async function askChoice(
  dialog: StepDialog,
  { reached }: AnsweredDraft,
  question: ChoiceQuestion,
  previous: string | undefined,
) {
  const rankOf = ({ label, anonymous }: ChoiceQuestion['options'][number]) => {
    if (label === reached?.workingLogin) return -1;
    return anonymous && reached?.allowsAnonymous !== true ? 1 : 0;
  };
  const choices = question.options.toSorted((a, b) => rankOf(a) - rankOf(b));
  const likely = choices.find(({ label }) => label === previous) ?? choices[0];
  const [followUp] = likely?.ask ?? [];
  if (likely && followUp?.kind === 'secret') {
    const secret = await dialog.input({
      id: followUp.field,
      kind: 'secret',
      title: followUp.title,
      prompt: `${question.prompt} ${followUp.prompt}`,
      inline: `${question.prompt}\n${followUp.title} (Enter for other ways to log in)`,
      placeholder: 'Paste it, or leave this empty for other ways to log in',
    });
    if (secret !== '') return { option: likely, secrets: { [followUp.field]: secret } };
  }
  const isLogin = choices.some(({ ask }) => ask?.[0]?.kind === 'secret');
  const { title, prompt } = isLogin ? { title: 'Login', prompt: 'Select how to log in' } : question;
  return { option: await dialog.pick({ id: question.title, title, prompt, choices }), secrets: {} };
}
