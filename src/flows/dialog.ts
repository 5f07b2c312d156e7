import { coreErrors, type ErrorInfo } from '../core/errors';
import type { List } from '../core/model/sheet';
import type { RunContext } from '../core/ports';

/** The position of a question in a wizard. */
export interface WizardStep {
  /** Absent in a summary and in the questions of its rows, which have no order. */
  step?: number;
  canGoBack: boolean;
  /** The result of an earlier step. */
  note?: string;
}

export interface Question<Answer> {
  /** The same in each caller, whatever its words are. */
  id: string;
  prompt: string;
  /** Replaces `prompt` in a terminal, where the answer is typed on the same line. */
  inline?: string | undefined;
  /** The answer of a flag. The question is then not shown. */
  given?: Answer | undefined;
  /** What is asked for, in a word or two. */
  title?: string;
  step?: WizardStep;
}

export interface Choice {
  label: string;
  /** The name of a VS Code icon. */
  icon?: string;
  description?: string;
  detail?: string;
}

export interface PickQuestion<T extends Choice> extends Question<T> {
  choices: readonly T[];
  /** A label. The default is the first choice. */
  proposed?: string | undefined;
  /** In a terminal, Enter alone then selects nothing. */
  hasNoDefault?: boolean;
  /** A terminal then shows the descriptions in a column. */
  isTable?: boolean;
}

export interface InputQuestion extends Question<string> {
  proposed?: string | undefined;
  placeholder?: string | undefined;
  /** A file has to exist. A folder may be left empty. */
  kind?: 'secret' | 'file' | 'folder';
  /** Thrown if nobody can be asked. */
  unanswered?: Error;
  problemOf?: (answer: string) => string | undefined;
}

export interface ConfirmQuestion extends Question<boolean> {
  /** Shown first. The editor moves it to the details if there is no room. */
  summary?: readonly string[];
  /** What the user has to see before answering. */
  mustRead?: List<string>;
  /** Paragraphs behind the editor's Details button. */
  more?: List<string>;
  /** The labels of the editor's buttons. */
  accept: string;
  decline?: string;
  /** What Enter answers in a terminal. The default is yes. */
  proposed?: 'yes' | 'no';
}

export type Task<T> = (context: Pick<RunContext, 'signal' | 'progress'>) => Promise<T>;

/** How a journey asks and tells. If the user cancels, a method throws `core.cancelled`. */
export interface Dialog {
  /** False in a script, where only a question with a given answer may be asked. */
  readonly canAsk: boolean;
  pick<T extends Choice>(question: PickQuestion<T>): Promise<T>;
  input(question: InputQuestion): Promise<string>;
  confirm(question: ConfirmQuestion): Promise<boolean>;
  /** The editor shows the first sentence, and the others as details. With --quiet, a terminal omits `info`. */
  note(text: string, tone?: 'info' | 'important' | 'warning'): void;
  busy<T>(title: string, work: Task<T>): Promise<T>;
}

/** A list in the editor, and yes or no in a terminal. */
interface EitherQuestion extends Question<boolean> {
  yes: Choice;
  no: Choice;
  proposed: 'yes' | 'no';
}

/** The further questions of a set-up. One with a `step` can also throw `GoBack`. */
export interface SetupDialog extends Dialog {
  either(question: EitherQuestion): Promise<boolean>;
  pickMany<T extends Choice>(question: PickQuestion<T>): Promise<readonly T[]>;
  /** Shows an error, and returns the way to continue that the user selects. */
  afterFailure(title: string, error: ErrorInfo, ways: readonly string[]): Promise<string>;
  /** Returns the next step of an error in the caller's words. */
  nextStep(error: Pick<ErrorInfo, 'next' | 'advice'>): string;
  /** Like `busy`, but between two questions, and in their place. */
  wait<T>(title: string, work: (signal: AbortSignal) => Promise<T>, step?: WizardStep): Promise<T>;
  /** Escape in the editor skips only this part. Ctrl-C in a terminal ends the journey. */
  skippable<T>(part: () => Promise<T>): Promise<T | undefined>;
}

/** Thrown to return to the previous question of a wizard. */
export class GoBack extends Error {}

export function cancel(): never {
  throw coreErrors.cancelled({ message: 'Cancelled.' });
}
