import {
  type DefaultRetention,
  GetObjectLockConfigurationCommand,
  GetObjectRetentionCommand,
  type ObjectLockMode,
  PutObjectRetentionCommand,
  type S3Client,
} from '@aws-sdk/client-s3';
import { type CopyLock, lockFrom, type LockSetting } from '../../../core/model/copyLock';
import { throwIfCancelled, toErrorInfo } from '../../../core/errors';
import { copyErrors } from '../errors';
import { isRefusedByService, type S3Requests } from './requests';

interface LockFields {
  ObjectLockMode?: ObjectLockMode;
  ObjectLockRetainUntilDate?: Date;
}

/** The part of its remaining time by which a lock may be shorter than wanted. */
const TOLERANCE = 0.01;

const S3_MODES = { governance: 'GOVERNANCE', compliance: 'COMPLIANCE' } as const;

/** The lock that a bucket gives to each new file. */
interface BucketDefault extends DefaultRetention {
  isMinio?: boolean;
  isEnabled?: boolean;
}

/** Sets, reads and extends the locks of a bucket's files. */
export class ObjectLocks {
  private bucketDefault: BucketDefault | undefined;

  /** @param location `where` is for messages */
  constructor(
    private readonly client: S3Client,
    private readonly requests: S3Requests,
    private readonly location: { Bucket: string; where: string; setting: LockSetting | undefined },
  ) {}

  /**
   * Writes a file with the location's lock. If the service refuses that, the file is written without one, because such a
   * copy is better than none. `ensure` then finds the cause.
   */
  async write<T>(signal: AbortSignal, write: (fields: LockFields) => Promise<T>): Promise<T> {
    const lock = await this.ownLock(signal);
    if (lock === undefined) return write({});
    try {
      return await write({
        ObjectLockMode: S3_MODES[lock.mode],
        ObjectLockRetainUntilDate: new Date(lock.until),
      });
    } catch (error) {
      if (!isRefusedByService(error)) throw error;
      return write({});
    }
  }

  async isEnabled(signal: AbortSignal): Promise<boolean> {
    return (await this.readDefault(signal)).isEnabled === true;
  }

  /** Returns what a user should know about the locks of this bucket. */
  async remarks(signal: AbortSignal): Promise<string[]> {
    const { Mode, Days, Years, isMinio } = await this.readDefault(signal);
    const own = await this.ownLock(signal);
    const mode = own?.mode ?? Mode?.toLowerCase();
    const time = Days === undefined ? `${Years ?? '?'} years` : `${Days} days`;
    return [
      ...(own === undefined && mode !== undefined
        ? [
            `The bucket keeps each copy for ${time} (object lock, ${mode}), even if the policy would delete it earlier.`,
          ]
        : []),
      ...(isMinio === true && mode === 'governance'
        ? [
            'On MinIO, any key may be able to remove a lock in governance mode. Use compliance mode: see docs/ransomware.md.',
          ]
        : []),
    ];
  }

  /** The lock of a request replaces the bucket's default, so it must not be of a weaker mode. */
  private async ownLock(signal: AbortSignal): Promise<CopyLock | undefined> {
    const lock = lockFrom(this.location.setting, new Date());
    if (lock?.mode !== 'governance') return lock;
    this.bucketDefault ??= await this.readDefault(signal);
    return this.bucketDefault.Mode === 'COMPLIANCE' ? undefined : lock;
  }

  private readDefault(signal: AbortSignal): Promise<BucketDefault> {
    const get = new GetObjectLockConfigurationCommand({ Bucket: this.location.Bucket });
    let isMinio = false;
    get.middlewareStack.add(
      (next) => async (input) => {
        const result = await next(input);
        const { headers } = result.response as { headers: Record<string, string> };
        isMinio = headers['server'] === 'MinIO';
        return result;
      },
      { step: 'deserialize' },
    );
    return this.requests
      .send('s3:GetBucketObjectLockConfiguration', signal, (options) =>
        this.client.send(get, options),
      )
      .then(
        ({ ObjectLockConfiguration: found }) => ({
          ...found?.Rule?.DefaultRetention,
          isMinio,
          isEnabled: found?.ObjectLockEnabled === 'Enabled',
        }),
        () => {
          // No object lock is set, the server does not support it, or the user may not read it.
          throwIfCancelled(signal);
          return {};
        },
      );
  }

