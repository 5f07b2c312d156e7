import { type CopyAddress, parseCopyAddress } from './copyAddress';

export interface AccessKeys {
  accessKeyId: string;
  secretAccessKey: string;
}

/** The keys that were entered in the editor, by `bucketId`. */
export type BucketKeys = Readonly<Record<string, AccessKeys>>;

/** It has the endpoint, so that a changed configuration can't use the keys with another server. */
export function bucketId({
  bucket,
  options,
}: Pick<Extract<CopyAddress, { kind: 's3' }>, 'bucket' | 'options'>): string {
  return `${bucket} ${options.endpoint ?? ''}`;
}

/** Undefined unless the address is a bucket's, and names no profile that has its keys. */
export function bucketIdOf(address: string): string | undefined {
  const parsed = parseCopyAddress(address);
  if (typeof parsed === 'string' || parsed.kind !== 's3') return undefined;
  return parsed.options.profile === undefined ? bucketId(parsed) : undefined;
}

/** Not in the environment, which other programs would inherit. */
export const enteredKeys: { current: BucketKeys } = { current: {} };
