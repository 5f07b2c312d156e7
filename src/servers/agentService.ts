import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { homeFolder } from '../core/util/home';
import { systemdUnitFile } from '../host/environment/schedulerFiles';

/** Whether the agent's service belongs to the user's service manager, not the system's. */
export const isUserService = (): boolean => process.getuid?.() !== 0;

/**
 * A service reads its program only when it starts. A restart would cancel its work, so another process
 * waits for the end of that.
 *
 * @param command starts the command line
 */
export function restartServiceWhenIdle([program, ...args]: readonly [string, ...string[]]): void {
  if (!existsSync(systemdUnitFile(isUserService(), homeFolder()))) return;
  const env = { ...process.env, ELECTRON_RUN_AS_NODE: '1' };
  spawn(program, [...args, 'agent', 'restart'], { env, detached: true, stdio: 'ignore' })
    .on('error', () => undefined)
    .unref();
}
