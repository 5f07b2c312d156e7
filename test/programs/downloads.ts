import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { defined } from '../../src/core/util/defined';
import { plainEnvironment, run } from './processes';

const UNITS: Readonly<Record<string, number>> = { B: 1, kB: 1e3, MB: 1e6, GB: 1e9 };

/** The file with the bytes of one download on each line. Only `npm start` has one: see `countDownloads` in install.mjs. */
const downloadsFile = (): string | undefined => process.env['CLUSTER_BACKUP_TEST_DOWNLOADS'];

/** Returns how many bytes npm and apt have downloaded so far. */
export function downloadedBytes(): number {
  const file = downloadsFile();
  if (file === undefined || !existsSync(file)) return 0;
  return readFileSync(file, 'utf8')
    .split('\n')
    .reduce((sum, line) => sum + Number(line), 0);
}

/** Runs apt-get, and records the size that it reports, which is rounded to three or four digits. */
export async function runApt(args: readonly string[], cwd?: string): Promise<void> {
  const env = { ...plainEnvironment(), DEBIAN_FRONTEND: 'noninteractive', LC_ALL: 'C' };
  const output = await run('apt-get', ['-q', ...args], { env, ...defined({ cwd }) });
  const [, amount = '0', unit = 'B'] = /^Fetched ([\d.]+) (\w+)/m.exec(output) ?? [];
  const file = downloadsFile();
  if (file === undefined) return;
  appendFileSync(file, `${Math.round(Number(amount) * (UNITS[unit] ?? 1))}\n`);
}
