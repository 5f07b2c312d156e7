import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { temporaryFolder } from '../programs/folders';

/** Runs a file of `test/host/bench` in a new window of the real VS Code, and returns the figures that it writes. */
export async function measureInEditor(
  name: string,
  env: NodeJS.ProcessEnv,
): Promise<Record<string, number>> {
  const folder = await temporaryFolder('bench');
  const out = join(folder.path, 'figures.json');
  try {
    const child = spawn(process.execPath, [join(__dirname, '../host/launch.js'), 'bench'], {
      stdio: ['ignore', 'inherit', 'inherit'],
      env: { ...process.env, ...env, BENCH_OUT: out, CLUSTER_BACKUP_TEST_FILE: `${name}.test.js` },
    });
    const [code] = (await once(child, 'close')) as [number | null];
    if (code !== 0) throw new Error('the run in the extension host failed');
    return JSON.parse(await readFile(out, 'utf8')) as Record<string, number>;
  } finally {
    await folder.remove();
  }
}
