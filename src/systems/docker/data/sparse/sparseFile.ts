import { PassThrough } from 'node:stream';
import { finished } from 'node:stream/promises';
import type { RawName } from '../../../../core/util/fileName';
import type { HelperShell } from '../../../../core/ports';
import { helperError } from '../../../../restic/read/inPlace/helperFiles';
import { shellScript } from '../../../../text/script';
import { isRestorableTime } from '../../../../archives/tar/entryStates';
import { HOLE_BYTES, isZeros } from '../../../../archives/tar/holes';
import writeSparse from './writeSparse.sh';

/** The most data for one `dd`. */
const RUN_BYTES = 64 * HOLE_BYTES;
const MAX_ERROR_LENGTH = 2000;

const SCRIPT = shellScript([writeSparse], { block_bytes: HOLE_BYTES });

interface EmptyFile {
  /** In the helper. */
  path: RawName;
  size: number;
  /** Seconds since 1970. */
  mtime: number;
}

/** Writes the content of an empty file with BusyBox in a helper, and skips its holes. */
export class SparseFile {
  private readonly input = new PassThrough();
  private readonly run = Buffer.allocUnsafe(RUN_BYTES);
  private filled = 0;
  /** Where the run begins in the file. */
  private offset = 0;
  private readonly exited: Promise<void>;
  private hasExited = false;
  private resumeWriting = (): void => undefined;

  constructor(shell: HelperShell, file: EmptyFile, signal: AbortSignal) {
    this.input.on('drain', () => this.resumeWriting());
    this.exited = this.runScript(shell, file, signal).finally(() => {
      this.hasExited = true;
      this.resumeWriting();
    });
    // `write` and `end` report the error.
    this.exited.catch(() => undefined);
  }

  /** @param chunk may be reused after the call */
  async write(chunk: Buffer): Promise<void> {
    for (let at = 0; at < chunk.length;) {
      const missing = HOLE_BYTES - (this.filled % HOLE_BYTES);
      const length = chunk.copy(this.run, this.filled, at, Math.min(chunk.length, at + missing));
      at += length;
      this.filled += length;
      if (length < missing) return;
      if (isZeros(this.run, this.filled - HOLE_BYTES, this.filled))
        await this.send(this.filled - HOLE_BYTES);
      else if (this.filled === RUN_BYTES) await this.send(this.filled);
    }
  }

  /** Waits until the file is complete, and has its time. */
  async end(): Promise<void> {
    await this.send(this.filled);
    this.input.end('end\n');
    await this.exited;
  }

  /** Sends the start of the run, and skips the rest. */
  private async send(length: number): Promise<void> {
    const line = `${this.offset / HOLE_BYTES} ${length}\n`;
    this.offset += this.filled;
    this.filled = 0;
    if (this.hasExited) return this.exited;
    if (length === 0) return;
    if (!this.input.write(Buffer.concat([Buffer.from(line), this.run.subarray(0, length)])))
      await new Promise<void>((resolve) => (this.resumeWriting = resolve));
  }

  private async runScript(shell: HelperShell, file: EmptyFile, signal: AbortSignal) {
    const { path, size, mtime } = file;
    const octal = (byte: string) => `\\${byte.charCodeAt(0).toString(8).padStart(3, '0')}`;
    const time = isRestorableTime(mtime) ? Math.floor(mtime) : 0;
    const args = [path.replace(/[^\w./]/g, octal), String(size), String(time)];
    let errors = '';
    const running = await shell({
      command: ['sh', '-c', SCRIPT, 'sh', ...args],
      input: this.input,
      onErrorOutput: (chunk) => (errors = (errors + String(chunk)).slice(0, MAX_ERROR_LENGTH)),
      signal,
    });
    await finished(running.output.resume()).catch((error: unknown) => {
      // A script that fails leaves input unread, which may break the connection.
      if (errors === '') throw error;
    });
    const { code } = await running.end();
    if (code !== 0)
      throw helperError('write a sparse file', errors.trim() || `it exited with ${code}`);
  }
}
