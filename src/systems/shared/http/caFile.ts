import { X509Certificate } from 'node:crypto';
import { decodeText } from '../../../core/config/textFile';
import { readSmallFile, unreadableReasonText } from '../../../vault/fs/smallFile';
import { httpErrors } from './httpErrors';
import type { TlsSettings } from './client';

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]*(-----END CERTIFICATE-----)?/g;

/**
 * Returns TLS settings that trust the CAs in a file (PEM, or one DER certificate), or the system's CAs if there is no
 * file. The server is always verified.
 *
 * @param where for messages: `DC/OS "prod" at https://master.example.com`
 * @throws `http.badCaFile`
 */
export async function loadTlsTrust(
  where: string,
  caFile: string | undefined,
): Promise<TlsSettings> {
  if (caFile === undefined) return { rejectUnauthorized: true };
  const badCaFileError = (reason: string, cause?: unknown) =>
    httpErrors.badCaFile({ message: `${caFile}, needed for ${where}, ${reason}.`, cause });
  let bytes: Buffer;
  try {
    bytes = await readSmallFile(caFile);
  } catch (cause) {
    throw badCaFileError(unreadableReasonText(cause), cause);
  }
  // OpenSSL silently accepts a file without certificates, and then trusts no server.
  const { text } = decodeText(bytes);
  const certificates = text.match(CERTIFICATE);
  if (certificates === null) {
    const ca = derToPem(bytes);
    if (ca === undefined) throw badCaFileError(describeNonCertificate(bytes, text));
    return { rejectUnauthorized: true, ca: [ca] };
  }
  try {
    for (const certificate of certificates) new X509Certificate(certificate);
  } catch (cause) {
    throw badCaFileError('contains a damaged certificate', cause);
  }
  return { rejectUnauthorized: true, ca: [text] };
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
