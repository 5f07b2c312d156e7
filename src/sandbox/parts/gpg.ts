import { ensureDebianPackage } from './debian';
import { type Log, silent } from './log';

/** Returns the path of GnuPG, and installs it if necessary. */
export function ensureGpg(log: Log = silent): Promise<string> {
  return ensureDebianPackage('gnupg', 'gpg', log);
}
