import { placeText } from '../core/copyAddress';
import { throwIfCancelled, toErrorInfo } from '../core/errors';
import type { Backup } from '../core/model';
import { copyBackups } from '../core/operations/copies';
import type { CopyParts, CopyReport } from '../core/operations/copyLocation';
import type { CopyTarget, VaultRetention } from '../core/config/policy';
import type { RunContext } from '../core/ports';
import { listCopies } from '../vault/copies/copyVault';
import { copyErrors } from '../vault/copies/errors';
import { withLimits } from '../vault/copies/limits';
import { openFolderVault } from '../vault/folderVault';
import { openPlace, openVault } from './anyVault';
import type { Place, Recorded } from './place';
import type { VaultPlace } from './policyOperations';
import { vaultOptions } from './vaultOptions';

/** What is done to the copies of backups. */
export interface CopyOperations {
  /** As `copyBackups` of the core: undefined where another is at it. */
  copyBackups(
    p: Recorded &
      VaultPlace & {
        targets: readonly CopyTarget[];
        /** How long backups stay in the vault. */
        policy?: VaultRetention | undefined;
        /** A policy has it done. */
        scheduled?: boolean | undefined;
        /** As in `CopyParts`. */
        onReport?: CopyParts['onReport'];
      },
    c: RunContext,
  ): Promise<CopyReport[] | undefined>;
  /**
   * A cluster's backups at the first location that can be read, for when the vault is lost.
   *
   * @returns undefined where none can be read: the log says why
   */
  firstCopies(
    p: { cluster: string; locations: readonly string[] },
    c: Pick<RunContext, 'log' | 'signal'>,
  ): Promise<{ at: string; backups: Backup[] } | undefined>;
}

export function createCopyOperations({ record }: Place): CopyOperations {
  return {
    copyBackups: ({ activityId, vault, cluster, targets, policy, scheduled, onReport }, context) =>
      record(
        { kind: 'copy', id: activityId, cluster, ...(scheduled === true ? { scheduled } : {}) },
        undefined,
        context,
        (c) =>
          copyBackups(
            {
              vault: openFolderVault(vaultOptions(vault, c.log)),
              ...{ cluster, targets, policy, onReport },
              open: async (to) => {
                if (to !== vault) return withLimits(await openPlace(to), placeText(to));
                throw copyErrors.badAddress({
                  message: `${to} is the vault itself. Use another location for copies.`,
                });
              },
              list: (store, { to: address, folders }, { signal }) =>
                listCopies(store, { address, folders, signal }),
            },
            c,
          ),
        undefined,
        (reports) => reports?.find(({ error }) => error !== undefined)?.error,
      ),

    async firstCopies({ cluster, locations }, { log, signal }) {
      let empty;
      for (const at of locations) {
        try {
          const found = { at, backups: await (await openVault(at, log)).list(cluster) };
          if (found.backups.length > 0) return found;
          empty ??= found;
        } catch (error) {
          throwIfCancelled(signal);
          log.warn(`Copies at ${placeText(at)} were not searched: ${toErrorInfo(error).message}`);
        }
      }
      return empty;
    },
  };
}
