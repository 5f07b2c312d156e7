import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import * as z from 'zod';
import { parseCopyAddress } from '../core/copies/copyAddress';
import type { CopyAddress } from '../core/copies/copyAddress';
import type { Remotes } from '../core/recovery/downloadSteps';

/** Describes how this machine reaches its copies, without secrets: rclone remotes, and the endpoints of buckets. */
export async function describeCopyRemotes(
  copies: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
): Promise<Remotes> {
  const read = copies.map((to) => ({ to, address: parseCopyAddress(to) }));
  const isRclone = read.some(
    ({ address }) => typeof address === 'object' && address.kind === 'rclone',
  );
  const buckets = read.flatMap(({ to, address }) =>
    typeof address === 'object' && address.kind === 's3' ? [{ to, address }] : [],
  );
  return new Map([
    ...(isRclone ? await readRcloneRemotes(env) : []),
    ...(await Promise.all(
      buckets.map(async ({ to, address }) => [to, await bucketEndpointOf(address)] as const),
    )),
  ]);
}

/**
 * The endpoint may come from the environment or a profile, which the machine that uses the recovery sheet won't have.
 */
async function bucketEndpointOf({
  options,
}: Extract<CopyAddress, { kind: 's3' }>): Promise<Record<string, string>> {
  const { readAwsSettings } = await import('../backupFolder/copies/s3/awsSettings');
  const { endpoint, region } = await readAwsSettings(options).then(
    ({ client }) => client,
    () => options,
  );
  return {
    ...(typeof endpoint === 'string' && { endpoint }),
    ...(typeof region === 'string' && { region }),
  };
}

const run = promisify(execFile);
const TIMEOUT_MS = 10_000;
const MAX_OUTPUT_BYTES = 4 << 20;

const configDumpSchema = z.record(z.string(), z.record(z.string(), z.coerce.string()));
/** Names of settings that may contain a secret, for any storage type. A false match only causes one more question. */
const SECRET_NAME =
  /pass|secret|token|key|credentials|sas_url|grant|bearer|connection_string|header|cookie|2fa/;
const NON_SECRET_NAME = /_(file|path|command|id|agent)$|^(auth|token)_url$/;
/** Credentials in a URL, or in a remote that is defined inline. */
const INLINE_CREDENTIALS = /\/\/[^/]*@|,\w*(pass|secret|token|key)\w*=/;

/**
 * Returns the user's rclone remotes by name, with their settings but without secrets.
 *
 * @returns none if rclone fails; the sheet then says that the remote has to be defined first
 */
async function readRcloneRemotes(
  env: Readonly<Record<string, string | undefined>>,
): Promise<[string, Record<string, string>][]> {
  try {
    const options = { env, timeout: TIMEOUT_MS, maxBuffer: MAX_OUTPUT_BYTES, windowsHide: true };
    const { stdout } = await run('rclone', ['--ask-password=false', 'config', 'dump'], {
      ...options,
      killSignal: 'SIGKILL',
    });
    const remotes = Object.entries(configDumpSchema.parse(JSON.parse(stdout)));
    return remotes.map(([name, settings]) => [name, blankSecrets(settings)]);
  } catch {
    return [];
  }
}

export function blankSecrets(settings: Readonly<Record<string, string>>): Record<string, string> {
  const shown = Object.entries(settings).map(([key, value]) => {
    const isSwitch = value === 'true' || value === 'false';
    const isSecret =
      (SECRET_NAME.test(key) && !NON_SECRET_NAME.test(key) && !isSwitch) ||
      INLINE_CREDENTIALS.test(value);
    return [key, isSecret ? '' : value];
  });
  return Object.fromEntries(shown) as Record<string, string>;
}
