import { readLiveListing } from '../../core/operations/liveContents';
import { type ListingTarget, listingWithData } from '../../core/index/dataListing';
import type { Listing } from '../../core/index/listing';
import { IndexTable } from '../../core/index/table';
import type { BackupScope } from '../../core/model/model';
import type { Contents, DecryptionSecrets, RunContext } from '../../core/ports';
import type { ResolvedCluster } from '../cluster/resolvedCluster';
import { withClusterDependencies } from '../cluster/createClusterDependencies';
import type { SourceRef } from '../storage/sourceRef';
import type { OperationsOptions } from '../messages/workerMessages';
import { findBackupFiles } from '../reading/backupFiles';
import {
  type ClusterIndex,
  type ListingOptions,
  openClusterIndex,
  readListing,
} from './clusterIndex';

export interface StoredSide {
  source: SourceRef;
  decryption: DecryptionSecrets;
}

/** A backup or a file, or a cluster as it is now. */
export type ComparedSide =
  StoredSide | { cluster: ResolvedCluster; scope?: BackupScope | undefined };

/** Contents that are open. They have a source only if it was found intact. */
export type OpenSide = { contents: Contents } | ({ contents: Contents } & StoredSide);

/**
 * Returns a table with all sides, and their IDs in it. The first side in a backup folder decides whose index is used.
 */
export async function tableOf(
  sides: readonly (ComparedSide | OpenSide)[],
  options: OperationsOptions,
  context: RunContext,
  { withoutData }: Pick<ListingOptions, 'withoutData'> = {},
): Promise<{ table: IndexTable; ids: string[] }> {
  let own: { index: ClusterIndex; backupFolder: string } | undefined;
  const findInIndex = async ({ source, decryption }: StoredSide) => {
    if (source.kind !== 'backup') return undefined;
    const { backupFolder } = source;
    const files = await findBackupFiles(source, context);
    const { id, cluster } = (await files.any()).backup.manifest;
    own ??= {
      backupFolder,
      index: await openClusterIndex({ backupFolder, cluster, decryption }, context),
    };
    const backup = own.backupFolder === backupFolder ? own.index.find(id) : undefined;
    return backup && { index: own.index, backup };
  };
  const list = (side: ComparedSide | OpenSide, target?: ListingTarget) => {
    if ('contents' in side) return listingWithData(side.contents, target, context);
    if ('source' in side)
      return readListing(side.source, side.decryption, context, { target, withoutData });
    return withClusterDependencies(side.cluster, options, context.log, (deps) =>
      readLiveListing(deps, context, side.scope),
    );
  };
  const listings = new Map<string, Listing>();
  const ids: string[] = [];
  for (const side of sides) {
    const found = 'source' in side ? await findInIndex(side) : undefined;
    const id = found?.backup.id ?? String(ids.length);
    ids.push(id);
    if (found === undefined) {
      listings.set(id, await list(side));
      continue;
    }
    const { index, backup } = found;
    if (!index.table.has(id)) await index.add(backup, await list(side, index.targetFor(backup)));
    await index.save();
  }
  let table = own?.index.table ?? new IndexTable();
  for (const [id, listing] of listings) table = table.withTemporary(id, listing);
  return { table, ids };
}
