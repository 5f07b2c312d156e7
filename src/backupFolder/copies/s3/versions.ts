import { DeleteObjectCommand, ListObjectVersionsCommand } from '@aws-sdk/client-s3';
import type { S3Client } from '@aws-sdk/client-s3';
import { isRefusedByService } from './requests';
import type { S3Requests } from './requests';

const MAX_PAGES = 10_000;

/** The version ID of an unversioned file. */
const NO_VERSION = 'null';

/**
 * Deletes files with all their versions. A versioned bucket, such as every Backblaze bucket, only hides a deleted or
 * replaced file, and charges for it until its version is deleted.
 */
export class VersionDeleter {
  /** Whether the bucket kept versions that these credentials may not delete. */
  hasUndeletedVersions = false;
  /** The files that were deleted here, but whose versions were kept. */
  private readonly hidden = new Set<string>();

  constructor(
    private readonly client: S3Client,
    private readonly requests: S3Requests,
    private readonly Bucket: string,
  ) {}

  /** A missing file is not an error. */
  async remove(Key: string, signal: AbortSignal): Promise<void> {
    if (await this.deleteAllBut(undefined, Key, signal)) return;
    const input = new DeleteObjectCommand({ Bucket: this.Bucket, Key });
    const { DeleteMarker, VersionId } = await this.requests.send(
      's3:DeleteObject',
      signal,
      (options) => this.client.send(input, options),
    );
    if (DeleteMarker !== true || VersionId === NO_VERSION) return;
    // If there was no such file, the marker is all there is to delete.
    if (await this.deleteAllBut(undefined, Key, signal)) return;
    this.hasUndeletedVersions = true;
    this.hidden.add(Key);
  }

  /** Returns the deleted files that still have a version. Without the right to list versions, only those deleted here. */
  async keptOfDeleted(Prefix: string, signal: AbortSignal): Promise<string[]> {
    const [kept, present] = [new Set<string>(), new Set<string>()];
    let after: Pick<ListObjectVersionsCommand['input'], 'KeyMarker' | 'VersionIdMarker'> = {};
    try {
      for (let pages = 0; pages < MAX_PAGES; pages++) {
        const list = new ListObjectVersionsCommand({ Bucket: this.Bucket, Prefix, ...after });
        const page = await this.requests.send('s3:ListBucketVersions', signal, (options) =>
          this.client.send(list, options),
        );
        for (const { Key = '', IsLatest } of page.Versions ?? [])
          (IsLatest === false ? kept : present).add(Key);
        if (page.IsTruncated !== true || page.NextKeyMarker === undefined) break;
        after = { KeyMarker: page.NextKeyMarker, VersionIdMarker: page.NextVersionIdMarker };
      }
    } catch (error) {
      if (!isRefusedByService(error)) throw error;
    }
    return [...new Set([...kept, ...this.hidden])].filter((key) => !present.has(key));
  }

  /** @param current version of a file that was just written; undefined if the bucket has no versions */
  async removeOld(current: string | undefined, Key: string, signal: AbortSignal): Promise<void> {
    if (current === undefined || current === NO_VERSION) return;
    if (!(await this.deleteAllBut(current, Key, signal))) this.hasUndeletedVersions = true;
  }

  /** @returns whether the bucket is versioned and the other versions were deleted */
  private async deleteAllBut(
    current: string | undefined,
    Key: string,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { Bucket } = this;
    try {
      const list = new ListObjectVersionsCommand({ Bucket, Prefix: Key });
      const { Versions = [], DeleteMarkers = [] } = await this.requests.send(
        's3:ListBucketVersions',
        signal,
        (options) => this.client.send(list, options),
      );
      const versionsOfKey = [...DeleteMarkers, ...Versions].filter(
        (version) => version.Key === Key,
      );
      if (!versionsOfKey.some(({ VersionId = NO_VERSION }) => VersionId !== NO_VERSION))
        return false;
      // The newest last: after an interruption, the file is still listed and will be deleted again.
      versionsOfKey.sort((a, b) => Number(a.IsLatest ?? false) - Number(b.IsLatest ?? false));
      for (const { VersionId } of versionsOfKey) {
        if (VersionId === current) continue;
        await this.requests.send('s3:DeleteObjectVersion', signal, (options) =>
          this.client.send(new DeleteObjectCommand({ Bucket, Key, VersionId }), options),
        );
      }
      return true;
    } catch (error) {
      if (isRefusedByService(error)) return false;
      throw error;
    }
  }
}
