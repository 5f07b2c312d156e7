import { ensureDebianPackage } from '../debian';
import { type Log, noLog } from '../log';

/** Returns the path of GnuPG, and installs it if necessary. */
export function ensureGpg(log: Log = noLog): Promise<string> {
  return ensureDebianPackage('gnupg', 'gpg', log);
}
