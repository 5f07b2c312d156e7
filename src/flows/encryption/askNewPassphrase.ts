import { encryptedNoun, encryptsOnlyExports } from '../../core/config/encryptedFiles';
import { newPassphraseProblem } from '../../core/config/secrets';
import { applicableEntries } from '../../core/model/sheet';
import type { Capabilities, PassphraseRule } from '../../core/ports';
import { listText } from '../../text/figures';
import type { Dialog } from '../dialog';

/** Names what a passphrase encrypts. @param types those of all clusters that share it */
export function encryptedText(...types: Capabilities[]): string {
  return listText([...new Set(types.map(encryptedNoun))]);
}

/** @param types those of all clusters that share the passphrase */
export function keepPassphraseText(...types: Capabilities[]): string {
  const keep = `Keep the passphrase in a safe place: without it, nobody can open the ${encryptedText(...types)}.`;
  if (!types.every(encryptsOnlyExports)) return keep;
  return `${keep} It does not encrypt the backups on the platform.`;
}

/** Asks twice, because nobody would know a mistyped passphrase. */
export async function askNewPassphrase(
  dialog: Dialog,
  clusterNames: string,
  rule: PassphraseRule | undefined,
  ...types: Capabilities[]
): Promise<string> {
  const noun = encryptedText(...types);
  const reminder = keepPassphraseText(...types);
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
