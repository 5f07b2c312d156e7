import { defined } from '../../core/util/defined';
import type { PlanQuestion } from '../../core/model/plan';
import { readSmallFile, unreadableReasonText } from '../../host/fs/smallFile';
import type { Services } from '../services';
import { dismiss } from '../ui/dismissal';
import type { Ui } from '../ui/ui';

/** Asks a plan's question as a quick pick, a multi-select or an input box. */
export async function askQuestion(
  ui: Ui,
  title: string,
  { title: prompt, options, value = '', many }: PlanQuestion,
  validate: (text: string) => string | undefined,
): Promise<string> {
  if (options === undefined) {
    return ui.input({ title, prompt, value, validateInput: validate });
  }
  const picks = options.map(({ label, detail, value: id }) => ({
    label,
    ...defined({ detail }),
    id,
  }));
  if (many) {
    const selectedIds = value.split(',');
    const ticks = picks.map((pick) => ({ ...pick, picked: selectedIds.includes(pick.id) }));
    const ticked = await ui.pickMany(ticks, { title, placeHolder: prompt });
    // An empty selection is not a valid answer.
    if (ticked.length === 0) dismiss();
    return ticked.map(({ id }) => id).join();
  }
  const isSelected = ({ id }: { id: string }) => id === value;
  const ordered = [...picks.filter(isSelected), ...picks.filter((pick) => !isSelected(pick))];
  const picked = await ui.pick(ordered, {
    title,
    placeHolder: prompt,
    matchOnDetail: true,
    isConsent: true,
  });
  return picked.id;
}

/** Formats the current answer of a question. */
export function answerText({ options = [], value = '', many }: PlanQuestion): string {
  const labelOf = (id: string) => options.find((option) => option.value === id)?.label ?? id;
  if (value === '') return options.length === 0 ? 'none' : '';
  return many ? value.split(',').map(labelOf).join(', ') : labelOf(value);
}

/** Larger than any system allows for one secret. */
const MAX_SECRET_BYTES = 1 << 20;

/**
 * Asks for a value that a backup can't contain, such as the value of a secret. The value is kept in memory only.
 *
 * @returns base64, or undefined if the file can't be used (a warning is shown)
 */
export async function askSecretValue(
  { ui }: Pick<Services, 'ui'>,
  { title }: { title: string },
  from: 'file' | 'text',
): Promise<string | undefined> {
  if (from === 'text') {
    const text = await ui.input({
      title,
      prompt:
        'Enter the value. It is used exactly as typed, without a line break, and kept in memory only.',
      password: true,
      validateInput: (value) => (value === '' ? 'Enter a value.' : undefined),
    });
    return Buffer.from(text).toString('base64');
  }
  const uri = await ui.openFile({ title, openLabel: 'Choose' });
  try {
    const bytes = await readSmallFile(uri.fsPath, MAX_SECRET_BYTES);
    if (bytes.length > 0) return bytes.toString('base64');
    void ui.warn(`${uri.fsPath} is empty.`);
  } catch (error) {
    void ui.warn(`${uri.fsPath} ${unreadableReasonText(error)}.`);
  }
  return undefined;
}
