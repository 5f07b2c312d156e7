import { editConfig } from '../../core/config/edit';
import type { ClusterConfig } from '../../core/config/parse';
import { passphraseSecretName, secretVariable } from '../../core/config/secrets';
import type { Dialog } from '../dialog';
import type { ConfigWriter } from '../configWriter';

export interface TurningOnCaller extends ConfigWriter {
  dialog: Dialog;
  /** Obtains the passphrase to which a cluster will refer, and stores it if the caller has a store. */
  providePassphrase(encrypted: ClusterConfig): Promise<void>;
  /** The schedules read the same store, as on a server. */
  reachesSchedules: boolean;
  /** Without it, the method is a passphrase. */
  publicKeys?: {
    /** Who would store a passphrase instead. */
    secretStore: string;
    /** What would be encrypted: see `encryptedNoun`. */
    noun: string;
    askFiles(): Promise<string[]>;
  };
}

/** Turns encryption on for new backups, and returns the changed cluster. */
export async function turnOnEncryption(
  caller: TurningOnCaller,
  config: ClusterConfig,
): Promise<ClusterConfig> {
  const { name, file, policy } = config;
  const publicKeys = await askPublicKeys(caller, name);
  const secret = passphraseSecretName(name);
  const encryption = publicKeys === undefined ? { passphrase: { secret } } : { publicKeys };
  const encrypted = { ...config, encryption };
  // The passphrase comes first, because running schedules need it as soon as the file changes.
  if (publicKeys === undefined) await caller.providePassphrase(encrypted);
  await caller.changeConfig(file, (text) =>
    editConfig(text, ['clusters', name, 'encryption'], encryption),
  );
  if (publicKeys === undefined && policy?.schedules?.length && !caller.reachesSchedules) {
    const text = `If the scheduled backups of ${name} run in a service that you have set up yourself, give it the passphrase in the environment variable ${secretVariable(secret)}.`;
    caller.dialog.note(text, 'warning');
  }
  return encrypted;
}

/** Returns undefined for a passphrase. */
async function askPublicKeys({ dialog, publicKeys }: TurningOnCaller, name: string) {
  if (publicKeys === undefined) return undefined;
  const { noun } = publicKeys;
  const withPassphrase = {
    icon: 'lock',
    label: 'Passphrase',
    detail: `${publicKeys.secretStore} stores it after you enter it. gpg --decrypt can also open the ${noun}`,
  };
  const withKeys = {
    icon: 'key',
    label: 'OpenPGP public keys',
    detail: `Only the owners of the private keys can open the ${noun}`,
  };
  const method = await dialog.pick({
    id: 'encryption',
    prompt: `Select how to encrypt the ${noun} of ${name}`,
    choices: [withPassphrase, withKeys],
  });
  return method === withKeys ? publicKeys.askFiles() : undefined;
}
