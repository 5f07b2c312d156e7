import { PassThrough } from 'node:stream';
import { ReadStream, WriteStream } from 'node:tty';
import type { DatabaseUser, TerminalSize } from '../../core/ports';
import type { Terminal } from './terminal';

type Input = Awaited<ReturnType<DatabaseUser['read']>>;

/**
 * Connects standard input and output to a program that runs elsewhere. Input is taken only from the first read, so that
 * Ctrl+C cancels until then.
 *
 * @param onReady is called before that
 */
export function attachTerminal(
  terminal: Terminal,
  onReady: (isTerminal: boolean) => void,
): Pick<DatabaseUser, 'size' | 'read' | 'write'> & { detach: () => void } {
  const { stdout, stderr, isTerminal } = terminal;
  const screen = isTerminal.stdin && stdout instanceof WriteStream ? stdout : undefined;
  const sizeOf = ({ columns, rows }: WriteStream): TerminalSize => ({ columns, rows });
  let inputs: AsyncIterator<Input, undefined> | undefined;
  let detach = (): void => undefined;

  const begin = () => {
    onReady(screen !== undefined);
    const stdin = terminal.stdin();
    const keyboard = screen && stdin instanceof ReadStream ? stdin : undefined;
    const queue = new PassThrough({ objectMode: true });
    const resize = () => {
      if (screen && queue.writable) queue.write(sizeOf(screen));
    };
    // The window may have changed while the program started.
    resize();
    screen?.on('resize', resize);
    keyboard?.setRawMode(true);
    stdin.on('error', (error) => queue.destroy(error)).pipe(queue);
    detach = () => {
      screen?.off('resize', resize);
      stdin.unpipe(queue).pause();
      keyboard?.setRawMode(false);
    };
    return queue[Symbol.asyncIterator]() as AsyncIterator<Input, undefined>;
  };

  return {
    size: screen && sizeOf(screen),
    read: async () => (await (inputs ??= begin()).next()).value,
    write: (bytes, to) =>
      new Promise((resolve) => (to === 'output' ? stdout : stderr).write(bytes, () => resolve())),
    detach: () => detach(),
  };
}
