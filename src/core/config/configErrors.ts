import { errorTable } from '../errors';

/** Errors of the configuration, and of the secrets that it refers to. */
export const configErrors = errorTable('config', {
  /** A file can't be read: the configuration, a key file or a snapshot. */
  unreadable: { category: 'usage', next: 'Check that the file exists and that you may read it.' },
  /** The configuration is not valid. The message names the file and the line. */
  invalid: {
    category: 'usage',
    fix: 'openConfiguration',
    next: 'Open the file and fix the line in the message.',
  },
  /** The file is larger than 8 MB, which is too large for a configuration. */
  tooLarge: {
    category: 'usage',
    next: 'Check that this is the right file, or split it into several files.',
  },
  /** The configuration could not be written. */
  notWritten: { category: 'failed', next: 'Check that you may write to the folder.' },
  /** A folder can't be included or excluded as requested. Nothing was changed. */
  badFolder: { category: 'usage', next: 'Leave this path out, and try again.' },
  /** The configuration already contains a cluster with that name. */
  nameTaken: { category: 'usage', next: 'Choose another name for the cluster.' },
  /**
   * A secret contains an invisible character, or is neither UTF-8 nor UTF-16. The value used would differ from what you
   * see.
   */
  badSecret: {
    category: 'refused',
    fix: 'openConfiguration',
    next: 'Save the secret again, as plain UTF-8 text, or enter it once more.',
  },
  /** Some backups open with neither the current passphrase nor a known previous one. Nothing was changed. */
  otherPassphrase: {
    category: 'refused',
    next: 'Enter the passphrase that the backups were made with, or change it: see "Changing the passphrase" in docs/encryption.md.',
  },
  /** A new passphrase is too short, or starts or ends with a space. Nothing was changed. */
  weakPassphrase: {
    category: 'refused',
    next: 'Choose another passphrase, and try again.',
  },
  /** A secret that the configuration refers to is missing. */
  secretMissing: {
    category: 'refused',
    fix: 'enterSecrets',
    next: 'Set the environment variable, or enter the secret when asked.',
  },
});
