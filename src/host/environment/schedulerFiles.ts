import { join } from 'node:path';
import type { Environment } from '../../core/util/environment';
import { runProgram } from '../programs/runProgram';

export const SERVICE_NAME = 'cluster-backup-agent';

export function systemdUnitFile(user: boolean, home: string): string {
  const folder = user ? join(home, '.config/systemd/user') : '/etc/systemd/system';
  return join(folder, `${SERVICE_NAME}.service`);
}

export const readCrontab = async (env: Environment): Promise<string> =>
  (await tryReadCrontab(env)) ?? '';

/** Returns undefined if it is not known what the crontab contains. */
export async function tryReadCrontab(env: Environment): Promise<string | undefined> {
  if (process.platform === 'win32') return '';
  const options = { env: { ...env, LC_ALL: 'C' }, timeoutMs: 10_000 };
  const { stdout, stderr, failure } = await runProgram('crontab', ['-l'], options);
  if (failure === undefined) return stdout;
  return /no crontab|no such file/i.test(stderr) ? '' : undefined;
}