  async active(Key: string, signal: AbortSignal): Promise<CopyLock | undefined> {
    const lock = await this.read(Key, signal);
    return lock && Date.parse(lock.until) > Date.now() ? lock : undefined;
  }

  /** See `CopyStore.ensureLock`. */
  async ensure(
    Key: string,
    wanted: CopyLock,
    signal: AbortSignal,
    precision?: 'exact',
  ): Promise<CopyLock> {
    try {
      if (precision === undefined) return await this.extend(Key, wanted, TOLERANCE, signal);
      // A request has only whole seconds, while a default retention has milliseconds.
      const until = new Date(Math.ceil(Date.parse(wanted.until) / 1000) * 1000).toISOString();
      return await this.extend(Key, { ...wanted, until }, 0, signal);
    } catch (error) {
      if (!isRefusedByService(error)) throw error;
      const { code, message } = toErrorInfo(error);
      if (code !== 'copies.denied') throw this.noObjectLockError(message);
      throw copyErrors.notLocked({
        message: `The lock of the copies could not be set or confirmed. ${message}`,
        next: 'Allow it for these credentials: see "Lock each copy" in docs/ransomware.md. The next run locks the copies.',
      });
    }
  }

  private async extend(
    Key: string,
    wanted: CopyLock,
    tolerance: number,
    signal: AbortSignal,
  ): Promise<CopyLock> {
    const end = Date.parse(wanted.until);
    // The lock of an upload starts a little before the copy is complete.
    const minEnd = end - (end - Date.now()) * tolerance;
    const isLongEnough = ({ until }: CopyLock) => Date.parse(until) >= minEnd;
    const found = await this.read(Key, signal);
    const active = found && Date.parse(found.until) > Date.now() ? found : undefined;
    if (found !== undefined && isLongEnough(found)) return found;
    if (active?.mode === 'compliance' && wanted.mode !== 'compliance') {
      throw copyErrors.notLocked({
        message: `${this.location.where} has locked a copy in compliance mode, but only until ${active.until}.`,
        next: 'To extend such locks, set and confirm "mode": "compliance" in "lock". Otherwise, shorten "for".',
      });
    }
    // To change the mode, a key would have to be allowed to bypass locks.
    const Mode = S3_MODES[(active ?? wanted).mode];
    const Retention = { Mode, RetainUntilDate: new Date(wanted.until) };
    const put = new PutObjectRetentionCommand({ Bucket: this.location.Bucket, Key, Retention });
    await this.requests.send('s3:PutObjectRetention', signal, (options) =>
      this.client.send(put, options),
    );
    const set = await this.read(Key, signal);
    if (set !== undefined && isLongEnough(set)) return set;
    throw this.noObjectLockError(`${this.location.where} accepted the lock, but did not store it.`);
  }

  /** @returns undefined if the file has no lock, but could have one */
  private async read(Key: string, signal: AbortSignal): Promise<CopyLock | undefined> {
    const get = new GetObjectRetentionCommand({ Bucket: this.location.Bucket, Key });
    const response = await this.requests.send('s3:GetObjectRetention', signal, (options) =>
      this.client.send(get, options).catch((error: unknown) => {
        const { name, $metadata } = error as Error & { $metadata?: { httpStatusCode?: number } };
        if (NO_LOCK_ERRORS.test(name)) return undefined;
        if ($metadata?.httpStatusCode === 200) return { Retention: undefined };
        throw error;
      }),
    );
    if (response === undefined) return undefined;
    const { Mode, RetainUntilDate } = response.Retention ?? {};
    // A service that ignores the request sends the file instead, and would overwrite the file if a lock was sent.
    if (Mode === undefined || RetainUntilDate === undefined)
      throw this.noObjectLockError(`${this.location.where} ignores requests for locks.`);
    const mode = Mode === 'COMPLIANCE' ? 'compliance' : 'governance';
    return { until: RetainUntilDate.toISOString(), mode };
  }

  private noObjectLockError(reason: string): Error {
    return copyErrors.notLocked({
      message: `The copies are not locked, because the bucket has no Object Lock. ${reason}`,
    });
  }
}

/** The first is Amazon's and MinIO's, the second SeaweedFS's. */
const NO_LOCK_ERRORS = /NoSuchObjectLockConfiguration|ObjectLockConfigurationNotFound/;
