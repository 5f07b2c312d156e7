import { opendir } from 'node:fs/promises';
import { join } from 'node:path';
import { createSecureContext } from 'node:tls';
import { decodeText } from '../../../core/config/textFile';
import { messageOf } from '../../../core/errors';
import { tryParse } from '../../../core/util/catchErrors';
import type { ConnectedCluster } from '../../../core/ports';
import {
  FileLimitError,
  readSmallFile,
  MAX_SMALL_FILE_BYTES,
  withFileTimeout,
  unreadableReasonText,
} from '../../../vault/fs/smallFile';
import type { HttpSettings, TlsSettings } from '../../shared/http/client';
import { addressText, DEFAULT_ADDRESS, isLocalAddress, originOf, parseAddress } from './address';
import type { ConsulAddress } from './address';
import { consulConnectionSchema, UNENCRYPTED_WARNING, UNVERIFIED_TLS_WARNING } from '../definition';
import type { ConsulConnection } from '../definition';
import { consulErrors } from '../errors';

export type Environment = Readonly<Record<string, string | undefined>>;

/** The connection settings merged with the environment, before any file is read. */
export interface ConsulTarget {
  name: string;
  address: ConsulAddress;
  tls: boolean;
  /** Names the cluster in messages. Contains no secret. */
  where: string;
  datacenter: string | undefined;
  token: string | undefined;
  tokenFile: string | undefined;
  /** `user:password`. */
  auth: string | undefined;
  caFile: string | undefined;
  caPath: string | undefined;
  clientCert: string | undefined;
  clientKey: string | undefined;
  serverName: string | undefined;
  insecureSkipVerify: boolean;
  /** Milliseconds. */
  staleLimit: number;
  /** Milliseconds. */
  timeouts: ConsulConnection['timeouts'];
}

/**
 * Fills in missing settings from the environment, like the Consul CLI (hashicorp/consul api/api.go, `defaultConfig` and
 * `NewClient`). The configuration takes precedence.
 *
 * The environment describes only the cluster at CONSUL_HTTP_ADDR. Its token, password and CONSUL_HTTP_SSL_VERIFY apply
 * only to a cluster with that address or without one. Its TLS files and server name also apply if CONSUL_HTTP_ADDR is
 * not set.
 *
 * @throws `consul.badConnection`
 */
export function resolveTarget(cluster: ConnectedCluster, env: Environment): ConsulTarget {
  const entry = consulConnectionSchema.parse(cluster.connection);
  const text = entry.address ?? nonEmpty(env['CONSUL_HTTP_ADDR']) ?? DEFAULT_ADDRESS;
  const address = parseAddress(text);
  const applies = applicableEnvironment(address, entry.address, env);
  const envTls = applies.tlsFiles ? env : {};
  const envSecrets = applies.secrets ? env : {};
  // A configured scheme is final. The environment can only turn TLS on.
  const envWantsTls = parseGoBool(envSecrets['CONSUL_HTTP_SSL']) ?? false;
  const tls =
    address.kind === 'tcp' &&
    (entry.address !== undefined && address.tls !== undefined
      ? address.tls
      : (address.tls ?? false) || envWantsTls);

  const target: ConsulTarget = {
    name: cluster.name,
    address,
    tls,
    where: `Consul "${cluster.name}" at ${addressText(address, tls)}`,
    datacenter: entry.datacenter,
    token: nonEmpty(cluster.secrets['token']),
    tokenFile: entry.tokenFile,
    auth: nonEmpty(cluster.secrets['httpAuth']),
    caFile: entry.caFile,
    caPath: entry.caPath,
    clientCert: entry.clientCert,
    clientKey: entry.clientKey,
    serverName: withoutPort(entry.tlsServerName ?? nonEmpty(envTls['CONSUL_TLS_SERVER_NAME'])),
    insecureSkipVerify:
      entry.insecureSkipVerify ?? parseGoBool(envSecrets['CONSUL_HTTP_SSL_VERIFY']) === false,
    staleLimit: entry.staleLimit * 1000,
    timeouts: toMilliseconds(entry.timeouts),
  };
  if (entry.token === undefined && entry.tokenFile === undefined) {
    target.token ??= nonEmpty(envSecrets['CONSUL_HTTP_TOKEN']);
    target.tokenFile = nonEmpty(envSecrets['CONSUL_HTTP_TOKEN_FILE']);
  }
  if (entry.httpAuth === undefined) target.auth ??= nonEmpty(envSecrets['CONSUL_HTTP_AUTH']);
  if (entry.caFile === undefined && entry.caPath === undefined) {
    target.caFile = nonEmpty(envTls['CONSUL_CACERT']);
    target.caPath = nonEmpty(envTls['CONSUL_CAPATH']);
  }
  // Never mix a certificate and a key from different sources.
  if (entry.clientCert === undefined && entry.clientKey === undefined) {
    target.clientCert = nonEmpty(envTls['CONSUL_CLIENT_CERT']);
    target.clientKey = nonEmpty(envTls['CONSUL_CLIENT_KEY']);
  }
  if ((target.clientCert === undefined) !== (target.clientKey === undefined)) {
    throw consulErrors.badConnection({
      message: `${target.where} has a client certificate without a key, or a key without a certificate.`,
      next: 'Set both `clientCert` and `clientKey` (or CONSUL_CLIENT_CERT and CONSUL_CLIENT_KEY), or neither.',
    });
  }
  return target;
}

