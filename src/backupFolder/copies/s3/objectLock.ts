import { GetObjectRetentionCommand, PutObjectRetentionCommand } from '@aws-sdk/client-s3';
import type { ObjectLockMode, S3Client } from '@aws-sdk/client-s3';
import { lockFrom } from '../../../core/copies/copyLock';
import type { CopyLock, LockSetting } from '../../../core/copies/copyLock';
import { toErrorInfo } from '../../../core/errors';
import { copyErrors } from '../errors';
import { isRefusedByService } from './requests';
import type { S3Requests } from './requests';

interface LockFields {
  ObjectLockMode?: ObjectLockMode;
  ObjectLockRetainUntilDate?: Date;
}

const S3_MODES = { governance: 'GOVERNANCE', compliance: 'COMPLIANCE' } as const;

/**
 * Writes a file with a lock. If the service refuses that, the file is written without one, because a copy without a lock
 * is better than none. `ObjectLocks.ensure` then finds the cause.
 */
export async function writeLocked<T>(
  setting: LockSetting | undefined,
  write: (fields: LockFields) => Promise<T>,
): Promise<T> {
  const lock = lockFrom(setting, new Date());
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

/** Reads and extends the locks of a bucket's files. */
export class ObjectLocks {
  /** @param where the location, for messages */
  constructor(
    private readonly client: S3Client,
    private readonly requests: S3Requests,
    private readonly Bucket: string,
    private readonly where: string,
  ) {}

  /** See `CopyStore.ensureLock`. */
  async ensure(Key: string, wanted: CopyLock, signal: AbortSignal): Promise<CopyLock> {
    try {
      return await this.extend(Key, wanted, signal);
    } catch (error) {
      if (!isRefusedByService(error)) throw error;
      const { code, message } = toErrorInfo(error);
      if (code !== 'copies.denied') throw this.noObjectLockError(message);
      throw copyErrors.notLocked({
        message: `Copies were made, but their lock could not be set or confirmed. ${message}`,
        next: 'Allow s3:PutObjectRetention and s3:GetObjectRetention for these credentials. The next run locks the copies.',
      });
    }
  }

  private async extend(Key: string, wanted: CopyLock, signal: AbortSignal): Promise<CopyLock> {
    const isLongEnough = ({ until }: CopyLock) => Date.parse(until) >= Date.parse(wanted.until);
    const found = await this.read(Key, signal);
    const active = found && Date.parse(found.until) > Date.now() ? found : undefined;
    if (found !== undefined && isLongEnough(found)) return found;
    // Nobody has confirmed a longer lock in this mode.
    if (active?.mode === 'compliance' && wanted.mode !== 'compliance') return active;
    // To change the mode, a key would have to be allowed to bypass locks.
    const Mode = S3_MODES[(active ?? wanted).mode];
    const Retention = { Mode, RetainUntilDate: new Date(wanted.until) };
    const put = new PutObjectRetentionCommand({ Bucket: this.Bucket, Key, Retention });
    await this.requests.send('s3:PutObjectRetention', signal, (options) =>
      this.client.send(put, options),
    );
    const set = await this.read(Key, signal);
    if (set !== undefined && isLongEnough(set)) return set;
    throw this.noObjectLockError(`${this.where} accepted the lock, but did not store it.`);
  }

  /** @returns undefined if the file has no lock, but could have one */
  private async read(Key: string, signal: AbortSignal): Promise<CopyLock | undefined> {
    const get = new GetObjectRetentionCommand({ Bucket: this.Bucket, Key });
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
      throw this.noObjectLockError(`${this.where} ignores requests for locks.`);
    const mode = Mode === 'COMPLIANCE' ? 'compliance' : 'governance';
    return { until: RetainUntilDate.toISOString(), mode };
  }

  private noObjectLockError(reason: string): Error {
    return copyErrors.notLocked({
      message: `Copies were made, but are not locked, because the bucket has no Object Lock. ${reason}`,
    });
  }
}

/** The first is Amazon's and MinIO's, the second SeaweedFS's. */
const NO_LOCK_ERRORS = /NoSuchObjectLockConfiguration|ObjectLockConfigurationNotFound/;
