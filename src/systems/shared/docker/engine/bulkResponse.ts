import type { IncomingHttpHeaders } from 'node:http';
import { connect, type Socket } from 'node:net';
import { addAbortSignal, Readable } from 'node:stream';
import { POOL_BUFFER_BYTES, acquireBuffer } from '../../../../core/util/bufferPool';

const HEAD_END = '\r\n\r\n';
/** A partial block is passed on after this time, so that a slow response does not look stalled. */
const FLUSH_AFTER_MS = 1000;

/**
 * Reads a response from a local socket in blocks of 256 KB. The engine sends archives in chunks of 32 KB, and Node's
 * HTTP parser takes as long for each as verifying it does. This class uses HTTP/1.0, whose body is not chunked and ends
 * with the connection. Use it only for formats that mark their own end, like tar.
 */
export class BulkResponse extends Readable {
  /** Other statuses are handled by Node's HTTP client. */
  readonly statusCode = 200;
  /** Empty, because no caller needs the headers. */
  readonly headers: IncomingHttpHeaders = {};
  complete = false;
  readonly #socket: Socket;
  #hasHead = false;
  #block = acquireBuffer();
  #filled = 0;
  #lastFlush = performance.now();

  /** @param onHead called with the status line and the headers */
  private constructor(socket: string, request: string, onHead: (head: string) => void) {
    super({ highWaterMark: POOL_BUFFER_BYTES });
    this.#socket = connect({
      path: socket,
      onread: {
        buffer: () => this.#block.subarray(this.#filled),
        callback: (bytes: number) => this.#onBytes(bytes, onHead),
      },
    });
    this.#socket.on('error', (error) => this.destroy(error));
    this.#socket.once('end', () => this.#end());
    this.#socket.write(request);
  }

  /**
   * Resolves when the response starts. Returns undefined for an error status, or if a proxy does not support HTTP/1.0
   * or still sends chunks.
   */
  static open(
    socket: string,
    path: string,
    headers: Readonly<Record<string, string>>,
    signal: AbortSignal,
  ): Promise<BulkResponse | undefined> {
    const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`);
    const request = `GET ${path} HTTP/1.0\r\n${lines.join('')}\r\n`;
    return new Promise((resolve, reject) => {
      const response = new BulkResponse(socket, request, (head) => {
        const isPlain = /^HTTP\S+ 200/.test(head) && !/^transfer-encoding:/im.test(head);
        resolve(isPlain ? response : undefined);
        if (!isPlain) response.destroy();
      });
      response.once('error', reject);
      addAbortSignal(signal, response);
    });
  }

  override _read(): void {
    this.#socket.resume();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#socket.destroy();
    done(error);
  }

  /** @returns whether to continue reading */
  #onBytes(bytes: number, onHead: (head: string) => void): boolean {
    this.#filled += bytes;
    if (!this.#hasHead && !this.#readHead(onHead)) return true;
    const now = performance.now();
    if (this.#filled < POOL_BUFFER_BYTES && now - this.#lastFlush < FLUSH_AFTER_MS) return true;
    this.#lastFlush = now;
    const block = this.#block.subarray(0, this.#filled);
    this.#block = acquireBuffer();
    this.#filled = 0;
    return this.push(block);
  }

  #readHead(onHead: (head: string) => void): boolean {
    const end = this.#block.subarray(0, this.#filled).indexOf(HEAD_END);
    if (end < 0) return false;
    this.#hasHead = true;
    onHead(this.#block.toString('latin1', 0, end));
    const from = end + HEAD_END.length;
    this.#block.copyWithin(0, from, this.#filled);
    this.#filled -= from;
    return true;
  }

  #end(): void {
    if (!this.#hasHead) {
      this.destroy(Object.assign(new Error('closed'), { code: 'ECONNRESET' }));
      return;
    }
    this.complete = true;
    if (this.#filled > 0) this.push(this.#block.subarray(0, this.#filled));
    this.push(null);
  }
}
