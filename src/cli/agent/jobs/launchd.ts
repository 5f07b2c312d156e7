import { mkdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { rm, writeFileAtomic } from '../../../host/fs/retryingFs';
import { succeeds } from '../../../core/util/catchErrors';
import { homeFolder } from '../../../core/util/home';
import { htmlText } from '../../../text/escape';
import { type JobScheduler, runTool } from './scheduler';
import type { Environment } from '../../../core/util/environment';
import {
  jobStartCommand,
  launchdDomain,
  launchdServiceOf,
} from '../../../host/environment/agentJob';

// Follows launchctl(1) and launchd.plist(5).

const plistOf = (jobFile: string) =>
  join(homeFolder(), 'Library/LaunchAgents', `${basename(jobFile)}.plist`);
const isLoaded = (target: string, env: Environment) =>
  succeeds(runTool('launchctl', ['print', target], env));

/** False also on a Mac at which the user is logged in only with ssh. */
export const hasLaunchd = (env: Environment): Promise<boolean> => isLoaded(launchdDomain(), env);

export const launchd: JobScheduler = {
  name: 'launchd',
  advice: 'Allow cluster-backup under "Login Items" in the system settings, and try again.',
  restriction:
    'If only the schedules have this problem, macOS may deny them the local network or a folder: allow Node.js or VS Code under "Privacy & Security" in the system settings, or add a server.',
  async add(jobFile, launcher, env) {
    const [plist, service] = [plistOf(jobFile), launchdServiceOf(jobFile)];
    await mkdir(dirname(plist), { recursive: true });
    await writeFileAtomic(plist, renderPlist(jobFile, launcher), { mode: 0o644 });
    await runTool('launchctl', ['enable', service], env);
    // Loading it again would cancel a running backup.
    if (await isLoaded(service, env)) await runTool(...jobStartCommand(jobFile), env);
    else await runTool('launchctl', ['bootstrap', launchdDomain(), plist], env);
  },
  async remove(jobFile, env) {
    const service = launchdServiceOf(jobFile);
    await rm(plistOf(jobFile), { force: true });
    if (await isLoaded(service, env)) await runTool('launchctl', ['bootout', service], env);
  },
};

/**
 * Unlike StartInterval, StartCalendarInterval makes up for a run that was missed in sleep. Any other ProcessType throttles
 * the job's I/O, also while it has paused containers.
 */
function renderPlist(jobFile: string, launcher: string): string {
  const words = [launcher, 'agent', 'run', jobFile].map(
    (word) => `<string>${htmlText(word)}</string>`,
  );
  const times = [0, 15, 30, 45].map(
    (minute) => `<dict><key>Minute</key><integer>${minute}</integer></dict>`,
  );
  return `<?xml version="1.0" encoding="UTF-8"?>
<plist version="1.0">
<dict>
  <key>Label</key><string>${basename(jobFile)}</string>
  <key>ProgramArguments</key><array>${words.join('')}</array>
  <key>StartCalendarInterval</key><array>${times.join('')}</array>
  <key>ProcessType</key><string>Interactive</string>
  <key>RunAtLoad</key><true/>
  <key>ExitTimeOut</key><integer>90</integer>
</dict>
</plist>
`;
}
