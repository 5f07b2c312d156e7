import { userInfo } from 'node:os';
import { tryParse } from '../../core/util/catchErrors';
import { runProgram } from '../programs/runProgram';

/** In a container, a user may have no name. */
export const processUser = (): string =>
  tryParse(() => userInfo().username) ?? String(process.getuid?.());

let ownGroups: Promise<string[]> | undefined;

/** Returns the names of the groups of this process. Empty on Windows. */
export const processGroups = (): Promise<string[]> => (ownGroups ??= groupsOf());

/** Returns the groups that a new login of this user would have, and this process lacks. */
export async function newlyJoinedGroups(): Promise<string[]> {
  const own = await processGroups();
  const ofLogin = own.length === 0 ? [] : await groupsOf(processUser());
  return ofLogin.filter((group) => !own.includes(group));
}

async function groupsOf(...user: string[]): Promise<string[]> {
  if (process.platform === 'win32') return [];
  // For a group without a name, `id` prints its number, and fails.
  const { stdout } = await runProgram('id', ['-Gn', ...user], { timeoutMs: 5_000 });
  return stdout.match(/\S+/g) ?? [];
}
