import { X509Certificate } from 'node:crypto';
import { isIPv6 } from 'node:net';
import type { UcpCertificate } from './layout';

/** Certificate files are far smaller. A larger file is something else. */
export const MAX_PEM_BYTES = 64 * 1024;
/** A real archive has a few dozen certificates. */
const MAX_CERTIFICATES = 2000;
const MAX_TEXT = 1000;
const MAX_NAMES = 200;
/** The maximum number of CAs that are passed on for connections to the restored cluster. */
const MAX_AUTHORITIES = 20;

const PEM_BLOCK = /-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\s]+-----END CERTIFICATE-----/g;
const SERVER_VOLUME = 'ucp-controller-server-certs/';
/** The CAs in these volumes sign the controllers' certificates, unless custom certificates were installed. */
const AUTHORITY_VOLUMES: readonly string[] = [SERVER_VOLUME, 'ucp-client-root-ca/'];

/** Whether a file may contain certificates, judging by its name and size. */
export function isCertificateFile(path: string, size: number): boolean {
  return size > 0 && size <= MAX_PEM_BYTES && /\.(pem|crt|cer|cert)$/i.test(path);
}

/** Collects the certificates of an archive. Private keys in the same files are not kept. */
export class CertificateCollector {
  readonly found: UcpCertificate[] = [];
  /** The names in the controller's certificate. */
  names: string[] = [];
  /** Files with a certificate that can't be read. */
  readonly unreadable: string[] = [];
  /** PEM by fingerprint. */
  private readonly authorities = new Map<string, string>();

  get authoritiesPem(): string[] {
    return [...this.authorities.values()];
  }

  /** Adds the certificates of a complete file. */
  add(path: string, content: Buffer): void {
    for (const [pem] of content.toString('latin1').matchAll(PEM_BLOCK)) {
      if (this.found.length >= MAX_CERTIFICATES) return;
      const parsed = parseCertificate(pem);
      if (parsed === undefined) {
        if (this.unreadable.length < MAX_NAMES) this.unreadable.push(path);
        return;
      }
      const certificate = { path, ...parsed.certificate };
      this.found.push(certificate);
      this.recordServerTrust(certificate, pem, parsed.fingerprint);
    }
  }

  /** Soonest to expire first. */
  sorted(): UcpCertificate[] {
    const key = ({ notAfter, path, subject }: UcpCertificate) => `${notAfter}\n${path}\n${subject}`;
    return [...this.found].sort((a, b) => (key(a) < key(b) ? -1 : key(a) > key(b) ? 1 : 0));
  }

  private recordServerTrust(
    { path, isCa, names }: UcpCertificate,
    pem: string,
    fingerprint: string,
  ): void {
    const isServer = path.startsWith(SERVER_VOLUME);
    if (isServer && !isCa && (this.names.length === 0 || path === `${SERVER_VOLUME}cert.pem`)) {
      this.names = names;
    }
    const isAuthority = isCa && AUTHORITY_VOLUMES.some((volume) => path.startsWith(volume));
    if (isAuthority && this.authorities.size < MAX_AUTHORITIES) {
      this.authorities.set(fingerprint, `${pem}\n`);
    }
  }
}

function parseCertificate(
  pem: string,
): { certificate: Omit<UcpCertificate, 'path'>; fingerprint: string } | undefined {
  try {
    const x509 = new X509Certificate(pem);
    return {
      certificate: {
        subject: distinguishedName(x509.subject),
        issuer: distinguishedName(x509.issuer),
        names: alternativeNames(x509.subjectAltName),
        notBefore: new Date(x509.validFrom).toISOString(),
        notAfter: new Date(x509.validTo).toISOString(),
        isCa: x509.ca,
      },
      fingerprint: x509.fingerprint256,
    };
  } catch {
    // Not X.509, or an invalid time.
    return undefined;
  }
}

/** Node returns one attribute per line, and undefined for an empty name. */
function distinguishedName(text: string | undefined): string {
  return (text ?? '').trim().split('\n').join(', ').slice(0, MAX_TEXT);
}

/** DNS names and addresses of `DNS:a, IP Address:10.0.0.1, DNS:"odd, one"`. */
function alternativeNames(text: string | undefined): string[] {
  const names: string[] = [];
  // Node puts names with unusual characters in JSON quotes, so that one name can't look like two.
  const name = /(?:^|, )([A-Za-z ]+):("(?:[^"\\]|\\.)*"|[^,]*)/g;
  for (const [, kind, value = ''] of (text ?? '').matchAll(name)) {
    if (kind !== 'DNS' && kind !== 'IP Address') continue;
    const plain = value.replace(/^"(.*)"$/, '$1').slice(0, MAX_TEXT);
    // OpenSSL writes fd00::1 as FD00:0:0:0:0:0:0:1.
    names.push(isIPv6(plain) ? new URL(`http://[${plain}]`).hostname.slice(1, -1) : plain);
    if (names.length >= MAX_NAMES) break;
  }
  return names;
}
