import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { readConfigText } from '../../../runtime/setup/configFiles';
import { userFolders } from '../../../host/environment/userFolders';
import { configErrors } from '../../../core/config/configErrors';
import { type ClusterConfig, parseConfig } from '../../../core/config/parse';
import { runProgram } from '../../../host/programs/runProgram';
import type { Cli } from '../../cli';
import { cliErrors } from '../../cliErrors';

/** The configuration as another user's agent reads it: `~` and the default folders are that user's. */
export interface UserSetup {
  clusters: readonly ClusterConfig[];
  /** The folders of the activity log and the state. */
  folders: string[];
  /** The value for `CLUSTER_BACKUP_HOME`, if the user has no home folder. */
  serviceHome: string | undefined;
}

const SERVICE_HOME = '/var/lib/cluster-backup';

/**
 * Reads the configuration as another user's agent would, and returns that user's folders. A service has no login
 * environment, so these are the XDG defaults.
 *
 * @throws `cli.usage` if the user does not exist, `config.unreadable`
 */
export async function readUserSetup(cli: Cli, user: string): Promise<UserSetup> {
  const userHome = await findHomeFolder(user);
  // System accounts often have "/nonexistent" or "/".
  const serviceHome = userHome === '/' || !existsSync(userHome) ? SERVICE_HOME : undefined;
  const home = serviceHome ?? userHome;
  const [{ file }, systems] = await Promise.all([cli.configuration(), cli.services.systems()]);
  const text = await requireConfigText(file);
  const data = join(home, '.local/share/cluster-backup');
  const ownHome = cli.terminal.env.CLUSTER_BACKUP_HOME || serviceHome;
  const { backupFolder, activities, state } = ownHome
    ? userFolders({ CLUSTER_BACKUP_HOME: ownHome })
    : {
        backupFolder: join(data, 'vault'),
        activities: join(home, '.local/state/cluster-backup/activities'),
        state: join(data, 'state'),
      };
  const { clusters } = parseConfig(text, file, {
    systems,
    defaultBackupFolder: backupFolder,
    home,
  });
  return { clusters, folders: [activities, state], serviceHome };
}

/**
 * Reads the configuration file in whichever encoding it was saved.
 *
 * @throws `config.unreadable`, `config.tooLarge`
 */
export async function requireConfigText(file: string): Promise<string> {
  const decoded = await readConfigText(file);
  if (decoded !== undefined) return decoded.text;
  throw configErrors.unreadable({ message: `The configuration file ${file} no longer exists.` });
}

/** Uses `getent`, which finds both local users and those of a directory service. */
async function findHomeFolder(user: string): Promise<string> {
  const { stdout } = await runProgram('getent', ['passwd', '--', user]);
  const home = stdout.trim().split(':')[5];
  if (home !== undefined && home !== '') return home;
  throw cliErrors.usage({
    message: `There is no user "${user}" with a home folder on this machine.`,
    next: 'Create the user first, or print the unit on the machine where the agent will run.',
  });
}
