import { PassThrough } from 'node:stream';
import type { RestoreChoices } from '../../model/model';
import type { FileListings } from '../../model/plan';
import {
  type ClusterDependencies,
  type RunContext,
  type SnapshotChecker,
  isItemised,
} from '../../ports';
import type { StoredSource } from '../storedSource';
import { type VerifyResult, verifySource } from '../verifySource';

/** Verifies a backup, and passes the same bytes to the adapter's `listFiles`. */
export async function verifyAndList(
  source: StoredSource,
  deps: ClusterDependencies,
  choices: RestoreChoices,
  context: RunContext,
): Promise<VerifyResult & { listings?: FileListings | undefined }> {
  const { adapter, format } = deps;
  const options = { returnsOtherFiles: true };
  if (!isItemised(adapter, choices) || adapter.listFiles === undefined)
    return verifySource(source, deps, context, options);
  const copy = new PassThrough();
  // The verification reports damage. Any other failure recurs when the plan reads the files itself.
  const listing = adapter
    .listFiles(copy, choices, context)
    .catch(() => undefined)
    .finally(() => copy.destroy());
  const checker = () => copyingTo(copy, format.checker());
  try {
    const verified = await verifySource(
      source,
      { ...deps, format: { ...format, checker } },
      context,
      options,
    );
    if (verified.error !== undefined) return verified;
    copy.end();
    return { ...verified, listings: await listing };
  } finally {
    copy.destroy();
    // It may be creating a helper, which the adapter has to know when it is closed.
    await listing;
  }
}

function copyingTo(copy: PassThrough, checker: SnapshotChecker): SnapshotChecker {
  let resume: (() => void) | undefined;
  for (const event of ['drain', 'close']) copy.on(event, () => resume?.());
  return {
    async push(chunk) {
      await checker.push(chunk);
      if (!copy.destroyed && !copy.write(chunk))
        await new Promise<void>((resolve) => (resume = resolve));
    },
    finish: () => checker.finish(),
    partial: () => checker.partial(),
    destroy: () => checker.destroy(),
  };
}
