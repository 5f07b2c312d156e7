import { coreErrors } from '../errors';
import type { BackupScope } from '../model';
import type { ClusterParts } from '../operations/clusterParts';
import type { Contents, RunContext, EncryptedTempFile } from '../ports';
import { openContentsReader } from './openReader';

/**
 * Returns the current contents of a cluster, read from a temporary backup that is not stored in the vault.
 *
 * @param openTempFile opens a temporary file, which must stay open while the contents are used
 * @throws `core.unsupported`, and the errors of a backup
 */
export async function readLiveContents(
  { adapter, definition, format }: Pick<ClusterParts, 'adapter' | 'definition' | 'format'>,
  openTempFile: () => EncryptedTempFile,
  context: RunContext,
  scope?: BackupScope,
): Promise<Contents> {
  const mode = definition.capabilities.inside?.live;
  if (mode === undefined || adapter.backup === undefined) {
    throw coreErrors.unsupported({
      message: `The current contents of a ${definition.title} cluster can't be compared as a whole.`,
      next: 'Make a new backup, and compare with it.',
    });
  }
  const source = await adapter.backup({ mode, scope }, context);
  const { stream } = source;
  const copy = openTempFile();
  const reader = await openContentsReader(format, openTempFile(), async (ranges) => {
    for await (const { from, into } of ranges) copy.read(from, into.length).copy(into);
  });
  try {
    for await (const chunk of stream as AsyncIterable<Buffer>) {
      copy.write(chunk);
      await reader.push(chunk);
    }
    await reader.finish();
    for (const id of source.incomplete ?? []) {
      context.log.warn(`${id} could not be read from the cluster, so it is shown as missing.`);
    }
    return reader.contents();
  } finally {
    reader.destroy();
    stream.destroy();
  }
}
