import { homedir, userInfo } from 'node:os';
import { isAbsolute, join } from 'node:path';

/** Debian's home folder for users that have none. */
const NO_HOME = '/nonexistent';

/**
 * Returns the user's home folder. An empty or relative HOME would depend on the working directory, so the folder of the
 * user's account is used then. Without either, it returns a folder that can't be written.
 */
export function homeFolder(): string {
  for (const home of [homedir, () => userInfo().homedir]) {
    try {
      const folder = home();
      if (isAbsolute(folder)) return folder;
    } catch {
      // A service may run as a user without an account entry.
    }
  }
  return NO_HOME;
}

/** Replaces a leading `~` with the home folder. */
export function expandHome(path: string, home?: string): string {
  if (!/^~(?:[/\\]|$)/.test(path)) return path;
  return join(home ?? homeFolder(), path.slice(2).replaceAll('\\', '/'));
}
