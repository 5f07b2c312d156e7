import { get } from 'node:https';
import { isIPv6 } from 'node:net';
import { abortError } from '../../../core/errors';
import { withTimeLimit } from '../../../core/util/timeLimit';
import { systemTrust } from '../../../host/network/authorities';

/** The result of `/_ping` on a controller. */
export type PingResult =
  | { state: 'healthy' }
  /** The controller responded with another status than 200. */
  | { state: 'unhealthy'; status: number }
  /** None of the trusted CAs signed its certificate. */
  | { state: 'untrusted'; reason: string }
  | { state: 'silent'; reason: string };

const TIMEOUT_MS = 10_000;

const UNTRUSTED_CERT_CODES = new Set([
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
  'CERT_SIGNATURE_FAILURE',
  'CERT_HAS_EXPIRED',
  'CERT_NOT_YET_VALID',
]);

/**
 * Asks a controller whether its manager is healthy (GET /_ping; docker/docs ee/admin/restore/restore-ucp.md).
 *
 * The certificate chain is verified, but not the host name: a restore brings back the old certificate, with the names
 * of the old machines. No credentials or cluster data are sent, and only the status is read. So someone with another
 * certificate of the same CA learns nothing, and can only lie about health.
 *
 * @param ca PEM; the system's CAs if empty
 * @throws `core.cancelled`
 */
export async function pingController(
  { address, port }: { address: string; port: number },
  ca: readonly string[],
  signal: AbortSignal,
): Promise<PingResult> {
  const trust = ca.length > 0 ? { ca: [...ca] } : { secureContext: await systemTrust() };
  return new Promise((resolve, reject) => {
    if (signal.aborted) {
      reject(abortError(signal.reason));
      return;
    }
    const timeoutSignal = withTimeLimit(signal, TIMEOUT_MS);
    const request = get(
      {
        host: address,
        port,
        path: '/_ping',
        headers: { host: isIPv6(address) ? `[${address}]` : address, connection: 'close' },
        agent: false,
        ...trust,
        checkServerIdentity: () => undefined,
        signal: timeoutSignal,
      },
      (response) => {
        const status = response.statusCode ?? 0;
        // The body adds nothing to the status.
        response.destroy();
        resolve(status === 200 ? { state: 'healthy' } : { state: 'unhealthy', status });
      },
    );
    request.on('error', (error: NodeJS.ErrnoException) => {
      if (signal.aborted) reject(abortError(signal.reason));
      else if (timeoutSignal.aborted)
        resolve({ state: 'silent', reason: `no response in ${TIMEOUT_MS / 1000} s` });
      else if (UNTRUSTED_CERT_CODES.has(error.code ?? '')) {
        // The rest of the message is advice for programmers.
        resolve({ state: 'untrusted', reason: error.message.split(';')[0] ?? '' });
      } else resolve({ state: 'silent', reason: error.message });
    });
  });
}

export function pingResultText(result: PingResult): string {
  switch (result.state) {
    case 'healthy':
      return 'healthy';
    case 'unhealthy':
      return `responds with status ${result.status}`;
    case 'untrusted':
      return `has a certificate that is not trusted (${result.reason})`;
    case 'silent':
      return `does not respond (${result.reason})`;
  }
}
