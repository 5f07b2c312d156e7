import { X509Certificate } from 'node:crypto';
import { opendir } from 'node:fs/promises';
import { join } from 'node:path';
import { createSecureContext } from 'node:tls';
import { decodeText, skimText } from '../../../core/util/textEncoding';
import { type ErrorFactory, messageOf } from '../../../core/errors';
import {
  FileLimitError,
  MAX_SMALL_FILE_BYTES,
  readSmallFile,
  unreadableReasonText,
  withFileTimeout,
} from '../../../host/fs/smallFile';
import type { TlsFields, TlsVariables } from './fields';
import { httpErrors } from './httpErrors';
import type { Environment, TlsSettings } from './settings';

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]*(-----END CERTIFICATE-----)?/g;
/** Far more than the CA folder of an operating system contains. */
const MAX_CA_FILES = 10_000;

/**
 * Fills in the TLS files and the server name that the configuration leaves out. A CA file and a CA folder, and a
 * certificate and its key, never come from different sources.
 */
export function tlsWithEnvironment(
  entry: TlsFields,
  variables: TlsVariables,
  env: Environment,
): Omit<TlsFields, 'insecureSkipVerify'> {
  const read = (field: keyof TlsFields) => env[variables[field] ?? ''] || undefined;
  const { caFile, caPath, clientCert, clientKey, tlsServerName } = entry;
  const hasCa = (caFile ?? caPath) !== undefined;
  const hasClient = (clientCert ?? clientKey) !== undefined;
  return {
    caFile: hasCa ? caFile : read('caFile'),
    caPath: hasCa ? caPath : read('caPath'),
    clientCert: hasClient ? clientCert : read('clientCert'),
    clientKey: hasClient ? clientKey : read('clientKey'),
    tlsServerName: (tlsServerName ?? read('tlsServerName'))?.replace(/:\d+$/, ''),
  };
}

/**
 * Reads the files of the TLS fields, and checks that they can be used. Without a CA, the system's CAs are trusted.
 *
 * @param where for messages: `DC/OS "prod" at https://master.example.com`
 * @param badFile creates the error for a file that can't be used
 */
export async function readTls(
  fields: TlsFields,
  where: string,
  badFile = httpErrors.badCaFile,
): Promise<TlsSettings> {
  const { caFile, caPath, clientCert, clientKey, tlsServerName, insecureSkipVerify } = fields;
  const files = new ConnectionFiles(where, badFile);
  const tls: TlsSettings = { rejectUnauthorized: insecureSkipVerify !== true };
  if (caFile !== undefined) tls.ca = [parseCa(await files.bytes(caFile), caFile, files)];
  else if (caPath !== undefined) tls.ca = await readCaFolder(caPath, files);
  if (tlsServerName !== undefined) tls.servername = tlsServerName;
  if (clientCert === undefined || clientKey === undefined) return tls;

  const client = { cert: await files.pem(clientCert), key: await files.pem(clientKey) };
  assertKeyPair(client, where, badFile);
  return { ...tls, ...client };
}

/** Checks that a client certificate and its key, both PEM, can be used. */
export function assertKeyPair(
  client: { cert: string; key: string },
  where: string,
  badFile: ErrorFactory,
): void {
  try {
    createSecureContext(client);
  } catch (cause) {
    throw badFile({
      message: `OpenSSL does not accept the client certificate or the key for ${where} (${messageOf(cause)}).`,
      next: 'Check that they are PEM files, that key and certificate belong together, and that the key has no passphrase.',
      cause,
    });
  }
}

/** Reads the files that a connection needs. Its errors name the file and the cluster. */
export class ConnectionFiles {
  constructor(
    private readonly where: string,
    private readonly badFile: ErrorFactory,
  ) {}

  bytes(path: string): Promise<Buffer> {
    return readSmallFile(path).catch((cause: unknown) => {
      throw this.error(path, unreadableReasonText(cause), cause);
    });
  }

  async text(path: string): Promise<string> {
    const subject = `${path}, needed for ${this.where},`;
    return decodeText(await this.bytes(path), subject, this.badFile).text;
  }

  /** As in OpenSSL, the text around the blocks may have any encoding. */
  async pem(path: string): Promise<string> {
    return skimText(await this.bytes(path));
  }

  error(path: string, reason: string, cause?: unknown): Error {
    return this.badFile({ message: `${path}, needed for ${this.where}, ${reason}.`, cause });
  }
}

/** Reads PEM, or one DER certificate. OpenSSL silently accepts a file without certificates, and then trusts no server. */
export function parseCa(bytes: Buffer, path: string, files: ConnectionFiles): string {
  const text = skimText(bytes);
  const certificates = text.match(CERTIFICATE);
  if (certificates === null) {
    const ca = derToPem(bytes);
    if (ca === undefined) throw files.error(path, describeNonCertificate(bytes, text));
    return ca;
  }
  try {
    for (const certificate of certificates) new X509Certificate(certificate);
  } catch (cause) {
    throw files.error(path, 'contains a damaged certificate', cause);
  }
  return text;
}

async function readCaFolder(folder: string, files: ConnectionFiles): Promise<string[]> {
  const unreadable = (cause: unknown) => files.error(folder, unreadableReasonText(cause), cause);
  const paths = await withFileTimeout(folder, () => listFiles(folder)).catch((cause: unknown) => {
    throw unreadable(cause);
  });
  const certificates: string[] = [];
  let total = 0;
  for (const path of paths) {
    const text = await files.pem(path);
    total += text.length;
    if (total > MAX_SMALL_FILE_BYTES) throw unreadable(tooMuch(`${MAX_SMALL_FILE_BYTES} bytes`));
    if (text.includes('-----END CERTIFICATE-----')) certificates.push(text);
  }
  if (certificates.length === 0) throw files.error(folder, 'contains no certificate');
  return certificates;
}

async function listFiles(folder: string): Promise<string[]> {
  const paths: string[] = [];
  for await (const entry of await opendir(folder, { recursive: true })) {
    if (!entry.isDirectory()) paths.push(join(entry.parentPath, entry.name));
    if (paths.length > MAX_CA_FILES) throw tooMuch(`${MAX_CA_FILES} files`);
  }
  return paths;
}

function tooMuch(limit: string): FileLimitError {
  return new FileLimitError(
    'size',
    `contains more than ${limit}, so it is probably another folder`,
  );
}

/** Converts a DER certificate, as Windows exports it (`.cer`, `.der`), to PEM. */
function derToPem(bytes: Buffer): string | undefined {
  try {
    return new X509Certificate(bytes).toString();
  } catch {
    return undefined;
  }
}

/** Version 3 of PFX, RFC 7292 section 4, right after the sequence's length. */
const PKCS12 = /^30(?:[0-7].|81..|82.{4}|83.{6}|84.{8}|80)020103/;
/** `signedData`, RFC 2315 section 14. */
const PKCS7 = /^30.{2,10}06092a864886f70d010702/;

function describeNonCertificate(bytes: Buffer, text: string): string {
  if (text.trim() === '') return 'is empty';
  const head = bytes.subarray(0, 32).toString('hex');
  if (PKCS12.test(head)) {
    return 'is a PKCS #12 file: extract its certificates with "openssl pkcs12 -cacerts -nokeys -in FILE"';
  }
  if (PKCS7.test(head) || text.includes('-----BEGIN PKCS7-----')) {
    return 'is a PKCS #7 file: extract its certificates with "openssl pkcs7 -print_certs -in FILE"';
  }
  return 'contains no certificate';
}
