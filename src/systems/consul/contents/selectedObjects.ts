import type { Readable } from 'node:stream';
import type { ObjectVisitor, WalkedObject } from '../../../core/ports';
import { BackupWalker } from './anyBackup';

/**
 * Yields the wanted objects of a backup while it is read, and destroys the stream. One that a safety backup has recorded
 * as missing is undefined.
 */
export async function* selectedObjects(
  backup: Readable,
  isWanted: (path: string) => boolean,
): AsyncGenerator<[path: string, object: WalkedObject | undefined]> {
  const found: [string, WalkedObject][] = [];
  const visitor: ObjectVisitor = {
    object(object) {
      const { path, value } = object;
      if (isWanted(path)) found.push([path, { ...object, value: Buffer.from(value) }]);
    },
    file: () => undefined,
    fileBytes: () => undefined,
  };
  const walker = new BackupWalker(visitor, isWanted);
  try {
    for await (const chunk of backup as AsyncIterable<Buffer>) {
      await walker.push(chunk);
      yield* found.splice(0);
    }
    const { coverage = [] } = await walker.finish();
    yield* found;
    for (const path of coverage.flatMap(({ except = [] }) => except))
      if (isWanted(path)) yield [path, undefined];
  } finally {
    walker.destroy();
    backup.destroy();
  }
}
