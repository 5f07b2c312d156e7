import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { userInfo } from 'node:os';
import { dirname, join } from 'node:path';
import { messageOf, throwIfCancelled } from '../../../core/errors';
import type { ScheduleTest } from '../../../core/schedule/scheduleTest';
import { succeeds } from '../../../core/util/catchErrors';
import type { Environment } from '../../../core/util/environment';
import { homeFolder } from '../../../core/util/home';
import { SERVICE_NAME, systemdUnitFile } from '../../../host/environment/schedulerFiles';
import { systemdSecretsFolder } from '../../../host/environment/userFolders';
import { writePrivateFile } from '../../../host/fs/jsonRecord';
import { rm, writeFileAtomic } from '../../../host/fs/retryingFs';
import { readSmallText } from '../../../host/fs/smallFile';
import { installErrors } from '../../../runtime/program/errors';
import { isUserService } from '../../../servers/agentService';
import { agentsInUnit } from '../../../servers/agentSettings';
import type { Cli } from '../../cli';
import { withFirstRun } from '../firstRun';
import { renderSystemdUnit, type SystemdOptions } from '../units/systemd';
import { runTool } from './scheduler';

const manager = () => (isUserService() ? '--user' : '--system');
const unitFile = () => systemdUnitFile(isUserService(), homeFolder());
const checksumFile = () => join(systemdSecretsFolder(isUserService(), homeFolder()), 'unit.cksum');

export const systemctl = (env: Environment, ...args: string[]): Promise<string> =>
  runTool('systemctl', [manager(), ...args], env);

export const readUnit = (): Promise<string> => readSmallText(unitFile()).catch(() => '');

/** Whether a service would. That of a user needs lingering, which many systems let only root turn on. */
export async function outlivesLogout(env: Environment): Promise<boolean> {
  // A user's service manager does not respond after `su`. In a chroot, systemctl succeeds without an answer.
  if ((await systemctl(env, 'show-environment').catch(() => '')) === '') return false;
  if (!isUserService() || existsSync(`/var/lib/systemd/linger/${userInfo().username}`)) return true;
  return succeeds(runTool('loginctl', ['--no-ask-password', 'enable-linger'], env));
}

/**
 * Installs and starts the agent's service. If systemd can't start it, deletes it and returns undefined.
 *
 * @throws `install.schedules` if the present unit was edited
 */
export async function addService(
  cli: Cli,
  options: SystemdOptions,
): Promise<ScheduleTest | undefined> {
  const { env } = cli.terminal;
  const unit = renderSystemdUnit(options);
  await assertReplaceable(unit, env);
  // The unit can make only existing folders writable. The test reports one that is missing.
  for (const folder of [dirname(unitFile()), ...options.needs.backupFolders, ...options.folders])
    await succeeds(mkdir(folder, { recursive: true, mode: 0o700 }));
  await writePrivateFile(checksumFile(), await checksumOf(unit, env));
  await writeFileAtomic(unitFile(), unit, { mode: 0o644 });
  const isActive = () => succeeds(systemctl(env, 'is-active', SERVICE_NAME));
  return withFirstRun(cli, async (run) => {
    try {
      await systemctl(env, 'daemon-reload');
      await systemctl(env, 'enable', SERVICE_NAME);
      await systemctl(env, 'restart', SERVICE_NAME);
      if ((await run.hasStarted(isActive)) || (await isActive())) return await run.result();
    } catch (error) {
      throwIfCancelled(cli.context.signal);
      cli.context.log.info(messageOf(error));
    }
    // A unit that systemd could not load can't be disabled.
    await removeService(env).catch(() => rm(unitFile(), { force: true }));
    cli.out.alert(
      `systemd could not start the agent, so its unit was deleted, and cron is tried. To see why, run "journalctl ${manager()} -u ${SERVICE_NAME}".`,
    );
    return undefined;
  });
}

export async function removeService(env: Environment): Promise<void> {
  await systemctl(env, 'disable', '--now', SERVICE_NAME);
  await rm(unitFile(), { force: true });
  await systemctl(env, 'daemon-reload');
}

async function assertReplaceable(unit: string, env: Environment): Promise<void> {
  const present = await readUnit();
  const recorded = await readSmallText(checksumFile()).catch(() => '');
  if (present === '' || present === unit || recorded === (await checksumOf(present, env))) return;
  throw installErrors.schedules({
    message: `${unitFile()} has other settings.`,
    next: 'To replace them, delete that file, and set up the schedules again.',
  });
}

/** As all releases have recorded it. */
function checksumOf(unit: string, env: Environment): Promise<string> {
  const { config = '', listen = '' } = agentsInUnit(unit, homeFolder())[0] ?? {};
  return runTool('cksum', [], env, `${config} ${listen}\n${unit}`);
}
