import { EntryPicker } from '../../../../archives/tar/entryPicker';
import { normalizeEntryPath } from '../../../../archives/tar/entryStates';
import type { ContentWriter } from '../../archive/archiveWriter';
import type { PlaceAttributes } from './readAttributes';

/** Returns a writer that adds attributes to the entries of a tar. An engine sets them when it extracts that tar. */
export function withAttributes(
  content: ContentWriter,
  found: PlaceAttributes,
  id: string,
): ContentWriter {
  const picker = new EntryPicker(({ rawPath }) => {
    const attributes = found.get(normalizeEntryPath(rawPath));
    return attributes === undefined ? true : { attributes };
  }, `The tar of ${id}`);
  return {
    write: (chunk) =>
      content.write(picker.push(Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length))),
    async end(problem) {
      await content.write(picker.end());
      return content.end(problem);
    },
  };
}
