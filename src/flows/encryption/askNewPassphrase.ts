import { newPassphraseProblem } from '../../core/config/secrets';
import { applicableEntries } from '../../core/model/sheet';
import type { Capabilities, PassphraseRule } from '../../core/ports';
import type { Dialog } from '../dialog';

export const KEEP_PASSPHRASE =
  'Keep the passphrase in a safe place: without it, nobody can open the backups.';

/** A cluster type with `exports` has its backups on the platform, where the passphrase protects nothing. */
export function keepPassphraseText({ exports }: Capabilities): string {
  if (exports === undefined) return KEEP_PASSPHRASE;
  return `Keep the passphrase in a safe place: without it, nobody can open the ${exports.plural.toLowerCase()}. It does not encrypt the backups on the platform.`;
}

/** Asks twice, because nobody would know a mistyped passphrase. */
export async function askNewPassphrase(
  dialog: Dialog,
  clusterNames: string,
  rule: PassphraseRule | undefined,
  capabilities?: Capabilities,
): Promise<string> {
  const noun = capabilities?.exports?.plural.toLowerCase() ?? 'backups';
  const reminder = capabilities ? keepPassphraseText(capabilities) : KEEP_PASSPHRASE;
  // It is part of the question, because a user who is typing does not see notifications.
  let mismatch: string | undefined;
  for (;;) {
    const prompt = `Enter a new passphrase for ${noun} of ${clusterNames}.`;
    const inline = `New passphrase for ${noun} of ${clusterNames}`;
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
      prompt: `Enter the new passphrase again. ${reminder}`,
      inline: 'Enter it again',
    });
    if (repeated === typed) return typed;
    mismatch = 'The passphrases did not match. Try again.';
  }
}
