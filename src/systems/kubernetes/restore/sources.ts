import type { Readable } from 'node:stream';
import type { StoredObject } from '../objects/walkedObject';
import type { Header, Summary } from '../archive/layout';
import { ArchiveReader } from '../archive/reader';

/** What a plan needs besides the objects. */
export interface SourceFacts {
  header: Pick<Header, 'cluster' | 'resources'>;
  summary: Pick<Summary, 'gaps' | 'data'>;
}

/** Reads and verifies a backup. Act on its objects only after it has returned. */
export type ObjectSource<Facts = SourceFacts> = (
  take: (stored: StoredObject) => void,
) => Promise<Facts>;

export function archiveSource(
  stream: Readable,
): ObjectSource<{ header: Header; summary: Summary }> {
  return async (take) => {
    const reader = new ArchiveReader(take);
    try {
      for await (const chunk of stream as AsyncIterable<Uint8Array>) await reader.push(chunk);
      return await reader.finish();
    } finally {
      reader.destroy();
      stream.destroy();
    }
  };
}
