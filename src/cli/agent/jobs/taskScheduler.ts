import { basename, dirname, relative } from 'node:path';
import { rm, writeFileAtomic } from '../../../host/fs/retryingFs';
import { succeeds } from '../../../core/util/catchErrors';
import { htmlText } from '../../../text/escape';
import { type JobScheduler, runTool } from './scheduler';
import type { Environment } from '../../../core/util/environment';
import { jobStartCommand, windowsProgram } from '../../../host/environment/agentJob';

// Follows Microsoft's "Task Scheduler Schema". The options of schtasks can't allow a task to run on battery.

const schtasks = (verb: string, jobFile: string, env: Environment, ...options: string[]) =>
  runTool(windowsProgram('schtasks.exe'), [verb, '/tn', basename(jobFile), ...options], env);

export const taskScheduler: JobScheduler = {
  name: 'the Task Scheduler',
  advice: 'Log in at the desktop, check that no security program blocks the task, and try again.',
  restriction:
    'If only the schedules lack a network drive, write its path as \\\\HOST\\SHARE in the configuration.',
  async add(jobFile, launcher, env) {
    const xml = `${jobFile}.xml`;
    await writeFileAtomic(xml, Buffer.from(`\ufeff${renderTask(jobFile, launcher)}`, 'utf16le'));
    await schtasks('/create', jobFile, env, '/xml', xml, '/f');
    await runTool(...jobStartCommand(jobFile), env);
  },
  async remove(jobFile, env) {
    if (await succeeds(schtasks('/query', jobFile, env)))
      await schtasks('/delete', jobFile, env, '/f');
    await rm(`${jobFile}.xml`, { force: true });
  },
};

/**
 * A headless console has no window (PowerShell/PowerShell#3028). The paths in the arguments are relative, so cmd.exe
 * sees no character of the user's. `InteractiveToken` needs neither a password nor an administrator.
 * The default priority, 7, has low I/O priority.
 */
function renderTask(jobFile: string, launcher: string): string {
  const folder = dirname(launcher);
  return `<?xml version="1.0" encoding="UTF-16"?>
<Task version="1.2" xmlns="http://schemas.microsoft.com/windows/2004/02/mit/task">
  <RegistrationInfo><Description>Runs the schedules of Cluster Backup.</Description></RegistrationInfo>
  <Triggers>
    <TimeTrigger>
      <Repetition><Interval>PT15M</Interval></Repetition>
      <StartBoundary>2020-01-01T00:00:00</StartBoundary>
    </TimeTrigger>
  </Triggers>
  <Principals><Principal id="Author"><LogonType>InteractiveToken</LogonType></Principal></Principals>
  <Settings>
    <MultipleInstancesPolicy>IgnoreNew</MultipleInstancesPolicy>
    <DisallowStartIfOnBatteries>false</DisallowStartIfOnBatteries>
    <StopIfGoingOnBatteries>false</StopIfGoingOnBatteries>
    <StartWhenAvailable>true</StartWhenAvailable>
    <ExecutionTimeLimit>PT0S</ExecutionTimeLimit>
    <Priority>5</Priority>
  </Settings>
  <Actions Context="Author">
    <Exec>
      <Command>${htmlText(windowsProgram('conhost.exe'))}</Command>
      <Arguments>--headless cmd.exe /d /c .\\${basename(launcher)} agent run ${relative(folder, jobFile)}</Arguments>
      <WorkingDirectory>${htmlText(folder)}</WorkingDirectory>
    </Exec>
  </Actions>
</Task>
`;
}
