import { createHash } from 'node:crypto';
import { basename, join } from 'node:path';
import * as z from 'zod';
import { readSmallText } from '../fs/smallFile';
import { PROGRAM_FOLDER } from './userFolders';

const jobSchema = z.object({
  config: z.string(),
  /** They contain no secret. */
  variables: z.record(z.string(), z.string()),
});

/** What launchd or the Task Scheduler runs for a configuration. They only name its file, so it can change while it runs. */
export type AgentJob = z.infer<typeof jobSchema>;

export function jobFileOf(config: string, home: string): string {
  // All users of Windows share the names of tasks. VS Code writes a drive's letter in lower case.
  const owner = `${home}\n${config}`;
  const hash = createHash('sha256').update(
    process.platform === 'win32' ? owner.toLowerCase() : owner,
  );
  return join(home, PROGRAM_FOLDER, 'jobs', `cluster-backup.${hash.digest('hex').slice(0, 12)}`);
}

/** Has the output of the last run. */
export const jobLogOf = (jobFile: string): string => `${jobFile}.log`;

/** That of the user's desktop, whose jobs get the SSH agent and the keychain. */
export const launchdDomain = (): string => `gui/${process.getuid?.()}`;
export const launchdServiceOf = (jobFile: string): string =>
  `${launchdDomain()}/${basename(jobFile)}`;

export const windowsProgram = (name: string): string =>
  join(process.env['SystemRoot'] ?? 'C:\\Windows', 'System32', name);

/** The command that lets the scheduler start a job now, unless it is running. */
export function jobStartCommand(jobFile: string): [program: string, args: string[]] {
  return process.platform === 'win32'
    ? [windowsProgram('schtasks.exe'), ['/run', '/tn', basename(jobFile)]]
    : ['launchctl', ['kickstart', launchdServiceOf(jobFile)]];
}

export async function readJob(jobFile: string): Promise<AgentJob> {
  return jobSchema.parse(JSON.parse(await readSmallText(jobFile)));
}
