import type { Writable } from 'node:stream';

/** Resolves when a full stream drains or closes, and then removes its listeners. */
export function untilWritable(stream: Writable): Promise<void> {
  return new Promise((resolve) => {
    const finish = (): void => {
      stream.off('drain', finish).off('close', finish);
      resolve();
    };
    stream.on('drain', finish).on('close', finish);
  });
}
