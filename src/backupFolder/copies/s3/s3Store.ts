import { createHash } from 'node:crypto';
import {
  CopyObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  S3Client,
} from '@aws-sdk/client-s3';
import { defined } from '../../../core/util/defined';
import type { CopyAddress } from '../../../core/copies/copyAddress';
import { lockFrom, type LockSetting } from '../../../core/model/copyLock';
import type { CopyStore } from '../../../core/ports';
import { readAwsSettings } from './awsSettings';
import { copyErrors } from '../errors';
import { FileList, listTooLongError } from '../fileList';
import { collectResponse, S3Requests } from './requests';
import { download } from './download';
import { ObjectLocks } from './objectLock';
import { S3Checksums, S3Upload, verifyUpload } from './upload';
import { lockedError, S3Versions } from './versions';

type Bucket = Extract<CopyAddress, { kind: 's3' }>;

interface StoreSettings {
  lock?: LockSetting | undefined;
  silence?: number;
  longest?: number;
}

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
 * @param settings `lock`: for each file that is written; `silence`: the milliseconds without a byte after which a request is sent again; `longest`: the timeout
 *   for a whole response
 * @throws `copies.badAddress`
 */
export async function openS3Store(
  { bucket, prefix, options }: Bucket,
  { lock, silence = IDLE_TIMEOUT_MS, longest = RESPONSE_TIMEOUT_MS }: StoreSettings = {},
): Promise<CopyStore> {
  const {
    client: settings,
    agents,
    proxy,
    region,
    hasSha256,
  } = await readAwsSettings(options, bucket);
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
  const requests = new S3Requests({ where, proxy, region }, longest, renew);
  const checksums = new S3Checksums(hasSha256);
  const versions = new S3Versions(client, requests, bucket, where);
  const locks = new ObjectLocks(client, requests, { Bucket: bucket, where, setting: lock });

  const store: CopyStore = {
    list: (folder, signal, onData) =>
      requests.send('s3:ListBucket', signal, async (sendOptions) => {
        const found = new FileList(where, onData);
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

    async listVersions(folder, signal, onData) {
      const top = keyOf('');
      const found = await versions.list(folder === '' ? top : `${keyOf(folder)}/`, signal, onData);
      for (const version of found) version.name = version.name.slice(top.length);
      return found;
    },

    async put(name, file, context) {
      const { signal } = context;
      const target = { Bucket: bucket, Key: keyOf(name) };
      const { confirmed, version } = await locks.write(signal, (locked) =>
        new S3Upload(client, requests, checksums, target, { ...stored, ...locked }, where).run(
          file,
          context,
        ),
      );
      const check = await verifyUpload(store, { name, file, confirmed }, where, context);
      await versions.removeReplaced(version, target.Key, signal);
      return check;
    },

    async write(name, text, signal) {
      const Body = Buffer.from(text);
      const file = { Bucket: bucket, Key: keyOf(name), Body };
      // Manifests never use the storage class of the copies: archived files can't be read, and the list of copies needs
      // the manifests.
      const put = { ...encrypted, ...file, ...checksums.requestFields(checksums.compute(Body)) };
      const { VersionId } = await locks.write(signal, (locked) =>
        requests.send('s3:PutObject', signal, (sendOptions) =>
          client.send(new PutObjectCommand({ ...put, ...locked }), sendOptions),
        ),
      );
      await versions.removeReplaced(VersionId, file.Key, signal);
    },

    ensureLock: (name, wanted, signal, precision) =>
      locks.ensure(keyOf(name), wanted, signal, precision),

    lockOf: (name, signal) => locks.active(keyOf(name), signal),

    hasObjectLock: (signal) => locks.isEnabled(signal),

    async move(from, to, signal) {
      // Amazon refuses this for files above 5 GB, and for archived ones.
      const CopySource = `${bucket}/${keyOf(from)}`.split('/').map(encodeURIComponent).join('/');
      const copy = { ...stored, Bucket: bucket, Key: keyOf(to), CopySource };
      await locks.write(signal, (locked) =>
        requests.transfer('s3:GetObject', signal, () =>
          client.send(new CopyObjectCommand({ ...copy, ...locked }), { abortSignal: signal }),
        ),
      );
      // SeaweedFS ignores the lock of a request that copies.
      const wanted = lockFrom(lock, new Date());
      if (wanted !== undefined) await locks.ensure(copy.Key, wanted, signal);
      await versions.remove(keyOf(from), signal);
    },

    read: (name, signal, _, VersionId) =>
      download(client, requests, { Bucket: bucket, Key: keyOf(name), VersionId }, signal),

    remove: (name, signal) => versions.remove(keyOf(name), signal),

    async assertUnlocked(name, signal) {
      const until = await versions.lockedUntil(keyOf(name), signal);
      if (until !== undefined) throw lockedError(where, name, until);
    },

    keptVersions: async (folder, signal) =>
      (await versions.keptOfDeleted(`${keyOf(folder)}/`, signal)).map((key) =>
        key.slice(keyOf('').length),
      ),

    async rule(signal) {
      const rules = [
        ...(await locks.remarks(signal)),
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
