import type { buildConnector } from 'undici';

/** A small number is enough, because an error is looked up right after it occurs. */
const MAX_RECORDED_ERRORS = 32;

/**
 * Wraps undici's connector, and records the first error of each connection. A TLS 1.3 server rejects a client
 * certificate only after the handshake, with an alert followed by the end of the stream. undici reports only the end.
 */
export class ErrorRecordingConnector {
  readonly connect: buildConnector.connector;
  readonly #errorsByPort = new Map<number, Error>();

  constructor(plain: buildConnector.connector) {
    this.connect = (target, done) =>
      plain(target, (...result) => {
        const socket = result[1];
        const port = socket?.localPort;
        if (socket !== null && port !== undefined) {
          this.#errorsByPort.delete(port);
          socket.prependOnceListener('error', (error: Error) => this.#recordError(port, error));
        }
        done(...result);
      });
  }

  /** Returns the recorded socket error behind an undici error, or the error itself. */
  causeOf(error: unknown): unknown {
    if (!(error instanceof Error) || !('socket' in error)) return error;
    const port = (error.socket as { localPort?: number } | null | undefined)?.localPort;
    return (port === undefined ? undefined : this.#errorsByPort.get(port)) ?? error;
  }

  #recordError(port: number, error: Error): void {
    const oldest = this.#errorsByPort.keys().next().value;
    if (this.#errorsByPort.size >= MAX_RECORDED_ERRORS && oldest !== undefined)
      this.#errorsByPort.delete(oldest);
    this.#errorsByPort.set(port, error);
  }
}
