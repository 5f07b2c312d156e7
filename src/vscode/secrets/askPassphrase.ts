import type { PassphraseTestResult } from '../../runtime/calls/passphraseOperations';
import { newPassphraseProblem, type SecretNeed, secretProblem } from '../../core/config/secrets';
import type { DecryptionSecrets } from '../../core/ports';
import { dismiss } from '../ui/dismissal';
import type { Ui } from '../ui/ui';

/** Tries a passphrase on a cluster's newest encrypted backup. Returns undefined if there is none. */
export type TryPassphrase = (
  target: NonNullable<SecretNeed['opens']>,
  decryption: DecryptionSecrets,
) => Promise<PassphraseTestResult | undefined>;

const TITLE = 'Cluster Backup: Passphrase';
const USE_AS_NEW = 'Use as New Passphrase';
const MISMATCH = Symbol('another one than before');
/** Shown in the input box, because a user who is typing does not see notifications. */
const MISMATCH_NOTE = 'The passphrases did not match. Try again. ';

/**
 * Asks for the passphrase that encrypts backups. It must open the newest backup or be typed twice, because a typo would
 * make backups unreadable. Only a passphrase that opens the newest backup is exempt from the rule for new ones.
 *
 * @param first a passphrase that was already typed twice
 */
export async function askPassphrase(
  ui: Ui,
  need: SecretNeed,
  tryPassphrase: TryPassphrase | undefined,
  first?: string,
): Promise<string> {
  let note = '';
  for (let typed = first; ; typed = undefined) {
    typed ??= await askOnce(ui, `${note}Enter the ${need.title}.`, anyPassphraseProblem);
    if (typed === '') dismiss();
    const newest = need.opens && (await tryPassphrase?.(need.opens, { passphrase: typed }));
    if (newest?.opens === 'present') return typed;
    const problem = newPassphraseProblem(typed, need.rule);
    if (problem !== undefined) {
      const wrong =
        newest === undefined
          ? ''
          : `That passphrase does not open the newest backup, and can't be a new one. `;
      note = `${wrong}${problem} `;
      continue;
    }
    if (newest !== undefined) {
      const answer = await ui.decide({
        message: 'This passphrase does not open the newest backup.',
        detail:
          'A new passphrase applies to new backups.\nThe previous one is kept for existing backups.',
        more: `${newest.file} was encrypted with a different passphrase.`,
        buttons: ['Enter Again', USE_AS_NEW],
      });
      note = '';
      if (answer !== USE_AS_NEW) continue;
    }
    if (typed === first) return typed;
    const confirmed = await askConfirmation(ui, typed);
    if (confirmed !== MISMATCH) return confirmed;
    note = MISMATCH_NOTE;
  }
}

function askOnce(
  ui: Ui,
  prompt: string,
  validateInput: (value: string) => string | undefined,
): Promise<string> {
  return ui.input({ title: TITLE, prompt, password: true, validateInput });
}

function anyPassphraseProblem(value: string): string | undefined {
  const problem = secretProblem(value);
  return problem && `The passphrase ${problem}.`;
}

async function askConfirmation(ui: Ui, typed: string): Promise<string | typeof MISMATCH> {
  const confirmed = await ui.input({
    title: TITLE,
    prompt:
      'Enter the new passphrase again. Keep a copy: without it, nobody can open what it encrypts.',
    password: true,
  });
  return confirmed === typed ? confirmed : MISMATCH;
}
