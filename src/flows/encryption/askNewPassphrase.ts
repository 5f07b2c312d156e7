import { newPassphraseProblem } from '../../core/config/secrets';
import { applicableEntries } from '../../core/model/sheet';
import type { PassphraseRule } from '../../core/ports';
import type { Dialog } from '../dialog';

export const KEEP_PASSPHRASE =
  'Keep the passphrase in a safe place: without it, nobody can open the backups.';

/** Asks twice, because nobody would know a mistyped passphrase. */
export async function askNewPassphrase(
  dialog: Dialog,
  clusterNames: string,
  rule: PassphraseRule | undefined,
): Promise<string> {
  // It is part of the question, because a user who is typing does not see notifications.
  let mismatch: string | undefined;
  for (;;) {
    const prompt = `Enter a new passphrase for backups of ${clusterNames}.`;
    const inline = `New passphrase for backups of ${clusterNames}`;
    const typed = await dialog.input({
      id: 'newPassphrase',
      kind: 'secret',
      prompt: applicableEntries([mismatch, prompt, rule?.advice]).join(' '),
      inline: applicableEntries([mismatch, inline]).join('\n'),
      problemOf: (value) => newPassphraseProblem(value, rule),
    });
    const repeated = await dialog.input({
      id: 'repeated',
      kind: 'secret',
      prompt: `Enter the new passphrase again. ${KEEP_PASSPHRASE}`,
      inline: 'Enter it again',
    });
    if (repeated === typed) return typed;
    mismatch = 'The passphrases did not match. Try again.';
  }
}
