import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { userInfo } from 'node:os';
import { dirname, join } from 'node:path';
import * as z from 'zod';
import { configErrors } from '../../core/config/configErrors';
import { tryParse } from '../../core/util/catchErrors';
import { homeFolder } from '../../core/util/home';
import { parseJson } from '../../core/util/parseJson';
import { cronWord, shellWord } from '../../text/escape';
import { readSmallText, unreadableReasonText } from '../fs/smallFile';
import { runProgram } from '../programs/runProgram';
import { parseSystemdVariables, parseVariables, writtenValues } from './assignments';
import { readCrontab, systemdUnitFile } from './schedulerFiles';
import { PROGRAM_FOLDER, systemdSecretsFolder } from './userFolders';

// Up to version 0.7, cron's shell read the secrets from one file, and systemd from another. Users edited both.

type Variables = Record<string, string>;

interface FoundFile {
  path: string;
  scheduler: 'cron' | 'systemd';
  text: string;
}

export interface EarlierFile {
  path: string;
  hash: string;
  /** As the scheduler saw them. */
  variables: Variables;
  /** What the user wrote or the command line read, where that differs. Backups may be encrypted with each. */
  otherReadings: Map<string, string[]>;
  configurations: string[];
}

/** Lines that every reader takes in the same way, such as those that a release wrote. */
const PLAIN_LINES = /^(?:#.*|export \w+=(?:"(?:[^"\\$`]|\\["\\$`])*"|'[^']*'))$/gm;
const COMPUTED = /^[ \t]*(?:export )?(\w+)=(?!')(?:[^\\\n]|\\.)*[$`]/gm;
const MEANT_FOR_SHELL = /^(\$\(.*\)|`.*`|\$\{?[A-Z_]+\}?)$|^(\$\{?HOME\}?|~)\/|\$\{?PATH\b/;
const SET_BY_SHELL = ['PWD', 'OLDPWD', 'SHLVL', '_', ''];
const SHELL_TIMEOUT_MS = 30_000;

const isUser = () => process.getuid?.() !== 0;

/** @throws `config.unreadable` */
export const readIfThere = (file: string): Promise<string | undefined> =>
  readSmallText(file).catch((cause: unknown) => {
    if (['ENOENT', 'ENOTDIR'].includes((cause as NodeJS.ErrnoException).code ?? ''))
      return undefined;
    throw configErrors.unreadable({ message: `${file} ${unreadableReasonText(cause)}.`, cause });
  });

async function findEarlierFiles(userConfigFile: string): Promise<FoundFile[]> {
  const candidates = [
    { scheduler: 'cron', path: join(dirname(userConfigFile), 'secrets') },
    { scheduler: 'systemd', path: join(systemdSecretsFolder(isUser(), homeFolder()), 'agent.env') },
  ] as const;
  const found: FoundFile[] = [];
  for (const file of candidates) {
    // The folder for systemd's credentials has the same name.
    const stats = await stat(file.path).catch(() => undefined);
    const text = stats?.isFile() ? await readIfThere(file.path) : undefined;
    if (text !== undefined) found.push({ ...file, text });
  }
  return found;
}

/** Whether a schedule still loads such a file. `agent start` replaces its unit or line with one that does not. */
export async function hasScheduleWithEarlierFile(userConfigFile: string): Promise<boolean> {
  const files = await findEarlierFiles(userConfigFile);
  return (await Promise.all(files.map(isLoadedByScheduler))).includes(true);
}

async function isLoadedByScheduler({ path, scheduler }: FoundFile): Promise<boolean> {
  if (scheduler === 'cron')
    return loadsFile((await readCrontab(process.env)).replace(/^[ \t]*#.*/gm, ''), path);
  const unit = await readSmallText(systemdUnitFile(isUser(), homeFolder())).catch(() => '');
  return /^EnvironmentFile=.*\/agent\.env$/m.test(unit);
}

function loadsFile(crontab: string, path: string): boolean {
  const expanded = crontab.replace(/ (~|\$HOME)\//g, () => ` ${homeFolder()}/`);
  return [' ', ';'].some((end) => expanded.includes(` . ${cronWord(path)}${end}`));
}

/** Reads the files that have changed since their import. A file that a scheduler loads comes last, so its values count. */
export async function readEarlierFiles(
  userConfigFile: string,
  imported: Record<string, { hash: string }>,
): Promise<EarlierFile[]> {
  const read: EarlierFile[] = [];
  for (const file of await findEarlierFiles(userConfigFile)) {
    const { path, text, scheduler } = file;
    const hash = createHash('sha256').update(text).digest('hex');
    if (imported[path]?.hash === hash) continue;
    const variables = Object.fromEntries(
      scheduler === 'systemd' ? parseSystemdVariables(text) : await readCronFile(file),
    );
    const configurations = [...text.matchAll(/^# Used by (.*)/gm)].flatMap(
      ([, quoted = '']) => parseJson(quoted, z.string()) ?? [],
    );
    const otherReadings = otherReadingsOf(text, variables);
    const result = { path, hash, variables, configurations, otherReadings };
    if (read.length > 0 && (await isLoadedByScheduler(file))) read.push(result);
    else read.unshift(result);
  }
  return read;
}

async function readCronFile({ path, text }: FoundFile): Promise<Map<string, string>> {
  const variables = parseVariables(text);
  if (text.replace(PLAIN_LINES, '').trim() === '') return variables;
  const crontab = await readCrontab(process.env);
  // A job of launchd or the Task Scheduler has used no shell.
  const hasJobs = existsSync(join(homeFolder(), PROGRAM_FOLDER, 'jobs'));
  if (hasJobs && !(await isLoadedByScheduler({ path, text, scheduler: 'cron' }))) return variables;
  // A wrong passphrase is worse than none.
  for (const [, name = ''] of text.matchAll(COMPUTED)) variables.delete(name);
  // Only a file that cron has run is run here. `agent stop` leaves its line as a comment.
  if (!loadsFile(crontab, path)) return variables;
  return new Map([...variables, ...(await askShell(path, crontab))]);
}

/** Returns what the file exports in the environment of crontab(5), or nothing if the shell can't read it. */
async function askShell(path: string, crontab: string): Promise<[string, string][]> {
  const env: Variables & { SHELL: string } = {
    SHELL: '/bin/sh',
    PATH: '/usr/bin:/bin',
    HOME: homeFolder(),
    LOGNAME: tryParse(() => userInfo().username) ?? '',
    ...Object.fromEntries(parseVariables(crontab)),
  };
  // The path is no argument, because "$1" in a value was empty for cron.
  const command = `. ${shellWord(path)} </dev/null >/dev/null 2>&1; exec /usr/bin/env -0`;
  const options = { env, cwd: homeFolder(), timeoutMs: SHELL_TIMEOUT_MS };
  const { stdout, failure } = await runProgram(env.SHELL, ['-c', command], options);
  if (failure !== undefined) return [];
  return stdout
    .split('\0')
    .map((entry): [string, string] => [entry.replace(/=[^]*/, ''), entry.replace(/[^=]*=/, '')])
    .filter(([name, value]) => !SET_BY_SHELL.includes(name) && env[name] !== value);
}

function otherReadingsOf(text: string, seen: Variables): Map<string, string[]> {
  const ofCommandLine = parseVariables(text);
  const readings = new Map<string, string[]>();
  for (const [name, written] of writtenValues(text)) {
    if (MEANT_FOR_SHELL.test(written)) continue;
    const withoutVariables = name in seen ? '' : written.replace(/\$(\d|\w+)/g, '');
    const values = [written, ofCommandLine.get(name) ?? '', withoutVariables];
    const others = values.filter((value) => value !== '' && value !== seen[name]);
    if (others.length > 0) readings.set(name, others);
  }
  return readings;
}
