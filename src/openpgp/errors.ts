import { errorTable } from '../core/errors';

/** Errors of encrypted backups and their keys. See docs/encryption.md. */
export const openpgpErrors = errorTable('openpgp', {
  /** A file in `publicKeys` contains no public key that can encrypt. The message names the file and the key. */
  badKey: {
    category: 'usage',
    next: 'Use a public key that can encrypt: gpg --export --armor KEY-ID.',
  },
  /** The machine's `gpg`, which decrypts OCB for desktop VS Code, ended without a result. The file may be intact. */
  gpgFailed: {
    category: 'failed',
    next: 'Try again. If it happens again, run "gpg --decrypt" on the file, and use the result.',
  },
  /** None of the recipients' keys is valid now. */
  keyExpired: {
    category: 'usage',
    next: 'Extend the key (gpg --quick-set-expire) and export it again, or use another one.',
  },
  /** The file contains no private key, or only its stub. */
  badPrivateKey: {
    category: 'usage',
    next: 'Use the private key of a recipient: gpg --export-secret-keys --armor KEY-ID.',
  },
  /** The passphrase opens neither the backup nor the key. */
  wrongPassphrase: { category: 'refused', next: 'Try again with the right passphrase.' },
  /** The encrypted file was truncated or changed. */
  damaged: {
    category: 'refused',
    next: 'Do not restore it. Use another backup, or another copy of this file.',
  },
  /**
   * The cipher is not supported (the message names it), the private key is on a smart card, or the message has no
   * integrity protection.
   */
  unsupported: {
    category: 'failed',
    next: 'Decrypt the file with gpg --decrypt, and use the result.',
  },
});
