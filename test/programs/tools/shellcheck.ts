import { ensureDebianPackage } from '../debian';
import { noLog } from '../log';

/** Returns the path of ShellCheck, and installs it if necessary. */
export function ensureShellCheck(): Promise<string> {
  return ensureDebianPackage('shellcheck', 'shellcheck', noLog);
}
