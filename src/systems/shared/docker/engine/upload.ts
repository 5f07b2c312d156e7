import { request as httpRequest } from 'node:http';
import type { IncomingMessage, RequestOptions } from 'node:http';
import { Writable } from 'node:stream';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';

/** The idle timeout and the callbacks of an upload. */
interface UploadHooks {
  /** Milliseconds within which the engine must accept a chunk. */
  idle: number;
  /** Called when everything has been sent. */
  sent: () => void;
  /** Called when the engine stops accepting data. */
  onStall: (bytes: number) => void;
  /** Called when the source fails. The caller must abort the request, so that the engine never gets a complete one. */
  failed: (error: unknown) => void;
}

/**
 * Sends a request with a streamed body. It bypasses dockerode's modem, which does not report when a chunk is sent.
 *
 * @returns the response, which may start before the upload ends, and `end`, which must be called afterwards
 */
export function startUpload(
  options: RequestOptions,
  source: Readable,
  { idle, sent, onStall, failed }: UploadHooks,
): { answer: Promise<IncomingMessage>; end: () => void } {
  const call = httpRequest(options);
  const answer = new Promise<IncomingMessage>((resolve, reject) => {
    call.once('response', resolve);
    call.on('error', reject);
  });
  let bytes = 0;
  /** When the write of the current chunk started. */
  let since = Infinity;
  const body = new Writable({
    highWaterMark: 256 * 1024,
    write(chunk: Buffer, _encoding, done) {
      since = Date.now();
      call.write(chunk, (error) => {
        // The error event of the request reports the failure.
        if (error) return;
        since = Infinity;
        bytes += chunk.length;
        done();
      });
    },
    final(done) {
      call.end(sent);
      done();
    },
  });
  const checkForStall = (): void => {
    if (Date.now() - since >= idle) onStall(bytes);
  };
  const timer = setInterval(checkForStall, Math.max(10, Math.min(1000, idle / 4)));
  pipeline(source, body).catch(failed);
  return {
    answer,
    end: () => {
      clearInterval(timer);
      body.destroy();
    },
  };
}