/**
 * Reads the token and TLS files of a target, and returns the settings for the HTTP client.
 *
 * @throws `consul.badConnection` if a file can't be read
 */
export async function loadHttpSettings(target: ConsulTarget): Promise<HttpSettings> {
  const token = await readToken(target);
  const headers: Record<string, string> = {};
  if (token !== undefined) headers['x-consul-token'] = token;
  if (target.auth !== undefined) {
    const pair = target.auth.includes(':') ? target.auth : `${target.auth}:`;
    headers['authorization'] = `Basic ${Buffer.from(pair).toString('base64')}`;
  }
  return {
    origin: originOf(target.address, target.tls),
    ...(target.address.kind === 'unix' && { socketPath: target.address.socket }),
    pathPrefix: target.address.prefix,
    headers,
    ...(target.tls && { tls: await readTls(target) }),
    timeouts: target.timeouts,
    where: target.where,
  };
}

/** Returns warnings about the merged settings, e.g. if the environment disables certificate verification. */
export function targetWarnings(target: ConsulTarget): string[] {
  const warnings: string[] = [];
  if (target.tls && target.insecureSkipVerify) warnings.push(UNVERIFIED_TLS_WARNING);
  const sendsSecret = [target.token, target.tokenFile, target.auth].some((s) => s !== undefined);
  if (!target.tls && sendsSecret && !isLocalAddress(target.address))
    warnings.push(UNENCRYPTED_WARNING);
  return warnings;
}

function applicableEnvironment(
  address: ConsulAddress,
  configured: string | undefined,
  env: Environment,
): { secrets: boolean; tlsFiles: boolean } {
  const named = nonEmpty(env['CONSUL_HTTP_ADDR']);
  if (configured === undefined) return { secrets: true, tlsFiles: true };
  const envAddress = tryParse(() => parseAddress(named ?? DEFAULT_ADDRESS));
  const same =
    envAddress !== undefined &&
    isSameAddress(address, envAddress, parseGoBool(env['CONSUL_HTTP_SSL']) ?? false);
  return { secrets: same, tlsFiles: same || named === undefined };
}

function isSameAddress(entry: ConsulAddress, named: ConsulAddress, envTls: boolean): boolean {
  const namedTls = (named.tls ?? false) || envTls;
  return addressText(entry, entry.tls ?? namedTls) === addressText(named, namedTls);
}

async function readToken(target: ConsulTarget): Promise<string | undefined> {
  if (target.tokenFile === undefined) return target.token;
  const fromFile = (await readText(target, target.tokenFile, 'The token file')).trim();
  return fromFile === '' ? target.token : fromFile;
}

