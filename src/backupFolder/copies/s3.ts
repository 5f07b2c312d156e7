import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import {
  CopyObjectCommand,
  GetObjectCommand,
  GetObjectLockConfigurationCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  S3Client,
  DeleteObjectCommand,
  ListObjectVersionsCommand,
} from '@aws-sdk/client-s3';
import { defined } from '../../core/util/defined';
import type { CopyAddress } from '../../core/copies/copyAddress';
import { throwIfCancelled } from '../../core/errors';
import type { CopyStore } from '../../core/ports';
import { readAwsSettings } from './awsSettings';
import { copyErrors } from './errors';
import { FileList, listTooLongError } from './fileList';
import { verifyByReadingBack } from './verifiedReads';
import { collectResponse, S3Requests, isRefusedByService } from './s3Requests';
import { S3Checksums, S3Upload } from './s3Upload';

type Bucket = Extract<CopyAddress, { kind: 's3' }>;

/** The limit for consecutive download attempts that make no progress. */
const MAX_DOWNLOAD_ATTEMPTS = 5;
const MAX_PAGES = 10_000;

/** The timeouts for connecting and for an idle connection. A transfer may take any time while bytes arrive. */
const CONNECT_TIMEOUT_MS = 10_000;
const IDLE_TIMEOUT_MS = 120_000;
/** The timeout for a whole listing or other short response. */
const RESPONSE_TIMEOUT_MS = 5 * 60_000;

/**
 * Stores copies in a bucket, through the AWS SDK. A large file is uploaded in parts, and an interrupted upload is
 * resumed.
 *
 * @param limits `silence`: the milliseconds without a byte after which a request is sent again; `longest`: the timeout
 *   for a whole response
 * @throws `copies.badAddress`
 */
