import {
  DeleteObjectCommand,
  GetObjectRetentionCommand,
  ListObjectVersionsCommand,
  type S3Client,
} from '@aws-sdk/client-s3';
import { hasCode } from '../../../core/errors';
import type { FileVersion } from '../../../core/ports';
import { copyErrors } from '../errors';
import { FileList, listTooLongError } from '../fileList';
import { isRefusedByService, type S3Requests } from './requests';

const MAX_PAGES = 10_000;

/** The version ID of a file that was stored while the bucket had no versions. */
const NO_VERSION = 'null';

/**
 * The versions of a bucket's files. A versioned bucket, such as every Backblaze bucket, only hides a deleted or replaced
 * file, and charges for it until its version is deleted.
 */
export class S3Versions {
  /** Whether the bucket kept versions that these credentials may not delete. */
  hasUndeletedVersions = false;
  /** The files that were deleted here, but whose versions were kept. */
  private readonly hidden = new Set<string>();

  /** @param where the location, for messages */
  constructor(
    private readonly client: S3Client,
    private readonly requests: S3Requests,
    private readonly Bucket: string,
    private readonly where: string,
  ) {}

  /**
   * Lists the versions of all keys with a prefix. Those of one key are oldest first, apart from the markers.
   *
   * @returns nothing if the service has no versions
   * @throws `copies.denied`
   */
  async list(Prefix: string, signal: AbortSignal, onData?: () => void): Promise<FileVersion[]> {
    const limits = new FileList(this.where, onData);
    const found: FileVersion[] = [];
    let after: Pick<ListObjectVersionsCommand['input'], 'KeyMarker' | 'VersionIdMarker'> = {};
    for (let pages = 0; pages < MAX_PAGES; pages++) {
      const list = new ListObjectVersionsCommand({ Bucket: this.Bucket, Prefix, ...after });
      const page = await this.requests
        .send('s3:ListBucketVersions', signal, (options) => this.client.send(list, options))
        .catch((error: unknown) => {
          if (pages > 0 || !isUnsupported(error)) throw error;
        });
      if (page === undefined) return [];
      const { Versions = [], DeleteMarkers = [], NextKeyMarker, NextVersionIdMarker } = page;
      // A service may ignore the request for versions, and respond with a page of its files.
      if (pages === 0 && !NextKeyMarker && Versions.length + DeleteMarkers.length === 0) return [];
      for (const entry of [...DeleteMarkers, ...Versions]) {
        const { Key = '', VersionId = NO_VERSION, IsLatest = true, LastModified } = entry;
        const { Size: bytes, ETag: tag = '' } = entry as (typeof Versions)[number];
        found.push({
          name: limits.add(Key, bytes ?? 0),
          id: VersionId,
          isCurrent: IsLatest,
          written: LastModified?.getTime() ?? 0,
          ...(bytes !== undefined && { content: { bytes, tag } }),
        });
      }
      if (page.IsTruncated !== true) return found.reverse();
      const isSamePage =
        NextKeyMarker === after.KeyMarker && NextVersionIdMarker === after.VersionIdMarker;
      if (!NextKeyMarker || isSamePage) {
        throw copyErrors.incompleteList({
          message: 'The storage service cut off a list of versions, and does not return the rest.',
        });
      }
      after = { KeyMarker: NextKeyMarker, VersionIdMarker: NextVersionIdMarker };
    }
    throw listTooLongError(this.where, `${MAX_PAGES} pages`);
  }

  /**
   * Deletes a file with all its versions, or hides it if these credentials may do no more. A locked file is not hidden,
   * because that would look like an attack. A missing file is not an error.
   *
   * @throws `copies.locked`
   */
  async remove(Key: string, signal: AbortSignal): Promise<void> {
    const versions = await this.versionsOf(Key, signal);
    if (versions?.some(({ id }) => id !== NO_VERSION) === true) {
      try {
        await this.removeVersions(versions, signal);
        return;
      } catch (error) {
        const isVisible = versions.some(({ isCurrent, content }) => isCurrent && content);
        if (!isVisible || !hasCode(error, 'copies.denied')) throw error;
      }
    }
    const marker = await this.deleteObject('s3:DeleteObject', { Key }, signal);
    if (marker?.DeleteMarker !== true || marker.VersionId === NO_VERSION) return;
    if (versions?.length === 0) {
      // There was no such file, so the marker is all there is.
      await this.removeOld(undefined, Key, signal);
      return;
    }
    this.hasUndeletedVersions = true;
    this.hidden.add(Key);
  }