async function readTls(target: ConsulTarget): Promise<TlsSettings> {
  const settings: TlsSettings = { rejectUnauthorized: !target.insecureSkipVerify };
  if (target.caFile !== undefined) {
    const ca = await readText(target, target.caFile, 'The CA file');
    // OpenSSL silently accepts a file without certificates, and then trusts no server.
    if (!ca.includes('-----END CERTIFICATE-----')) {
      throw consulErrors.badConnection({
        message: `The CA file ${target.caFile}, needed for ${target.where}, contains no PEM certificate.`,
      });
    }
    settings.ca = [ca];
  } else if (target.caPath !== undefined) {
    settings.ca = await readCaFolder(target, target.caPath);
  }
  if (target.clientCert !== undefined && target.clientKey !== undefined) {
    settings.cert = await readText(target, target.clientCert, 'The client certificate');
    settings.key = await readText(target, target.clientKey, 'The client key');
  }
  if (target.serverName !== undefined) settings.servername = target.serverName;
  try {
    createSecureContext(settings);
  } catch (cause) {
    throw consulErrors.badConnection({
      message: `OpenSSL does not accept the certificates or the key of ${target.where} (${messageOf(cause)}).`,
      next: 'Check that `caFile`, `clientCert` and `clientKey` are PEM files, and that key and certificate belong together.',
      cause,
    });
  }
  return settings;
}

async function readCaFolder(target: ConsulTarget, folder: string): Promise<string[]> {
  const files = await withFileTimeout(folder, () => listFiles(folder)).catch((error: unknown) => {
    throw unreadableError(target, 'The CA folder', folder, error);
  });
  const certificates: string[] = [];
  let total = 0;
  for (const file of files) {
    const text = await readText(target, file, 'The CA file');
    total += text.length;
    if (total > MAX_SMALL_FILE_BYTES) {
      throw unreadableError(
        target,
        'The CA folder',
        folder,
        folderTooLargeError(`${MAX_SMALL_FILE_BYTES} bytes`),
      );
    }
    if (text.includes('-----END CERTIFICATE-----')) certificates.push(text);
  }
  if (certificates.length === 0) {
    throw consulErrors.badConnection({
      message: `The CA folder ${folder} of ${target.where} contains no certificate.`,
    });
  }
  return certificates;
}

/** Far more than the CA folder of an operating system contains. */
const MAX_CA_FILES = 10_000;

const folderTooLargeError = (what: string) =>
  new FileLimitError('size', `contains more than ${what}, so it is probably another folder`);

/** @throws FileLimitError */
async function listFiles(folder: string): Promise<string[]> {
  const files: string[] = [];
  for await (const entry of await opendir(folder, { recursive: true })) {
    if (!entry.isDirectory()) files.push(join(entry.parentPath, entry.name));
    if (files.length > MAX_CA_FILES) throw folderTooLargeError(`${MAX_CA_FILES} files`);
  }
  return files;
}

async function readText(target: ConsulTarget, file: string, what: string): Promise<string> {
  const bytes = await readSmallFile(file).catch((error: unknown) => {
    throw unreadableError(target, what, file, error);
  });
  return decodeText(bytes).text;
}

function unreadableError(target: ConsulTarget, what: string, path: string, cause: unknown) {
  return consulErrors.badConnection({
    message: `${what} ${path} of ${target.where} ${unreadableReasonText(cause)}.`,
    cause,
  });
}

/** Parses like Go's strconv.ParseBool. Other values count as not set. */
function parseGoBool(text: string | undefined): boolean | undefined {
  if (text === undefined) return undefined;
  if (/^(1|t|T|TRUE|true|True)$/.test(text)) return true;
  if (/^(0|f|F|FALSE|false|False)$/.test(text)) return false;
  return undefined;
}

function nonEmpty(text: string | undefined): string | undefined {
  return text === '' ? undefined : text;
}

function withoutPort(name: string | undefined): string | undefined {
  return name?.replace(/:\d+$/, '');
}

function toMilliseconds(timeouts: ConsulConnection['timeouts']): ConsulConnection['timeouts'] {
  const { connect, headers, prepare, idle, apply } = timeouts;
  return {
    connect: connect * 1000,
    headers: headers * 1000,
    prepare: prepare * 1000,
    idle: idle * 1000,
    apply: apply * 1000,
  };
}
