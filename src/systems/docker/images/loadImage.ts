import { PassThrough } from 'node:stream';
import { messageOf } from '../../../core/errors';
import type { RunContext } from '../../../core/ports';
import type { NodeEngine } from '../cluster/engines';
import { withoutDigest } from '../engine/imageNames';
import { untilWritable } from '../engine/untilWritable';
import type { ContentSink } from '../archive/walkArchive';
import { inspectImage, tagImage } from './engineImages';

/** How long an engine may take to unpack an image after it was sent. */
const UNPACK_TIMEOUT_SECONDS = 600;

/** Sends an image to engines. An image that was saved by its name brings its tag, so an existing tag is put back. */
export async function loadImage(
  storedName: string,
  engines: readonly NodeEngine[],
  { signal, progress, log }: RunContext,
): Promise<ContentSink> {
  // The second image of a tag is stored with its ID added, which is no name for an engine.
  const name = withoutDigest(storedName);
  progress({ phase: `Loading image ${name}` });
  const tagged = await Promise.all(engines.map(({ engine }) => inspectImage(engine, name, signal)));
  const loads = engines.map(({ engine, node }) => {
    const body = new PassThrough({ highWaterMark: 1 << 20 });
    body.on('error', () => undefined);
    const sent = engine
      .send('/images/load', body, {
        method: 'POST',
        query: { quiet: true },
        headers: { 'content-type': 'application/x-tar' },
        purpose: `load image ${name}`,
        timeout: UNPACK_TIMEOUT_SECONDS,
        signal,
      })
      .then((response) => /"error"\s*:\s*"([^"]*)"/.exec(response)?.[1], messageOf)
      .then((problem) => {
        body.destroy();
        if (problem !== undefined) log.warn(`Image ${name} is not on ${node}: ${problem}`);
      });
    return { body, sent };
  });
  return {
    async write(chunk) {
      await Promise.all(
        loads.map(async ({ body }) => {
          if (body.destroyed || body.write(chunk)) return;
          await untilWritable(body);
        }),
      );
    },
    async end() {
      for (const { body } of loads) if (!body.destroyed) body.end();
      await Promise.all(loads.map(({ sent }) => sent));
      for (const [index, { engine }] of engines.entries()) {
        const before = tagged[index];
        if (before === undefined) continue;
        if ((await inspectImage(engine, name, signal))?.id === before.id) continue;
        await tagImage(engine, before.id, name, signal);
      }
    },
    async abort(error) {
      for (const { body } of loads) body.destroy(error);
      await Promise.all(loads.map(({ sent }) => sent));
    },
  };
}
