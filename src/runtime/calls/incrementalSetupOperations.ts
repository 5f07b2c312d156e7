import type { EncryptionConfig } from '../../core/config/schema';
import { throwIfCancelled, toErrorInfo } from '../../core/errors';
import type { RunContext } from '../../core/ports';
import { withTimeLimit } from '../../core/util/timeLimit';
import { resticErrors } from '../../restic/errors';
import { assertResticInstalled } from '../../restic/program';
import { resticDownload, siteOf } from '../program/downloads';
import { getRestic } from '../program/getRestic';
import type { Runtime } from './runtime';
import { advise, commandPart } from '../../core/advice';

const MEASURING_TIMEOUT_MS = 60_000;

/** Finds out whether a cluster should and can have incremental backups. */
export function createIncrementalSetupOperations({ onCluster }: Runtime) {
  return {
    /** Returns 0 if the size is not known, because a proposal is no reason to fail. */
    measureData: onCluster(async ({ definition, adapter }, _, context) => {
      const signal = withTimeLimit(context.signal, MEASURING_TIMEOUT_MS);
      context.progress({ phase: 'Measuring the data' });
      try {
        return (
          (await definition.capabilities.dataSize?.(adapter.connections, { ...context, signal })) ??
          0
        );
      } catch (error) {
        throwIfCancelled(context.signal);
        context.log.debug(`Measuring the data: ${toErrorInfo(error).message}`);
        return 0;
      }
    }),

    /** @throws `restic.*` if the cluster lacks a passphrase, or this machine lacks restic */
    async assertCanBeIncremental(
      { name, encryption }: { name: string; encryption: EncryptionConfig },
      { signal }: RunContext,
    ): Promise<void> {
      if (encryption === 'none' || !('passphrase' in encryption)) {
        const next =
          encryption === 'none'
            ? advise`Run ${commandPart('encrypt', name)}, and then try again.`
            : 'Replace "publicKeys" by "passphrase" in the configuration, and try again.';
        throw resticErrors.needsPassphrase({
          message: 'Incremental backups need a passphrase.',
          next,
        });
      }
      await assertResticInstalled(signal);
    },

    /** Returns undefined if this machine has a restic that is new enough. */
    async proposeRestic(_: object, { signal }: RunContext) {
      const missing = await assertResticInstalled(signal).then(() => undefined, toErrorInfo);
      throwIfCancelled(signal);
      const download = resticDownload(process, process.env);
      return (
        missing && { missing, question: `Download ${download.title} from ${siteOf(download)}?` }
      );
    },

    /** @throws `install.*` */
    getRestic: (_: object, context: RunContext) => getRestic(context),

    /** @throws `restic.*` if something is missing for an incremental backup */
    assertIncrementalReady: onCluster(
      async ({ repositories }, { bucket }: { bucket: string | undefined }, { signal }) =>
        repositories?.assertReady(bucket, signal),
    ),
  };
}
