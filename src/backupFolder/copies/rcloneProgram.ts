import { type ChildProcessByStdio, spawn } from 'node:child_process';
import type { Readable, Writable } from 'node:stream';
import { abortError, type ClusterBackupError, throwIfCancelled } from '../../core/errors';
import { copyErrors } from './errors';
import { listTooLongError } from './fileList';

/** rclone's exit codes for a missing folder or file (rclone.org/docs, "Exit code"). */
const NOT_FOUND_EXIT_CODES = [3, 4];
/** Up to version 1.5x, `deletefile` exits with the general failure code instead. */
const NOT_FOUND_MESSAGE = /(directory|object) not found|is a directory or doesn't exist/i;
/** Progress with `--stats-one-line`: "100M / 1 GBytes, 10%, 5 MBytes/s, ETA 3m". */
const STATS = /, (\d+)%, /;
/** The limit for output other than file contents. A listing has about 200 bytes for each file. */
const MAX_OUTPUT_BYTES = 64 << 20;
/** Longer messages are truncated. */
const MAX_LINE_LENGTH = 4096;

type Child = ChildProcessByStdio<Writable, Readable, Readable>;

/** How a run of rclone ended. */
export interface RcloneResult {
  /** Why it failed; undefined if it did not. */
  error?: ClusterBackupError;
  /** rclone found no such file or folder. It does not exist, or the user may not see it. */
  isNotFound: boolean;
}

export interface RcloneOptions {
  input?: string;
  /** Receives the progress of a transfer. Needs `STATS_FLAGS`. */
  percent?: (done: number) => void;
  /** Receives each line of rclone's log. */
  onLog?: (line: string) => void;
  onOutput?: (chunk: Buffer) => void;
}

export const STATS_FLAGS = ['--stats=1s', '--stats-one-line', '--stats-log-level=NOTICE'];

/** Runs the user's own rclone, 1.50 or later, for one remote. */
export class RcloneProgram {
  /** @param where the location, for messages */
  constructor(private readonly where: string) {}

  start(
    args: readonly string[],
    signal: AbortSignal,
    { percent, onLog }: RcloneOptions = {},
  ): { child: Child; ended: Promise<RcloneResult> } {
    throwIfCancelled(signal);
    // rclone must not prompt. An encrypted configuration needs RCLONE_CONFIG_PASS.
    const child: Child = spawn('rclone', ['--ask-password=false', ...args], {
      stdio: ['pipe', 'pipe', 'pipe'],
      // A flag of 1.51, which saves a request for each file of a bucket. Older ones ignore the variable.
      // AWS_CA_BUNDLE is for our own client: with it, rclone 1.53 and 1.60 refuse every bucket.
      env: { ...process.env, RCLONE_NO_MIMETYPE: 'true', AWS_CA_BUNDLE: undefined },
      signal,
      windowsHide: true,
    });
    child.stdin.on('error', () => undefined);
    let lastLine = '';
    readLines(child.stderr, (line) => {
      onLog?.(line);
      const [, done] = STATS.exec(line) ?? [];
      if (done !== undefined) percent?.(Number(done));
      else if (line.trim() !== '') lastLine = line;
    });
    const ended = new Promise<RcloneResult>((resolve) => {
      child.once('error', (cause: NodeJS.ErrnoException) => {
        const error = signal.aborted ? abortError(signal.reason) : this.notStartedError(cause);
        resolve({ error, isNotFound: false });
      });
      child.once('close', (code) => {
        if (code === 0) {
          resolve({ isNotFound: false });
          return;
        }
        const isNotFound =
          NOT_FOUND_EXIT_CODES.includes(code ?? -1) || NOT_FOUND_MESSAGE.test(lastLine);
        resolve({ error: rcloneError(this.where, lastLine), isNotFound });
      });
    });
    return { child, ended };
  }

