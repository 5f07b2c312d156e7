import { join } from 'node:path';
import { CreateBucketCommand, S3Client } from '@aws-sdk/client-s3';
import { temporaryFolder } from '../folders';
import { plainEnvironment, startProcess } from '../processes';
import { waitFor } from '../wait';

export interface S3Keys {
  readonly id: string;
  readonly secret: string;
}

/** A real S3 server on 127.0.0.1. */
export interface RunningS3 {
  readonly endpoint: string;
  /** An empty bucket without versions. */
  readonly bucket: string;
  /** The administrator's keys, and settings that stop a client from looking for others. */
  readonly env: Readonly<Record<string, string>>;
  /** Has the administrator's keys. */
  readonly client: S3Client;
  readonly stop: () => Promise<void>;
}

export const ADMIN_KEYS: S3Keys = {
  id: 'administrator',
  secret: 'wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY',
};

/** Returns the variables that make a client use these keys and no others. */
export function keysEnvironment({ id, secret }: S3Keys): Record<string, string> {
  const none = join(__dirname, 'no-such-file');
  return {
    AWS_ACCESS_KEY_ID: id,
    AWS_SECRET_ACCESS_KEY: secret,
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_CONFIG_FILE: none,
    AWS_SHARED_CREDENTIALS_FILE: none,
  };
}

export function s3ClientOf(endpoint: string, { id, secret }: S3Keys): S3Client {
  const credentials = { accessKeyId: id, secretAccessKey: secret };
  return new S3Client({ endpoint, credentials, forcePathStyle: true, region: 'us-east-1' });
}

/**
 * Starts a server, and waits until it has created a bucket.
 *
 * @param prepare returns the arguments and variables, given an empty folder for the server's files
 */
export async function startS3Server(
  program: string,
  port: number,
  prepare: (folder: string) => Promise<{ args: string[]; env?: Record<string, string> }>,
): Promise<RunningS3 & { folder: string }> {
  const folder = await temporaryFolder('s3');
  const { args, env } = await prepare(folder.path);
  const server = startProcess(program, args, {
    cwd: folder.path,
    env: { ...plainEnvironment(), HOME: folder.path, ...env },
  });
  const endpoint = `http://127.0.0.1:${port}`;
  const client = s3ClientOf(endpoint, ADMIN_KEYS);
  const bucket = 'backups';
  const stop = async (): Promise<void> => {
    client.destroy();
    await server.stop('SIGKILL');
    await folder.remove();
  };
  const createBucket = () =>
    client.send(new CreateBucketCommand({ Bucket: bucket })).catch(() => undefined);
  try {
    await waitFor('the S3 server', createBucket, {
      timeoutMs: 120_000,
      giveUp: () => (server.ended() ? `it ended:\n${server.output()}` : undefined),
    });
  } catch (error) {
    await stop();
    throw error;
  }
  return { endpoint, bucket, env: keysEnvironment(ADMIN_KEYS), client, folder: folder.path, stop };
}
