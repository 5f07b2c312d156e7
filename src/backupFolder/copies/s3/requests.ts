import type { Readable } from 'node:stream';
import { coreErrors, isCancellation, throwIfCancelled } from '../../../core/errors';
import { copyErrors } from '../errors';

/** The limit for a response other than a download. A page of a listing has about 500 kB. */
const MAX_RESPONSE_BYTES = 16 << 20;

/** Sends requests to a bucket. An error names the bucket, the service's own reason and the permission that is missing. */
export class S3Requests {
  /**
   * @param where the bucket, for messages
   * @param proxy the proxy in use, for messages
   * @param timeoutMs for a whole response, except for uploads and downloads
   * @param renew reads the credentials again
   */
  constructor(
    private readonly where: string,
    private readonly proxy: string | undefined,
    private readonly timeoutMs: number,
    private readonly renew: () => Promise<unknown>,
  ) {}

  /** Sends a request with a short response, or several that belong together. */
  send<T>(
    permission: string,
    signal: AbortSignal,
    run: (options: { abortSignal: AbortSignal }) => Promise<T>,
  ): Promise<T> {
    const timeout = AbortSignal.timeout(this.timeoutMs);
    const options = { abortSignal: AbortSignal.any([signal, timeout]) };
    return this.transfer(permission, signal, () =>
      run(options).catch((error: unknown) => {
        if (!timeout.aborted || signal.aborted) throw error;
        const minutes = Math.round(this.timeoutMs / 60_000);
        throw new Error(`Timeout: the response was not complete after ${minutes} minutes`);
      }),
    );
  }

  /** Runs an upload or a download. It has no total timeout, only the idle timeout. */
  async transfer<T>(permission: string, signal: AbortSignal, run: () => Promise<T>): Promise<T> {
    throwIfCancelled(signal);
    try {
      return await run().catch(async (error: unknown) => {
        if (signal.aborted || !CREDENTIAL_ERRORS.test((error as Partial<SdkError>).name ?? ''))
          throw error;
        // The keys may have been replaced since they were read.
        await this.renew();
        return run();
      });
    } catch (error) {
      throwIfCancelled(signal);
      throw this.toCopyError(error, permission);
    }
  }

  toCopyError(error: unknown, permission: string): Error {
    if (error instanceof Error && 'category' in error) return error;
    if (isCancellation(error)) return coreErrors.cancelled({ message: 'Cancelled.' });
    const { name = '', message = '', code = '', $metadata } = (error ?? {}) as Partial<SdkError>;
    const status = $metadata?.httpStatusCode;
    const codeText = `${name} ${code}`.trim();
    // The SDK adds lines for developers, and uses a placeholder if the service gave no reason.
    const [first = ''] = message.split('\n');
    const fallbackReason = /^(Unknown(Error)?)?$/.test(codeText)
      ? `HTTP status ${status ?? 'unknown'}`
      : codeText;
    const hasNoMessage = ['', name, 'UnknownError'].includes(first);
    const reason = hasNoMessage ? fallbackReason : first.replace(/\.$/, '');
    const details = { message: `${this.where}: ${reason}.`, cause: error };
    const isUnreachable = NETWORK_ERRORS.test(codeText) || NETWORK_ERRORS.test(first);
    if (this.proxy !== undefined && (isUnreachable || status === 407)) {
      return copyErrors.unreachable({
        message: `${this.where}, through the proxy ${this.proxy}: ${reason}.`,
        next: 'Check the proxy in HTTPS_PROXY or HTTP_PROXY, or add the host of the location to NO_PROXY.',
        cause: error,
      });
    }
    if (name === 'InvalidObjectState') return copyErrors.archived(details);
    if (CREDENTIAL_ERRORS.test(codeText)) return copyErrors.denied(details);
    if (/AccessDenied|Forbidden/.test(codeText) || status === 403 || status === 401) {
      return copyErrors.denied({
        message: `${this.where}: ${reason}. This requires the permission ${permission}.`,
        next: `Allow ${permission} for these credentials. docs/buckets.md lists all permissions.`,
        cause: error,
      });
    }
    if (/NoSuchBucket|PermanentRedirect/.test(codeText)) {
      const next = 'Create the bucket, or correct its name, region or endpoint in "copies".';
      return copyErrors.badAddress({ ...details, next });
    }
    if (/NoSuchKey|NotFound/.test(codeText)) return copyErrors.notThere(details);
    if (STORAGE_FULL_ERRORS.test(codeText) || status === 507) return copyErrors.full(details);
    if (/Region is missing/i.test(message)) {
      return copyErrors.badAddress({
        ...details,
        next: 'Set AWS_REGION, or add "?region=…" to the address.',
      });
    }
    if (/SELF_SIGNED_CERT|UNABLE_TO_(GET_ISSUER|VERIFY_LEAF)/.test(codeText)) {
      const next =
        'If the certificate is from your own CA, set AWS_CA_BUNDLE to a PEM file with the certificate of this CA.';
      return copyErrors.failed({ ...details, next });
    }
    if (isUnreachable) return copyErrors.unreachable(details);
    return copyErrors.failed(details);
  }
}

type SdkError = Error & { code: string; $metadata: { httpStatusCode?: number } };

const CREDENTIAL_ERRORS =
  /InvalidAccessKeyId|SignatureDoesNotMatch|ExpiredToken|InvalidToken|Credentials|AccountProblem/;
const STORAGE_FULL_ERRORS = /QuotaExceeded|StorageFull|EntityTooLarge|InsufficientStorage/;
const NETWORK_ERRORS = /ECONN|ENOTFOUND|EAI_AGAIN|EHOST|ENETUNREACH|ETIMEDOUT|EPIPE|Timeout/i;

/** Whether the service refused a request, so that a fallback makes sense. Other errors may be temporary. */
export function isRefusedByService(error: unknown): boolean {
  const { cause } = error as { cause?: Partial<SdkError> };
  const status = cause?.$metadata?.httpStatusCode ?? 0;
  return (status >= 400 && status < 500) || status === 501;
}

/** Reads a response for the SDK, whose own reader would fill the memory with an endless response. */
export async function collectResponse(body: Readable): Promise<Uint8Array> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of body as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > MAX_RESPONSE_BYTES)
      throw new Error(`The response has more than ${MAX_RESPONSE_BYTES >> 20} MB`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
