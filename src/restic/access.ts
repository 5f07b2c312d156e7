import { parseCopyAddress, type CopyAddress } from '../core/copies/copyAddress';
import { copyErrors } from '../backupFolder/copies/errors';
import { messageOf } from '../core/errors';

/** How restic reaches a repository. */
export interface ResticAccess {
  /** May contain keys. */
  env: Record<string, string>;
  args: string[];
  /** A file on this machine. */
  caFile?: string | undefined;
}

/** Translates a folder or the address of a location for restic. @throws `copies.*` */
export async function accessTo(text: string): Promise<ResticAccess> {
  const address = parseCopyAddress(text);
  if (typeof address === 'string') throw copyErrors.badAddress({ message: `${address}.` });
  if (address.kind === 's3') return bucketAccess(address);
  if (address.kind === 'folder')
    return { env: { RESTIC_REPOSITORY: `local:${address.path}` }, args: [] };
  // With AWS_CA_BUNDLE, older versions of rclone refuse every bucket.
  return { env: { RESTIC_REPOSITORY: `rclone:${address.remote}`, AWS_CA_BUNDLE: '' }, args: [] };
}

/** The keys are found as for copies, so that restic needs none of this machine's files. */
async function bucketAccess({
  bucket,
  prefix,
  options,
}: Extract<CopyAddress, { kind: 's3' }>): Promise<ResticAccess> {
  const { readAwsSettings } = await import('../backupFolder/copies/s3/awsSettings');
  const { client, caFile } = await readAwsSettings(options, bucket);
  const { credentials, endpoint, region, forcePathStyle } = client;
  const keys =
    typeof credentials !== 'function'
      ? credentials
      : await credentials().catch((cause: unknown) => {
          const message = `No keys were found for the bucket ${bucket}: ${messageOf(cause)}.`;
          throw copyErrors.denied({ message, cause });
        });
  const server = typeof endpoint === 'string' ? endpoint.replace(/\/$/, '') : 's3.amazonaws.com';
  const storageClass = options['storage-class'];
  return {
    env: {
      RESTIC_REPOSITORY: `s3:${server}/${bucket}/${prefix}`,
      AWS_ACCESS_KEY_ID: keys?.accessKeyId ?? '',
      AWS_SECRET_ACCESS_KEY: keys?.secretAccessKey ?? '',
      AWS_SESSION_TOKEN: keys?.sessionToken ?? '',
      AWS_DEFAULT_REGION: typeof region === 'string' ? region : '',
    },
    args: [
      `--option=s3.bucket-lookup=${forcePathStyle === true ? 'path' : endpoint === undefined ? 'auto' : 'dns'}`,
      ...(storageClass === undefined ? [] : [`--option=s3.storage-class=${storageClass}`]),
    ],
    caFile,
  };
}
