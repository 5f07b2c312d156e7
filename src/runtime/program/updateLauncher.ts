import { existsSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { Environment } from '../../core/util/environment';
import { homeFolder } from '../../core/util/home';
import { VERSION } from '../../core/version';
import { compareVersions } from '../../core/util/versions';
import { readBuild } from './build';
import { isInstalledRelease } from './installedReleases';
import { launcherIn, placeProgram, readLauncher } from './placeProgram';

/** Points an existing launcher to the running release, if that is newer, or the launcher's Node.js is gone. */
export async function updateLauncher(script: string, env: Environment): Promise<void> {
  // A trial with its own folders must not change the user's schedules.
  if (!isInstalledRelease(script) || env.CLUSTER_BACKUP_HOME) return;
  const home = homeFolder();
  const launcher = await readLauncher(home);
  if (launcher === undefined) return;
  const order = compareVersions(VERSION, launcher.build);
  if (order < 0 || (order === 0 && existsSync(launcher.node))) return;
  // sudo may keep the user's HOME.
  if ((await stat(launcherIn(home))).uid !== process.getuid?.()) return;
  await placeProgram(await readBuild(dirname(script)), home, process.execPath, script);
}
