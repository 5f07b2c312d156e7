import { applicableEntries, type List } from '../../../core/model/sheet';
import { withLocalTimes } from '../../../text/localTime';

export const MAX_DIALOG_LINES = 4;
/** A dialog may be this long to show all that would be lost. */
export const MAX_LOSS_LINES = 14;
/** Measured in VS Code's narrowest dialog, with a wide font. The message is bold. */
const LINE_CHARS = { message: 50, detail: 58 };
const READ_ON = 'Select Details to read the rest and to continue.';

/** The text of a modal dialog. `message` and `detail` have up to four lines together. */
export interface DialogText {
  message: string;
  /** Includes what is destroyed, and what can't be undone. */
  detail?: string;
  /** Shown below `detail` after the user selects Details. */
  more?: string | undefined;
  /** The whole of `detail`, if it did not fit. The user can continue only after Details has shown it. */
  unabridged?: string;
}

/** A modal dialog with one button to continue. */
export interface Confirmation extends DialogText {
  /** The label of the button that continues. */
  accept: string;
}

/** A modal dialog with several ways to continue. */
export interface Decision extends DialogText {
  /** The labels of the buttons that continue, the default first. */
  buttons: readonly string[];
  /** Replaces the "Cancel" label if closing the dialog cancels nothing. */
  leave?: string;
}

/** Counts the lines of texts as a dialog shows them. The first line is the dialog's message. */
export function dialogLines(...texts: readonly string[]): number {
  const [message = '', ...details] = texts.flatMap((text) => text.split('\n'));
  return details.reduce(
    (sum, detail) => sum + wrappedLines(withLocalTimes(detail), LINE_CHARS.detail),
    wrappedLines(message, LINE_CHARS.message),
  );
}

/** Wraps between words, and within a word only if it is longer than a line. */
function wrappedLines(text: string, width: number): number {
  return text.match(new RegExp(`\\S.{0,${width - 1}}(?!\\S)|\\S{${width}}`, 'g'))?.length ?? 0;
}

/**
 * Builds a dialog from texts of unknown length.
 *
 * @param mustRead what the user has to see before continuing, the most important first
 * @param more paragraphs that may stay unread
 */
export function fitDialog(
  message: string,
  mustRead: List<string>,
  more?: List<string>,
  maxLines = MAX_DIALOG_LINES,
): DialogText {
  const lines = applicableEntries(mustRead);
  const whole = lines.join('\n');
  const dialog = { message, more: applicableEntries(more).join('\n\n') || undefined };
  if (dialogLines(message, whole) <= maxLines) return { ...dialog, detail: whole };
  const fitting = lines.filter(
    (_, at) => dialogLines(message, ...lines.slice(0, at + 1), READ_ON) <= maxLines,
  );
  return { ...dialog, detail: [...fitting, READ_ON].join('\n'), unabridged: whole };
}

/** Like `fitDialog`, with a summary at the top. Its lines move to the details if there is no room, the last one first. */
export function fitSummaryDialog(
  message: string,
  summary: readonly string[],
  mustRead: List<string>,
  more?: List<string>,
): DialogText {
  for (let shown = summary.length; ; shown--) {
    const text = fitDialog(
      message,
      [...summary.slice(0, shown), ...applicableEntries(mustRead)],
      [...summary.slice(shown), ...applicableEntries(more)],
    );
    if (shown === 0 || text.unabridged === undefined) return text;
  }
}
