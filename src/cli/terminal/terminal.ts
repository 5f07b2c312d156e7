import { fstatSync, statSync, writeSync } from 'node:fs';
import { isatty } from 'node:tty';
import type { Readable, Writable } from 'node:stream';
import { tryParse } from '../../core/util/catchErrors';
import { cliErrors } from '../cliErrors';

/** The part of a `Writable` that is needed to print. */
export interface OutputStream extends Partial<
  Pick<Writable, 'destroyed' | 'writableEnded' | 'errored'>
> {
  write(data: string | Uint8Array, done?: (error?: Error | null) => void): unknown;
}

/** The parts of the process that a command uses, so that tests can mock them. */
export interface Terminal {
  readonly stdout: OutputStream;
  readonly stderr: Writable;
  /** Call this only when input is needed: reading from stdin keeps the process alive. */
  stdin(): Readable;
  readonly isTerminal: { stdin: boolean; stdout: boolean; stderr: boolean };
  /** Width of stderr in characters. */
  columns(): number;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly cwd: string;
}

/**
 * Returns the real process's terminal. If a reader closes its pipe early (`| head`), the command continues and the
 * remaining output is dropped. Node's streams are opened on first use, because that takes a fifth of Node's own start.
 *
 * @param isQuick the command only prints a result, so it may wait for a slow reader of a short output
 */
export function processTerminal(isQuick: boolean): Terminal & { flush(): Promise<unknown> } {
  const cwd = tryParse(() => process.cwd());
  const opened: { stdout?: Writable; stderr?: Writable } = {};
  const open = (name: 'stdout' | 'stderr') => (opened[name] ??= ignoreWriteErrors(process[name]));
  const isTerminal = { stdin: isTty(0), stdout: isTty(1), stderr: isTty(2) };
  const directOutput: OutputStream = {
    write(data, done) {
      const bytes = typeof data === 'string' ? Buffer.from(data) : data;
      const isDirect = opened.stdout === undefined && bytes.length <= MAX_DIRECT_BYTES;
      // After an error, such as a full pipe, the stream takes over.
      const written = isDirect ? (tryParse(() => writeSync(1, bytes)) ?? 0) : 0;
      if (written === bytes.length) done?.();
      else open('stdout').write(bytes.subarray(written), done);
    },
  };
  return {
    get stdout() {
      const isDirect = isQuick && !isTerminal.stdout && opened.stdout === undefined;
      return isDirect ? directOutput : open('stdout');
    },
    get stderr() {
      return open('stderr');
    },
    flush: () => Promise.all(Object.values(opened).map(flushStream)),
    stdin: () => process.stdin,
    isTerminal,
    columns: () => process.stderr.columns || 80,
    env: process.env,
    get cwd() {
      if (cwd !== undefined) return cwd;
      throw cliErrors.usage({
        message: 'The current folder no longer exists.',
        next: 'Change to another folder, and run the command again.',
      });
    },
  };
}

/** This fits into an empty pipe. */
const MAX_DIRECT_BYTES = 16 * 1024;

/** Loads node:tty, and with it all of Node's streams, only for a device that may be a terminal. */
function isTty(descriptor: number): boolean {
  const isOther = () => {
    const info = fstatSync(descriptor);
    return !info.isCharacterDevice() || info.rdev === statSync('/dev/null').rdev;
  };
  if (process.platform !== 'win32' && tryParse(isOther) === true) return false;
  return isatty(descriptor);
}

function ignoreWriteErrors(stream: NodeJS.WriteStream): NodeJS.WriteStream {
  // Without a listener EPIPE would end the process in the middle of a backup.
  stream.on('error', () => undefined);
  return stream;
}

/** Resolves once all written data has left the process, or the stream has closed or failed. */
export function flushStream(stream: OutputStream): Promise<void> {
  return new Promise((resolve) => {
    if (stream.destroyed || stream.writableEnded || stream.errored) resolve();
    else stream.write('', () => resolve());
  });
}
