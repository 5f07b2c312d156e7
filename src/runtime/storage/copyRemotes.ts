import { access } from 'node:fs/promises';
import { constants } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import * as z from 'zod';
import { copyErrors } from '../../backupFolder/copies/errors';
import { RcloneProgram } from '../../backupFolder/copies/rcloneProgram';
import { type CopyAddress, parseCopyAddress, withoutLogin } from '../../core/copies/copyAddress';
import { toErrorInfo } from '../../core/errors';
import {
  type AccessByLocation,
  type LocationAccess,
  type RcloneRemote,
  referencedRemotes,
  remoteNameIn,
} from '../../core/recovery/locationAccess';
import { defined } from '../../core/util/defined';
import { proxyVariables } from '../../host/network/proxy';
import type { Environment } from '../../core/util/environment';

/** Describes how this machine reaches its copies, without secrets, and says which settings it can't read. */
export async function describeCopyRemotes(
  copies: readonly string[],
  env: Environment,
): Promise<AccessByLocation> {
  let configured: Promise<RcloneConfig> | undefined;
  const describe = async (to: string): Promise<LocationAccess> => {
    const address = parseCopyAddress(to);
    if (typeof address === 'string' || address.kind === 'folder') return {};
    try {
      if (address.kind === 's3') return await bucketAccess(address, env);
      return rcloneAccess(address.remote, await (configured ??= readRcloneConfig()), env);
    } catch (error) {
      const { code, message, next } = toErrorInfo(error);
      return { unread: { code, message, next } };
    }
  };
  return new Map(await Promise.all(copies.map(async (to) => [to, await describe(to)] as const)));
}

/** Returns false if the bucket's settings can't be read, because the first request reports that. */
export async function lacksBucketKeys(to: string): Promise<boolean> {
  const address = parseCopyAddress(to);
  if (typeof address === 'string' || address.kind !== 's3') return false;
  const { readAwsSettings } = await import('../../backupFolder/copies/s3/awsSettings');
  const settings = await readAwsSettings(address.options, address.bucket).catch(() => undefined);
  const { credentials } = settings?.client ?? {};
  if (typeof credentials !== 'function') return false;
  return (await credentials().catch(() => undefined)) === undefined;
}

const nonEmpty = (...values: (string | undefined)[]): string[] => [
  ...new Set(values.flatMap((value) => (value ? [value] : []))),
];

/**
 * The endpoint may come from the environment or a profile, which the machine that uses the recovery sheet won't have.
 */
async function bucketAccess(
  { options }: Extract<CopyAddress, { kind: 's3' }>,
  env: Environment,
): Promise<LocationAccess> {
  const { readAwsSettings } = await import('../../backupFolder/copies/s3/awsSettings');
  const { client, caFile, proxy } = await readAwsSettings(options);
  const { endpoint, region, forcePathStyle } = client;
  if (endpoint === undefined) await assertAwsConfigReadable(env);
  const hasTls = typeof endpoint !== 'string' || /^https:/i.test(endpoint);
  return {
    bucket: {
      ...(typeof endpoint === 'string' && { endpoint }),
      ...(typeof region === 'string' && { region }),
      isPathStyle: forcePathStyle === true,
    },
    caFiles: hasTls ? nonEmpty(caFile, env['NODE_EXTRA_CA_CERTS']) : [],
    ...defined({ proxy }),
  };
}

/** The SDK treats a file that it may not read as empty, and the sheet would then name Amazon. */
async function assertAwsConfigReadable(env: Environment): Promise<void> {
  const file = env['AWS_CONFIG_FILE'] || join(homedir(), '.aws', 'config');
  await access(file, constants.R_OK).catch((cause: unknown) => {
    if (!(cause instanceof Error && 'code' in cause && cause.code === 'EACCES')) return;
    throw copyErrors.denied({
      message: `The AWS configuration file ${file} can't be read.`,
      next: 'Use an account that may read it, or add "?endpoint=" to the address.',
      cause,
    });
  });
}

const TIMEOUT_MS = 10_000;
const rcloneConfigSchema = z.record(z.string(), z.record(z.string(), z.coerce.string()));
type RcloneConfig = z.infer<typeof rcloneConfigSchema>;

