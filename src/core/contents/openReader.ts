import { coreErrors } from '../errors';
import type { ContentsReader, PlainBytes, Scratch, SnapshotFormat } from '../ports';

/** @throws `core.unsupported` if the contents of this format can't be listed */
export function openReader(
  format: SnapshotFormat,
  scratch: Scratch,
  plain: PlainBytes,
): Promise<ContentsReader> {
  if (format.reader !== undefined) return format.reader(scratch, plain);
  throw coreErrors.unsupported({
    message: `This is a ${format.title}, whose contents can't be listed one by one.`,
    next: 'For a summary, run "cluster-backup inspect".',
  });
}
