import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { removeOnExit } from '../programs/cleanup';
import { asWindowsPath, ensureWindowsNode } from '../programs/tools/windowsNode';

export interface Outcome {
  code: number;
  out: string;
  err: string;
}

/** Runs a script with Node.js for Windows, under Wine. Paths in the arguments are those of Windows. */
export async function onWindows(
  args: readonly string[],
  { env = {}, cwd }: { env?: NodeJS.ProcessEnv; cwd?: string } = {},
): Promise<Outcome> {
  const node = await ensureWindowsNode();
  const folder = mkdtempSync(join(tmpdir(), 'on-windows-'));
  const [out, err] = ['out', 'err'].map((name) => join(folder, name)) as [string, string];
  const child = spawn(node.program, [...node.args, ...args], {
    cwd,
    env: { ...node.env, ...env },
    stdio: ['ignore', openSync(out, 'w'), openSync(err, 'w')],
    detached: true,
  });
  const forget = removeOnExit({ child });
  const [code, signal] = (await once(child, 'exit')) as [number | null, string | null];
  await forget();
  const read = (file: string) => readFileSync(file, 'utf8').replaceAll('\r\n', '\n');
  const outcome = { code: code ?? -1, out: read(out), err: read(err) + (signal ?? '') };
  rmSync(folder, { recursive: true });
  return outcome;
}

/**
 * `node onWindows.js SCRIPT ARGUMENTS…` runs a test step on Windows. Features that Wine lacks are reported, but do not
 * fail the step.
 */
async function main(): Promise<void> {
  const counts = process.env['CLUSTER_BACKUP_TEST_COUNTS'];
  const env = {
    CI: '',
    ...(counts === undefined ? {} : { CLUSTER_BACKUP_TEST_COUNTS: asWindowsPath(counts) }),
  };
  const { code, out, err } = await onWindows(process.argv.slice(2), { env });
  console.log(out, err);
  process.exitCode = code;
}

if (require.main === module) void main();
