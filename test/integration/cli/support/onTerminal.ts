import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { ensureDebianPackage } from '../../../programs/debian';
import { noLog } from '../../../programs/log';
import type { CliWorkspace } from './cliWorkspace';

/** What a person types after this text has appeared. */
export type Answer = [prompt: RegExp, typed: string, beforeTyping?: () => Promise<unknown>];

/**
 * Runs a line in a shell on a real terminal, in which `cluster-backup` is the built command line.
 *
 * @returns `text`: all that the terminal has shown
 */
export async function onTerminal(
  at: CliWorkspace,
  line: string,
  answers: readonly Answer[],
  env: Record<string, string> = {},
): Promise<{ code: number; text: string }> {
  const bin = join(at.folder, 'bin');
  await mkdir(bin, { recursive: true });
  const program = `#!/bin/sh\nexec "${process.execPath}" "${at.script}" "$@"\n`;
  await writeFile(join(bin, 'cluster-backup'), program, { mode: 0o755 });
  const PATH = `${bin}${delimiter}${process.env['PATH'] ?? ''}`;
  const script = await ensureDebianPackage('bsdutils', 'script', noLog);
  const child = spawn(script, ['-qec', line, '/dev/null'], {
    cwd: at.folder,
    env: at.environment({ PATH, TERM: 'xterm', NO_COLOR: '', ...env }),
  });
  const open = [...answers];
  let text = '';
  let from = 0;
  child.stdout.setEncoding('utf8').on('data', (chunk: string) => {
    text += chunk;
    const [next] = open;
    if (next === undefined || !next[0].test(text.slice(from))) return;
    from = text.length;
    open.shift();
    watchdog.refresh();
    const [, typed, beforeTyping] = next;
    void Promise.resolve(beforeTyping?.()).finally(() => child.stdin.write(`${typed}\r`));
  });
  // An unexpected question must not block the test.
  const watchdog = setTimeout(() => child.stdin.end('\x03\x03'), 100_000);
  const [code] = (await once(child, 'close')) as [number];
  clearTimeout(watchdog);
  return { code, text };
}
