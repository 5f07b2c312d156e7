import { createReadStream } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import tls, { type SecureContext } from 'node:tls';
import { skimText } from '../../core/util/textEncoding';

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g;

/** All CAs of a system take 200 kB. */
const MAX_FILE_BYTES = 16 * 1024 ** 2;

/** Where Debian and Alpine, Red Hat, SUSE and the BSDs collect the CAs that they trust. */
const BUNDLES = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem',
  '/etc/ssl/ca-bundle.pem',
  '/etc/ssl/cert.pem',
];

/** Parsing all CAs takes longer than a handshake, so connections share the result. */
let latest: { source: string; context: SecureContext } | undefined;

/**
 * Returns a context that trusts the CAs of Node.js and of the system. Alone, Node.js does not know a company's CA.
 *
 * @param own a client's certificate and key, and further CAs, all as PEM
 */
export async function systemTrust(
  own: { cert?: string | undefined; key?: string | undefined; ca?: string[] } = {},
): Promise<SecureContext> {
  const { cert, key } = own;
  const texts = await trustedTexts();
  const source = [cert, key, own.ca, texts].join('\0');
  if (latest?.source !== source) {
    const ca = [...distinctCertificates(texts), ...(own.ca ?? [])];
    latest = { source, context: tls.createSecureContext({ ca, cert, key }) };
  }
  return latest.context;
}

/** Returns the same CAs as one PEM file, for a program in a container. */
export async function systemTrustFile(): Promise<Buffer> {
  return Buffer.from(`${[...distinctCertificates(await trustedTexts())].join('\n')}\n`);
}

async function trustedTexts(): Promise<string[]> {
  const extra = await readPem(process.env['NODE_EXTRA_CA_CERTS']);
  return [...tls.rootCertificates, extra, ...(await systemAuthorities())];
}

async function systemAuthorities(): Promise<string[]> {
  const { SSL_CERT_FILE, SSL_CERT_DIR } = process.env;
  const hasStore = process.platform === 'darwin' || process.platform === 'win32';
  // Node.js reads the keychains and the stores of Windows with their rules of trust.
  const texts = hasStore ? [...tls.getCACertificates('system')] : [];
  const bundles = hasStore ? [] : BUNDLES;
  for (const file of SSL_CERT_FILE ? [SSL_CERT_FILE] : bundles) texts.push(await readPem(file));
  for (const folder of SSL_CERT_DIR?.split(delimiter) ?? []) {
    for (const name of await readdir(folder).catch(() => []))
      texts.push(await readPem(join(folder, name)));
  }
  return texts;
}

/** A file that can't be read adds no trust, as in OpenSSL. */
async function readPem(file: string | undefined): Promise<string> {
  if (!file) return '';
  try {
    if (!(await stat(file)).isFile()) return '';
    return skimText(await buffer(createReadStream(file, { end: MAX_FILE_BYTES })));
  } catch {
    return '';
  }
}

/** OpenSSL stops at the first damaged certificate of a text, so each gets its own. */
function distinctCertificates(texts: string[]): Iterable<string> {
  const certificates = texts.flatMap((text) => text.match(CERTIFICATE) ?? []);
  return new Map(certificates.map((pem) => [pem.replace(/\s/g, ''), pem])).values();
}