async function readRcloneConfig(): Promise<RcloneConfig> {
  try {
    const rclone = new RcloneProgram('This location');
    const { out, error } = await rclone.run(['config', 'dump'], AbortSignal.timeout(TIMEOUT_MS));
    if (error !== undefined) throw error;
    return rcloneConfigSchema.parse(JSON.parse(out));
  } catch (cause) {
    const { code } = toErrorInfo(cause);
    if (code === 'copies.noRclone') throw cause;
    if (code === 'copies.rclonePassword') {
      const message = "rclone's configuration is encrypted, and its password is missing or wrong.";
      throw copyErrors.rclonePassword({ message, cause });
    }
    // rclone's own message may quote a line with a secret.
    throw copyErrors.failed({
      message: "rclone can't read its configuration.",
      next: 'Run "rclone listremotes", and fix the problem that it reports.',
      cause,
    });
  }
}

/** @throws `copies.badAddress` if the remote, or one that it refers to, is not defined */
export function rcloneAccess(path: string, config: RcloneConfig, env: Environment): LocationAccess {
  const remotes: RcloneRemote[] = [];
  const visited = new Set<string>();
  const add = (name: string): void => {
    if (visited.has(name)) return;
    visited.add(name);
    const settings = { ...config[name], ...settingsInVariables(name, config, env) };
    if (settings['type'] === undefined) {
      throw copyErrors.badAddress({
        message: `rclone has no remote "${name}".`,
        next: 'Use the account whose "rclone listremotes" shows it, or set RCLONE_CONFIG.',
      });
    }
    const shown = blankSecrets(settings);
    // A single letter is a drive of Windows, unless a remote has that name.
    for (const inner of referencedRemotes(shown))
      if (inner.length > 1 || inner in config) add(inner);
    remotes.push({ name, settings: shown });
  };
  add(remoteNameIn(path) ?? path);
  const { RCLONE_CLIENT_CERT: file, RCLONE_CLIENT_KEY: keyFile } = env;
  const proxy = proxyVariables(env).find(([name]) => /^http/i.test(name))?.[1];
  return {
    remotes,
    caFiles: nonEmpty(...(env['RCLONE_CA_CERT']?.split(',') ?? []), env['SSL_CERT_FILE']),
    ...(file && keyFile && { clientCertificate: { file, keyFile } }),
    ...(proxy && { proxy: withoutLogin(proxy) }),
  };
}

/** rclone also reads `RCLONE_CONFIG_NAME_SETTING`, which `config dump` leaves out. */
function settingsInVariables(name: string, config: RcloneConfig, env: Environment) {
  const prefixOf = (remote: string) => `RCLONE_CONFIG_${remote.toUpperCase()}_`;
  const prefix = prefixOf(name);
  const inVariables = Object.keys(env).flatMap(
    (variable) => /^RCLONE_CONFIG_(.+)_TYPE$/.exec(variable)?.[1] ?? [],
  );
  // The variables of `nas_old` are not settings of `nas`.
  const longer = [...Object.keys(config), ...inVariables]
    .map(prefixOf)
    .filter((other) => other.length > prefix.length);
  const own = Object.entries(env).filter(
    ([variable]) => variable.startsWith(prefix) && !longer.some((one) => variable.startsWith(one)),
  );
  return Object.fromEntries(
    own.map(([variable, value = '']) => [variable.slice(prefix.length).toLowerCase(), value]),
  );
}

/** Names of settings that may contain a secret, for any storage type. A false match only causes one more question. */
const SECRET_NAME =
  /pass|secret|token|key|credentials|sas_url|grant|bearer|connection_string|header|cookie|2fa/;
const NON_SECRET_NAME = /_(file|path|command|id|agent)$|^(auth|token)_url$/;
/** Credentials in a URL, or in a remote that is defined inline. */
const INLINE_CREDENTIALS = /\/\/[^/]*@|,\w*(pass|secret|token|key)\w*=/;

/** Empties the secrets, and leaves out the settings that were empty. */
export function blankSecrets(settings: Readonly<Record<string, string>>): Record<string, string> {
  const shown = Object.entries(settings)
    .filter(([, value]) => value !== '')
    .map(([key, value]) => {
      const isSwitch = value === 'true' || value === 'false';
      const isSecret =
        (SECRET_NAME.test(key) && !NON_SECRET_NAME.test(key) && !isSwitch) ||
        INLINE_CREDENTIALS.test(value);
      return [key, isSecret ? '' : value];
    });
  return Object.fromEntries(shown) as Record<string, string>;
}
