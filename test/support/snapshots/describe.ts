import { toErrorInfo } from '../../../src/core/errors';
import type { Description, SnapshotFormat } from '../../../src/core/ports';

/** Reads a backup, which may be damaged, and describes it as `show --contents` does. */
export async function descriptionOf(format: SnapshotFormat, bytes: Buffer): Promise<Description> {
  const kind = { id: format.id, title: format.title };
  const checker = format.checker({ kind });
  const reading = checker.push(bytes).then(() => checker.finish());
  const error = await reading.then(() => undefined, toErrorInfo);
  const read = { kind, report: await checker.partial(), error, now: new Date() };
  const description = format.describe?.(checker, read);
  if (description === undefined) throw new Error(`A ${format.title} has no description.`);
  return description;
}
