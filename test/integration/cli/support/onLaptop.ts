import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { shellWord } from '../../../../src/text/escape';
import type { Laptop } from '../../../programs/server/laptop';

/** What a person does after this text has appeared: types a line, or acts and then presses the returned keys. */
export type Reaction = [
  prompt: RegExp,
  typed: string | ((close: () => void) => Promise<string> | string),
];

/**
 * Runs the command line on a laptop. With reactions, it has a real terminal, and `out` is all that this has shown.
 *
 * @param line as in a shell, with or without the program's name
 */
export async function onLaptop(laptop: Laptop, line: string, reactions?: readonly Reaction[]) {
  const program = laptop.command().flat().map(shellWord).join(' ');
  const command = `exec ${program} ${line.replace(/^cluster-backup /, '')}`;
  const options = { env: { ...laptop.env, TERM: 'xterm' }, cwd: laptop.home, timeout: 170_000 };
  const child = reactions
    ? spawn('script', ['-qec', command, '/dev/null'], options)
    : spawn('sh', ['-c', command], options);
  const open = [...(reactions ?? [])];
  let [out, err, from] = ['', '', 0];
  child.stdin.on('error', () => undefined);
  child.stderr.setEncoding('utf8').on('data', (chunk: string) => (err += chunk));
  child.stdout.setEncoding('utf8').on('data', (chunk: string) => {
    out += chunk;
    const [prompt, typed] = open[0] ?? [];
    if (typed === undefined || !prompt?.test(out.slice(from))) return;
    from = out.length;
    open.shift();
    const keys = typeof typed === 'string' ? `${typed}\r` : typed(() => child.kill('SIGKILL'));
    void Promise.resolve(keys).then((pressed) => child.stdin.write(pressed));
  });
  const [code] = (await once(child, 'close')) as [number | null];
  return { code, out, err };
}
