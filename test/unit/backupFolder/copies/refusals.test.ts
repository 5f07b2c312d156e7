import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { refusalError } from '../../../../src/backupFolder/copies/s3/refusals';
import { parseCopyAddress } from '../../../../src/core/copies/copyAddress';
import { repositoryRoot } from '../../../programs/folders';

const request = { permission: 's3:PutObject', region: 'us-east-1, because none is set' };

/** The responses of services that can't run here. test/mocks/README.md has the sources. */
const RESPONSES: [
  service: string,
  status: number,
  code: string,
  message: string,
  reason: string,
  advice?: RegExp,
][] = [
  ['Ceph', 403, 'QuotaExceeded', '', 'full'],
  ['Garage', 403, 'AccessDenied', 'Forbidden: Bucket size quota is reached', 'full'],
  ['Backblaze', 403, 'AccessDenied', 'Cannot upload files, storage cap exceeded.', 'full'],
  [
    'Backblaze',
    403,
    'AccessDenied',
    'Cannot download file, download bandwidth or transaction (Class B) cap exceeded.',
    'failed',
    /Raise the limit/,
  ],
  [
    'Cloudflare',
    403,
    'ObjectLockedByBucketPolicy',
    'The object is locked by the bucket policy.',
    'locked',
  ],
  [
    'Amazon',
    403,
    'AccessDenied',
    'Access Denied because object protected by object lock.',
    'locked',
  ],
  ['Google', 403, 'RetentionPolicyNotMet', '', 'locked'],
  ['Google', 404, 'NoSuchKey', 'The specified key does not exist.', 'notThere'],
  [
    'Garage',
    400,
    'AuthorizationHeaderMalformed',
    'Authorization header malformed, unexpected scope: 20260101/us-east-1/s3/aws4_request',
    'badAddress',
    /us-east-1, because none is set.*region=REGION/,
  ],
  [
    'Amazon',
    400,
    'AuthorizationHeaderMalformed',
    "the region 'us-east-1' is wrong; expecting 'eu-west-1'",
    'badAddress',
    /region=eu-west-1/,
  ],
  [
    'Amazon',
    403,
    'AccessDenied',
    'User is not authorized to perform: kms:GenerateDataKey',
    'denied',
    /kms-key/,
  ],
  ['Amazon', 403, 'AccessDenied', 'Access Denied', 'denied', /Allow s3:PutObject/],
  ['a gateway', 504, 'GatewayTimeout', 'Gateway timeout', 'failed', /later/],
];

describe('The refusal of a storage service', () => {
  for (const [service, status, code, message, reason, advice = /./] of RESPONSES) {
    it(`is ${reason} for ${code} from ${service}: ${message}`, () => {
      const error = refusalError(
        { code, message, status, region: undefined },
        request,
        's3://box: no.',
        undefined,
      );
      assert.equal(error.code, `copies.${reason}`);
      assert.match(`${error.message} ${error.next}`, advice);
    });
  }

  it('does not blame the keys if there are none', () => {
    const message = 'Could not load credentials from any providers';
    const refusal = { code: 'CredentialsProviderError', message };
    const error = refusalError(
      { ...refusal, status: undefined, region: undefined },
      request,
      '',
      0,
    );
    assert.equal(error.code, 'copies.denied');
    assert.match(error.next, /^No keys were found\. Set AWS_ACCESS_KEY_ID/);
  });
});

describe('The documented addresses of storage services', () => {
  it('are valid', async () => {
    const page = await readFile(join(repositoryRoot, 'docs', 'copies.md'), 'utf8');
    const options = Array.from(page.matchAll(/^\|[^|]+\| `\?([^`]+)`/gm), ([, one]) => one);
    assert.ok(options.length >= 10);
    for (const one of options)
      assert.equal(typeof parseCopyAddress(`s3://backups?${one}`), 'object', one);
  });
});
