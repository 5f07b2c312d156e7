import type { Writable } from 'node:stream';

/** Resolves when a full stream drains or closes, and then removes its listeners. */
export function untilWritable(stream: Writable): Promise<void> {
  return new Promise((resolve) => {
    const go = (): void => {
      stream.off('drain', go).off('close', go);
      resolve();
    };
    stream.on('drain', go).on('close', go);
  });
}
