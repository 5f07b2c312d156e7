import { coreErrors } from '../errors';
import type {
  ContentsReader,
  FileListener,
  Lister,
  ListerOptions,
  ReadPlainRanges,
  EncryptedTempFile,
  SnapshotFormat,
} from '../ports';

/** @throws `core.unsupported` if the contents of this format can't be listed */
export function openContentsReader(
  format: SnapshotFormat,
  tempFile: EncryptedTempFile,
  plain: ReadPlainRanges,
  files?: FileListener,
): Promise<ContentsReader> {
  if (format.reader !== undefined) return format.reader(tempFile, plain, files);
  throw notListableError(format);
}

/** @throws `core.unsupported` if the contents of this format can't be listed */
export function openLister(format: SnapshotFormat, options: ListerOptions = {}): Promise<Lister> {
  if (format.lister !== undefined) return format.lister(options);
  throw notListableError(format);
}

export function notListableError(format: SnapshotFormat) {
  return coreErrors.unsupported({
    message: `This is a ${format.title}, whose contents can't be listed one by one.`,
    next: 'For a summary, run "cluster-backup inspect".',
  });
}
