import {
  commandArguments,
  commandText,
  type CommandType,
  fixAction,
  type FixAction,
  type FixOrType,
} from './fixAction';

export interface AdvicePart {
  /** The words for the command line, logs and JSON. */
  text: string;
  /** The editor names its command instead of `text`, and offers a button. */
  action?: CommandType | undefined;
  /** The words for the editor, if `text` is about the command line but has no action. */
  editorText?: string | undefined;
  /** `text` is a command line, which is shown in quotes. */
  isCommand?: boolean | undefined;
  /** The command works as printed only with the caller's configuration, or also with its secrets. */
  needs?: 'config' | 'secrets' | undefined;
}

/** What to do next, in parts that the command line and the editor each render in their own terms. */
export type Advice = AdvicePart[];

export interface NextStep {
  /** What the user can do now. */
  next: string;
  /** The parts of `next`, if callers render it differently. */
  advice?: Advice | undefined;
}

/** A template tag that joins words, parts and other advice. */
export function advise(
  words: TemplateStringsArray,
  ...values: (string | AdvicePart | Advice)[]
): Advice {
  return words
    .flatMap((text, index) => [text, values[index] ?? ''])
    .filter((part) => part !== '')
    .flatMap((part) => (typeof part === 'string' ? { text: part } : part));
}

/** @param options of the command line, for what the editor asks */
export function commandPart(
  fix: FixOrType<CommandType>,
  cluster?: string,
  ...options: string[]
): AdvicePart {
  const action = fixAction<CommandType>(fix);
  const text = commandText([...commandArguments(action, cluster), ...options]);
  return { text, action: action.type, isCommand: true };
}

/** A command for which the editor has no button. */
export function terminalCommand(...args: string[]): AdvicePart {
  const text = commandText(args);
  return { text, editorText: `"${text}"`, isCommand: true };
}

/** Whole sentences about a flag, and those that the editor shows instead. */
export function perCaller(text: string, editorText = ''): Advice {
  return [{ text, editorText }];
}

export function adviceText(advice: Advice): string {
  return advice.map(({ text, isCommand }) => (isCommand ? `"${text}"` : text)).join('');
}

export function nextStep(advice: string | Advice): NextStep {
  if (typeof advice === 'string') return { next: advice };
  const isPlain = advice.every((part) => (part.action ?? part.editorText) === undefined);
  return { next: adviceText(advice), ...(!isPlain && { advice }) };
}

/** The next step of a problem, and the actions that can end it, the best first. */
export interface Fixable extends NextStep {
  fixes: readonly FixAction[];
}

export function fixedBy(advice: string | Advice, ...fixes: (FixOrType | false)[]): Fixable {
  return { ...nextStep(advice), fixes: fixes.filter((fix) => fix !== false).map(fixAction) };
}

/** A copy such as `{ ...error, next }` still has the parts of the previous step, so `next` decides. */
export function adviceOf({
  next = '',
  advice,
}: {
  next?: string | undefined;
  advice?: Advice | undefined;
}): Advice {
  return advice !== undefined && adviceText(advice) === next ? advice : [{ text: next }];
}

/** Returns only the next step of an error or a problem, to pass it on. */
export function pickNextStep(from: NextStep): NextStep {
  return nextStep(adviceOf(from));
}

export function encryptionAdvice(cluster: string): Advice {
  return advise`Turn encryption on with ${commandPart('encrypt', cluster)}.`;
}

export const UNCONFIRMED_RESTORE_ADVICE = advise`Before you try again, check the log of the leader, and compare the cluster with the backup${perCaller(': run the same command with --dry-run', ' in a new plan')}.`;