  /** Returns the deleted files that still have a version. Without the right to list versions, only those deleted here. */
  async keptOfDeleted(Prefix: string, signal: AbortSignal): Promise<string[]> {
    const versions = (await this.list(Prefix, signal).catch(unlessRefused)) ?? [];
    const stored = versions.filter(({ content }) => content !== undefined);
    const present = new Set(stored.flatMap(({ name, isCurrent }) => (isCurrent ? name : [])));
    const kept = new Set([...stored.map(({ name }) => name), ...this.hidden]);
    return [...kept].filter((key) => !present.has(key));
  }

  /** @param current version of a file that was just written; undefined if the bucket has no versions */
  async removeReplaced(
    current: string | undefined,
    Key: string,
    signal: AbortSignal,
  ): Promise<void> {
    if (current !== undefined && current !== NO_VERSION) await this.removeOld(current, Key, signal);
  }

  /** Returns the end of a file's lock, if it is in the future and these credentials may read it. */
  async lockedUntil(
    Key: string,
    signal: AbortSignal,
    VersionId?: string,
  ): Promise<Date | undefined> {
    const get = new GetObjectRetentionCommand({ Bucket: this.Bucket, Key, VersionId });
    const response = await this.requests
      .send('s3:GetObjectRetention', signal, (options) => this.client.send(get, options))
      .catch(unlessRefused);
    const until = response?.Retention?.RetainUntilDate;
    return until !== undefined && until.getTime() > Date.now() ? until : undefined;
  }

  /** Those that can't be deleted now are deleted with the file, when it expires. */
  private async removeOld(current: string | undefined, Key: string, signal: AbortSignal) {
    const old = (await this.versionsOf(Key, signal))?.filter(({ id }) => id !== current) ?? [];
    await this.removeVersions(old, signal).catch((error: unknown) => {
      if (!hasCode(error, 'copies.locked')) unlessRefused(error);
    });
  }

  /** @returns undefined if these credentials may not list versions */
  private async versionsOf(Key: string, signal: AbortSignal): Promise<FileVersion[] | undefined> {
    return (await this.list(Key, signal).catch(unlessRefused))?.filter(({ name }) => name === Key);
  }

  /** The current one comes last: after an interruption, the file is listed as before, and is deleted again. */
  private async removeVersions(versions: readonly FileVersion[], signal: AbortSignal) {
    const ordered = [...versions].sort((a, b) => Number(a.isCurrent) - Number(b.isCurrent));
    for (const { name: Key, id: VersionId } of ordered) {
      try {
        await this.deleteObject('s3:DeleteObjectVersion', { Key, VersionId }, signal);
      } catch (error) {
        // Some services refuse a locked version like a missing permission.
        if (!hasCode(error, /^copies\.(denied|locked)$/)) throw error;
        const until = await this.lockedUntil(Key, signal, VersionId);
        throw until === undefined ? error : lockedError(this.where, Key, until);
      }
    }
  }

  private deleteObject(
    permission: string,
    file: { Key: string; VersionId?: string },
    signal: AbortSignal,
  ) {
    const input = new DeleteObjectCommand({ Bucket: this.Bucket, ...file });
    return this.requests
      .send(permission, signal, (options) => this.client.send(input, options))
      .catch((error: unknown) => {
        // Google Cloud Storage refuses to delete what is already gone.
        if (!hasCode(error, 'copies.notThere')) throw error;
      });
  }
}

export function lockedError(where: string, key: string, until: Date) {
  const file = key.slice(key.lastIndexOf('/') + 1);
  return copyErrors.locked({
    message: `${where}: ${file} is locked until ${until.toISOString()}.`,
  });
}

/** Services without versions refuse to list them in many ways. A wrong bucket or region shows in the next request. */
function isUnsupported(error: unknown): boolean {
  return isRefusedByService(error) && !hasCode(error, 'copies.denied');
}

function unlessRefused(error: unknown): undefined {
  if (!isRefusedByService(error)) throw error;
}