  async run(
    args: readonly string[],
    signal: AbortSignal,
    { input = '', ...listeners }: RcloneOptions = {},
  ): Promise<RcloneResult & { out: string }> {
    const { child, ended } = this.start(args, signal, listeners);
    child.stdin.end(input);
    const chunks: Buffer[] = [];
    let bytes = 0;
    for await (const chunk of child.stdout as AsyncIterable<Buffer>) {
      bytes += chunk.length;
      if (bytes > MAX_OUTPUT_BYTES) {
        child.kill('SIGKILL');
        throw listTooLongError(this.where, `${MAX_OUTPUT_BYTES >> 20} MiB`);
      }
      chunks.push(chunk);
      listeners.onOutput?.(chunk);
    }
    return { out: Buffer.concat(chunks).toString(), ...(await ended) };
  }

  private notStartedError(cause: NodeJS.ErrnoException): ClusterBackupError {
    if (cause.code === 'ENOENT') {
      const message = `${this.where} needs the program rclone, but it is not in the PATH.`;
      return copyErrors.noRclone({ message, cause });
    }
    return copyErrors.failed({ message: `rclone did not start: ${cause.message}.`, cause });
  }
}

/** Reports the beginning of each line. The readers of Node and execa keep a line of any length in memory. */
function readLines(stream: Readable, onLine: (line: string) => void): void {
  let rest = '';
  stream.setEncoding('utf8').on('data', (text: string) => {
    const lines = (rest + text).split(/[\r\n]/).map((line) => line.slice(0, MAX_LINE_LENGTH));
    rest = lines.pop() ?? '';
    for (const line of lines) onLine(line);
  });
  stream.once('end', () => onLine(rest));
}

/** Maps rclone's last line to an error. The first match wins. */
const ERROR_PATTERNS = [
  [
    /didn't find section in config file/i,
    'badAddress',
    'Use a remote that "rclone listremotes" shows for the current user, or set it up with "rclone config".',
  ],
  [/unable to decrypt configuration/i, 'rclonePassword'],
  [/InvalidObjectState|restore first/i, 'archived'],
  // Many services report these two as 403.
  [
    /no space left|quota|insufficient.?(storage|space)|storage.?(full|cap.exceeded)|\b507\b/i,
    'full',
  ],
  [/WORM|ObjectLockedBy|protected by object lock|retentionPolicyNotMet|BlobImmutable/i, 'locked'],
  [
    /x509: certificate signed by unknown authority/,
    'failed',
    'The certificate is not trusted. If it is from your own CA, set RCLONE_CA_CERT to a PEM file with the certificate of this CA.',
  ],
  [
    /AuthorizationHeaderMalformed|incorrect region/i,
    'badAddress',
    'Correct "region" of the remote with "rclone config".',
  ],
  [
    /bad password|failed to authenticate decrypted block/i,
    'denied',
    'Correct the passwords of the encrypted remote. If they are right, the copy is damaged.',
  ],
  [
    /(access|permission) ?denied|unauthori[sz]ed|forbidden|invalid ?(access|credentials)|unable to authenticate|\b40[13]\b/i,
    'denied',
  ],
  [
    /connection (refused|reset)|no such host|timeout|timed out|unreachable|no route/i,
    'unreachable',
  ],
] as const satisfies readonly (readonly [RegExp, string, next?: string])[];

function rcloneError(where: string, lastLine: string): ClusterBackupError {
  const detail = lastLine
    .replace(/^\d{4}\/\d\d\/\d\d \d\d:\d\d:\d\d (?:[A-Z]+ *: )?/, '')
    .replace(/^Failed to rc: loopback:? call failed: /, '');
  const message = `rclone failed for ${where}: ${detail || 'it gave no reason'}`;
  const [, reason = 'failed', next] =
    ERROR_PATTERNS.find(([pattern]) => pattern.test(detail)) ?? [];
  return copyErrors[reason]({ message, ...(next && { next }) });
}
