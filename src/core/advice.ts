/** What advice can ask for. The editor has a command for each action. */
export const ADVICE_ACTIONS = [
  'acknowledge',
  'allowRelay',
  'allowSecretValues',
  'backUp',
  'chooseFolders',
  'copy',
  'delete',
  'dumpDatabases',
  'encrypt',
  'getRestic',
  'notify',
  'open',
  'planRestore',
  'recover',
  'refill',
  'repair',
  'resume',
  'search',
] as const;

export type AdviceAction = (typeof ADVICE_ACTIONS)[number];

export interface AdvicePart {
  /** The words for the command line, logs and JSON. */
  text: string;
  /** The editor names its command instead of `text`, and offers a button. */
  action?: AdviceAction | undefined;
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

/** @param args the arguments of `cluster-backup`, quoted for a shell */
export function commandPart(action: AdviceAction, args: string): AdvicePart {
  return { text: `cluster-backup ${args}`, action, isCommand: true };
}

/** Words that the editor leaves out, or replaces with its own. */
export function cliOnly(text: string, editorText = ''): AdvicePart {
  return { text, editorText };
}

export function adviceText(advice: Advice): string {
  return advice.map(({ text, isCommand }) => (isCommand ? `"${text}"` : text)).join('');
}

export function nextStep(advice: string | Advice): NextStep {
  if (typeof advice === 'string') return { next: advice };
  const isPlain = advice.every((part) => (part.action ?? part.editorText) === undefined);
  return { next: adviceText(advice), ...(!isPlain && { advice }) };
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
  return [
    cliOnly('Turn encryption on: ', 'Run '),
    { text: `cluster-backup manage passphrase ${cluster} --turn-on`, action: 'encrypt' },
    cliOnly('', '.'),
  ];
}

export const UNCONFIRMED_RESTORE_ADVICE: Advice = [
  {
    text: 'Before you try again, check the log of the leader, and compare the cluster with the backup',
  },
  cliOnly(': ', ' with '),
  { text: 'restore --dry-run', action: 'planRestore' },
  { text: '.' },
];