export async function openS3Store(
  { bucket, prefix, options }: Bucket,
  { silence = IDLE_TIMEOUT_MS, longest = RESPONSE_TIMEOUT_MS } = {},
): Promise<CopyStore> {
  // The SDK's warning about an old Node version is not useful to our users.
  process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] ??= 'true';
  const { client: settings, agents, proxy, hasSha256 } = await readAwsSettings(options);
  const client = new S3Client({
    ...settings,
    maxAttempts: 5,
    requestHandler: { connectionTimeout: CONNECT_TIMEOUT_MS, socketTimeout: silence, ...agents },
    // With a custom agent, the SDK sends this header but does not wait for the response.
    ...(Object.keys(agents).length > 0 && { expectContinueHeader: false }),
    streamCollector: collectResponse,
    // Many services reject the newer checksums. One that they accept is sent with each file.
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
  });
  const where = `s3://${[bucket, prefix].filter((part) => part !== '').join('/')}`;
  const keyOf = (name: string): string => (prefix === '' ? name : `${prefix}/${name}`);
  const encrypted = {
    ...(options.encryption !== undefined && {
      ServerSideEncryption: options.encryption as 'AES256' | 'aws:kms',
    }),
    ...defined({ SSEKMSKeyId: options['kms-key'] }),
  };
  const storageClass = options['storage-class'];
  const stored = {
    ...encrypted,
    ...(storageClass !== undefined && { StorageClass: storageClass as 'STANDARD_IA' }),
  };
  const renew = () => client.config.credentials({ forceRefresh: true });
  const requests = new S3Requests(where, proxy, longest, renew);
  const checksums = new S3Checksums(hasSha256);
  const versions = new VersionDeleter(client, requests, bucket);

  const store: CopyStore = {
    list: (folder, signal) =>
      requests.send('s3:ListBucket', signal, async (sendOptions) => {
        const found = new FileList(where);
        const top = keyOf('');
        const seen = new Set<string>();
        let ContinuationToken: string | undefined;
        do {
          const Prefix = folder === '' ? top : `${keyOf(folder)}/`;
          const input = { Bucket: bucket, Prefix, ContinuationToken };
          const page = await client.send(new ListObjectsV2Command(input), sendOptions);
          for (const { Key = '', Size = 0 } of page.Contents ?? []) {
            found.add(Key.slice(top.length), Size);
          }
          ContinuationToken = nextPageToken(page.IsTruncated, page.NextContinuationToken, seen);
          if (seen.size > MAX_PAGES) throw listTooLongError(where, `${MAX_PAGES} pages`);
        } while (ContinuationToken !== undefined);
        return found.files;
      }),

    async put(name, file, context) {
      const { signal } = context;
      const target = { Bucket: bucket, Key: keyOf(name) };
      const upload = new S3Upload(client, requests, checksums, target, stored, where);
      const { isVerified, version } = await upload.run(file, context);
      const check = isVerified
        ? 'checksum'
        : await verifyByReadingBack(store, name, file, where, context);
      await versions.removeOld(version, target.Key, signal);
      return check;
    },

    async write(name, text, signal) {
      const Body = Buffer.from(text);
      const file = { Bucket: bucket, Key: keyOf(name), Body };
      // Manifests never use the storage class of the copies: archived files can't be read, and the list of copies needs
      // the manifests.
      const put = { ...encrypted, ...file, ...checksums.requestFields(checksums.compute(Body)) };
      const { VersionId } = await requests.send('s3:PutObject', signal, (sendOptions) =>
        client.send(new PutObjectCommand(put), sendOptions),
      );
      await versions.removeOld(VersionId, file.Key, signal);
    },

    async move(from, to, signal) {
      // Amazon refuses this for files above 5 GB, and for archived ones.
      const CopySource = `${bucket}/${keyOf(from)}`.split('/').map(encodeURIComponent).join('/');
      const copy = { ...stored, Bucket: bucket, Key: keyOf(to), CopySource };
      await requests.transfer('s3:GetObject', signal, () =>
        client.send(new CopyObjectCommand(copy), { abortSignal: signal }),
      );
      await versions.remove(keyOf(from), signal);
    },

    async read(name, signal) {
      const get = (from: number, IfMatch?: string) =>
        requests.transfer('s3:GetObject', signal, async () => {
          const Range = from === 0 ? undefined : `bytes=${from}-`;
          const input = { Bucket: bucket, Key: keyOf(name), Range, IfMatch };
          const { Body, ETag, ContentLength } = await client.send(new GetObjectCommand(input), {
            abortSignal: signal,
          });
          return { body: Body as Readable, tag: ETag, bytes: ContentLength };
        });
      const first = await get(0);
      let { body } = first;
      async function* bytes(): AsyncGenerator<Buffer> {
        let done = 0;
        for (let attempts = 1; ; attempts++) {
          const before = done;
          let failure: unknown = new Error('the download ended early');
          try {
            for await (const chunk of body as AsyncIterable<Buffer>) {
              done += chunk.length;
              yield chunk;
            }
            // A truncated download may end without an error.
            if (done >= (first.bytes ?? 0)) return;
          } catch (error) {
            failure = error;
          } finally {
            body.destroy();
          }
          throwIfCancelled(signal);
          if (reading.destroyed) return;
          if (done > before) attempts = 1;
          if (attempts === MAX_DOWNLOAD_ATTEMPTS)
            throw requests.toCopyError(failure, 's3:GetObject');
          body = (await get(done, first.tag)).body;
        }
      }
      const reading = Readable.from(bytes(), { objectMode: false, highWaterMark: 1 << 18 });
      return reading.once('close', () => body.destroy());
    },

    remove: (name, signal) => versions.remove(keyOf(name), signal),

    keptVersions: async (folder, signal) =>
      (await versions.keptOfDeleted(`${keyOf(folder)}/`, signal)).map((key) =>
        key.slice(keyOf('').length),
      ),

    async rule(signal) {
      const lock = await requests
        .send('s3:GetBucketObjectLockConfiguration', signal, (sendOptions) =>
          client.send(new GetObjectLockConfigurationCommand({ Bucket: bucket }), sendOptions),
        )
        .catch(() => {
          // No object lock is set, the server does not support it, or the user may not read it.
          throwIfCancelled(signal);
          return undefined;
        });
      const { Mode, Days, Years } = lock?.ObjectLockConfiguration?.Rule?.DefaultRetention ?? {};
      const time = Days === undefined ? `${Years ?? '?'} years` : `${Days} days`;
      const rules = [
        ...(Mode === undefined
          ? []
          : [
              `The bucket keeps each copy for ${time} (object lock, ${Mode.toLowerCase()}), even if the policy would delete it earlier.`,
            ]),
        ...(versions.hasUndeletedVersions
          ? [
              'The bucket keeps old versions of deleted copies, which cost money: allow s3:ListBucketVersions and s3:DeleteObjectVersion, or set a lifecycle rule that deletes them.',
            ]
          : []),
      ];
      return rules.length === 0 ? undefined : rules.join(' ');
    },

    close: () => client.destroy(),
  };
  return store;
}

/**
 * Returns the token of a listing's next page, or undefined at the end.
 *
 * @param seen checksums of the tokens so far
 * @throws `copies.incompleteList` if there are more pages but no way to get them
 */
function nextPageToken(
  isTruncated: boolean | undefined,
  token: string | undefined,
  seen: Set<string>,
): string | undefined {
  if (isTruncated !== true) return undefined;
  if (token === undefined || token === '') {
    throw copyErrors.incompleteList({
      message: 'The storage service cut off a list, and returned no token for the rest of it.',
    });
  }
  // The token itself would keep its whole page in memory.
  const checksum = createHash('sha256').update(token).digest('base64');
  if (seen.has(checksum)) {
    throw copyErrors.incompleteList({
      message: 'The storage service returns the same page of a list again and again.',
    });
  }
  seen.add(checksum);
  return token;
}

/** The version ID of an unversioned file. */
const NO_VERSION = 'null';

/**
 * Deletes files with all their versions. A versioned bucket, such as every Backblaze bucket, only hides a deleted or
 * replaced file, and charges for it until its version is deleted.
 */
class VersionDeleter {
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
      const { Versions: VersionDeleter = [], DeleteMarkers = [] } = await this.requests.send(
        's3:ListBucketVersions',
        signal,
        (options) => this.client.send(list, options),
      );
      const versionsOfKey = [...DeleteMarkers, ...VersionDeleter].filter(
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
