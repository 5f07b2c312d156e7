import { Readable } from 'node:stream';
import { GetObjectCommand, type S3Client } from '@aws-sdk/client-s3';
import { throwIfCancelled } from '../../../core/errors';
import type { S3Requests } from './requests';

/** The limit for consecutive download attempts that make no progress. */
const MAX_DOWNLOAD_ATTEMPTS = 5;

/** Reads a file of a bucket, and continues where the connection broke. */
export async function download(
  client: S3Client,
  requests: S3Requests,
  file: { Bucket: string; Key: string; VersionId: string | undefined },
  signal: AbortSignal,
): Promise<Readable> {
  const permission = file.VersionId === undefined ? 's3:GetObject' : 's3:GetObjectVersion';
  const get = (from: number, IfMatch?: string) =>
    requests.transfer(permission, signal, async () => {
      const Range = from === 0 ? undefined : `bytes=${from}-`;
      const input = { ...file, Range, IfMatch };
      const { Body, ETag, ContentLength } = await client.send(new GetObjectCommand(input), {
        // The SDK leaves a listener on the signal, which many downloads may share.
        abortSignal: AbortSignal.any([signal]),
      });
      return { body: Body as Readable, tag: ETag, bytes: ContentLength };
    });
  const first = await get(0);
  let { body } = first;
  async function* bytes(): AsyncGenerator<Buffer> {
    let done = 0;
    for (let attempts = 1; ; attempts++) {
      const before = done;
      let failure: unknown = new Error('the download ended early');
      try {
        for await (const chunk of body as AsyncIterable<Buffer>) {
          done += chunk.length;
          yield chunk;
        }
        // A truncated download may end without an error.
        if (done >= (first.bytes ?? 0)) return;
      } catch (error) {
        failure = error;
      } finally {
        body.destroy();
      }
      throwIfCancelled(signal);
      if (reading.destroyed) return;
      if (done > before) attempts = 1;
      if (attempts === MAX_DOWNLOAD_ATTEMPTS) throw requests.toCopyError(failure, permission);
      body = (await get(done, first.tag)).body;
    }
  }
  const reading = Readable.from(bytes(), { objectMode: false, highWaterMark: 1 << 18 });
  return reading.once('close', () => body.destroy());
}
