import { copyErrors } from '../errors';

/** A failed request, in the words of the service or of the network. */
export interface Refusal {
  /** The service's code, or that of the system: `AccessDenied`, `ECONNREFUSED`. */
  code: string;
  message: string;
  /** Undefined if there was no response. */
  status: number | undefined;
  /** The bucket's region, if the service names it. */
  region: string | undefined;
}

/** What was asked for. */
export interface Request {
  permission: string;
  /** The region that was used, and where it comes from: `us-east-1, because none is set`. */
  region: string;
}

interface Cause {
  reason: Exclude<keyof typeof copyErrors, 'codes'>;
  /** Tested on the status, the code and the message, in one line. */
  pattern: RegExp;
  explain?: (refusal: Refusal, request: Request) => { more?: string; next: string };
}

export const CREDENTIAL_ERRORS =
  /InvalidAccessKeyId|SignatureDoesNotMatch|ExpiredToken|InvalidToken|Credentials|AccountProblem/;

/** The first match wins. Many services answer 403 to anything, so a missing permission comes late. */
const CAUSES: readonly Cause[] = [
  { reason: 'archived', pattern: /InvalidObjectState/ },
  {
    reason: 'full',
    pattern:
      /^507|Quota ?Exceeded|StorageFull|EntityTooLarge|InsufficientStorage|(size|objects?) quota|storage cap exceeded/i,
  },
  {
    reason: 'locked',
    pattern:
      /WORM|ObjectLockedBy|protected by object lock|retentionPolicyNotMet|under (an? )?active .*hold|legal ?hold/i,
  },
  {
    reason: 'badAddress',
    pattern:
      /^301|AuthorizationHeaderMalformed|PermanentRedirect|InvalidRegion|IllegalLocationConstraint/,
    explain: ({ region, message }, request) => {
      const named = region ?? /expect(?:ing|ed:?) '(?:\d{8}\/)?([\w-]+)/.exec(message)?.[1];
      return {
        more: `The region is wrong: the request used ${request.region}.`,
        next: `Add "region=${named ?? 'REGION'}" to the address, after "?" or "&". docs/copies.md lists the regions of common services.`,
      };
    },
  },
  {
    reason: 'badAddress',
    pattern: /Region is missing/i,
    explain: () => ({ next: 'Set AWS_REGION, or add "?region=…" to the address.' }),
  },
  {
    reason: 'failed',
    pattern: /RequestTimeTooSkewed/,
    explain: () => ({ next: "Set this machine's clock." }),
  },
  {
    reason: 'denied',
    pattern: /InvalidAccessKeyId|SignatureDoesNotMatch/,
    explain: () => ({
      next: 'The key or its secret is wrong. Correct AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or the profile.',
    }),
  },
  {
    reason: 'denied',
    pattern: /Could not load credentials from any providers/,
    explain: () => ({
      next: 'No keys were found. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or add a profile to the address.',
    }),
  },
  { reason: 'denied', pattern: CREDENTIAL_ERRORS },
  {
    reason: 'failed',
    pattern: /(download|transaction).* cap exceeded/i,
    explain: () => ({
      next: 'Raise the limit in your account at the storage service, or wait until it is reset.',
    }),
  },
  {
    reason: 'denied',
    pattern: /^4\d\d.*\bkms[.:]/i,
    explain: () => ({
      next: 'Check "kms-key" in the address, and allow kms:GenerateDataKey and kms:Decrypt for these credentials.',
    }),
  },
  {
    reason: 'denied',
    pattern: /^40[13]|AccessDenied|Forbidden/,
    explain: (_, { permission }) => ({
      more: `This requires the permission ${permission}.`,
      next: permission.startsWith('s3:GetObject')
        ? `Use a key that may read, such as the recovery key of docs/ransomware.md, or allow ${permission} for these credentials.`
        : `Allow ${permission} for these credentials. docs/copies.md lists all permissions.`,
    }),
  },
  {
    reason: 'badAddress',
    pattern: /NoSuchBucket/,
    explain: () => ({
      next: 'Create the bucket, or correct its name, region or endpoint in "copies".',
    }),
  },
  { reason: 'notThere', pattern: /NoSuchKey|NoSuchVersion|NotFound/ },
  {
    reason: 'failed',
    pattern: /SELF_SIGNED_CERT|UNABLE_TO_(GET_ISSUER|VERIFY_LEAF)/,
    explain: () => ({
      more: "The service's certificate is not trusted.",
      next: 'If the certificate is from your own CA, set AWS_CA_BUNDLE to a PEM file with the certificate of this CA.',
    }),
  },
  {
    reason: 'badAddress',
    pattern:
      /wrong version number|packet length too long|HTTP request (was sent )?to (an )?HTTPS|API port/i,
    explain: () => ({
      next: 'Correct the endpoint: use the port of the S3 interface, and the right one of http:// and https://.',
    }),
  },
  {
    reason: 'failed',
    pattern: /^(429|50[0234])/,
    explain: () => ({ next: 'The storage service is overloaded or has a fault. Try again later.' }),
  },
];

const NETWORK_ERRORS = /ECONN|ENOTFOUND|EAI_AGAIN|EHOST|ENETUNREACH|ETIMEDOUT|EPIPE|Timeout/i;

/** A service that reports a timeout has responded. */
export function isUnreachable({ code, message, status = 0 }: Refusal): boolean {
  return status < 400 && NETWORK_ERRORS.test(`${code} ${message}`);
}

/** Returns the error for a refusal. `text` names the location and the service's own reason. */
export function refusalError(refusal: Refusal, request: Request, text: string, cause: unknown) {
  if (isUnreachable(refusal)) return copyErrors.unreachable({ message: text, cause });
  const line = `${refusal.status ?? ''} ${refusal.code} ${refusal.message}`;
  const { reason = 'failed', explain } = CAUSES.find(({ pattern }) => pattern.test(line)) ?? {};
  const { more, ...advice } = explain?.(refusal, request) ?? {};
  return copyErrors[reason]({
    message: more === undefined ? text : `${text} ${more}`,
    ...advice,
    cause,
  });
}
