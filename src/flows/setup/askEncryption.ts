import type { SystemDefinition } from '../../core/ports';
import type { Dialog } from '../dialog';
import type { EncryptionAnswer } from './proposal';
import { ROW_STEP } from './summary';

const title = 'Encryption';

/** Asks for the kind of encryption. A passphrase is typed later, when the summary is accepted. */
export async function askEncryption(
  dialog: Dialog,
  system: SystemDefinition,
): Promise<EncryptionAnswer> {
  const plural = system.capabilities.exports?.plural ?? 'Backups';
  const noun = plural.toLowerCase();
  const choices = [
    {
      kind: 'passphrase',
      icon: 'lock',
      label: 'Passphrase',
      detail: `gpg --decrypt can also open the ${noun}`,
    },
    {
      kind: 'key',
      icon: 'key',
      label: 'OpenPGP public key',
      detail: `Only the owner of the private key can open the ${noun}`,
    },
    {
      kind: 'none',
      icon: 'unlock',
      label: 'None',
      detail: 'Anyone who can read the files can read the secrets in them',
    },
  ] as const;
  const { kind } = await dialog.pick({
    id: 'encryption',
    title,
    prompt: `Select how to encrypt the ${noun}`,
    inline: `${plural} contain secrets. Encrypt them with`,
    step: ROW_STEP,
    choices,
  });
  if (kind !== 'key') return { kind };
  const question = { id: 'publicKey', title: 'Public Key', prompt: 'Select the public key' };
  return { kind, file: await dialog.input({ ...question, kind: 'file', step: ROW_STEP }) };
}
