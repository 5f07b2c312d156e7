import { createHash } from 'node:crypto';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';

/**
 * Behaviors of storage services that MinIO and SeaweedFS can't simulate. Each is documented by a vendor.
 */
export interface Behaviour {
  /** https://docs.aws.amazon.com/AmazonS3/latest/userguide/archived-objects.html */
  isArchived?: boolean;
  /** With SSE-KMS, an ETag is not an MD5. https://docs.aws.amazon.com/AmazonS3/latest/API/API_Object.html */
  hasOpaqueTags?: boolean;
  /** Knows no newer checksums: https://www.backblaze.com/docs/cloud-storage-s3-compatible-api */
  hasOnlyMd5?: boolean;
  /** Stores something else than it was sent. */
  isCorrupting?: boolean;
  /**
   * `cut`: one file a page and no token, https://github.com/minio/minio/issues/14132. `repeated`: the same token each time,
   * https://github.com/minio/minio-go/issues/719. `endless`: a page that does not end. `dripping`: one byte at a time.
   */
  list?: 'cut' | 'repeated' | 'endless' | 'dripping';
  /**
   * The number of requests that get "503 Slow Down".
   * https://docs.aws.amazon.com/AmazonS3/latest/API/ErrorResponses.html
   */
  slowDown?: number;
  /** The number of requests that get no response. Their connections stay open. */
  silent?: number;
}

interface MultipartUpload {
  key: string;
  sha256: boolean;
  parts: Map<number, Buffer>;
}

export interface MockS3 {
  readonly address: string;
  /** Set at any time. */
  behaviour: Behaviour;
  /** Permission, key and status of each request, e.g. `s3:GetObject prod/x.snap 200`. */
  readonly requests: string[];
  /** The request targets as received: absolute URLs if this server was used as a proxy. */
  readonly urls: string[];
  readonly files: Map<string, Buffer>;
  close(): Promise<void>;
}

class Refused extends Error {
  constructor(
    readonly status: number,
    readonly code: string,
    message: string,
  ) {
    super(message);
  }
}

const hash = (kind: 'md5' | 'sha256', data: Buffer) => createHash(kind).update(data).digest();
const xml = (text: string) => text.replace(/[<>&'"]/g, (c) => `&#${c.charCodeAt(0)};`);

/** A mock of an S3 service on 127.0.0.1, with one bucket. It answers as an HTTP proxy, too. */
export async function startMockS3(bucket = 'backups'): Promise<MockS3> {
  const uploads = new Map<string, MultipartUpload>();
  let count = 0;

  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { method = 'GET', headers, url: path = '/' } = request;
    mock.urls.push(path);
    const url = new URL(path, mock.address);
    const body = await buffer(request);
    const [, name = '', key = ''] =
      /^\/([^/]+)\/?(.*)$/.exec(decodeURIComponent(url.pathname)) ?? [];
    const query = (option: string) => url.searchParams.get(option) ?? undefined;
    const permission = permissionFor(method, key, query);
    const send = (text = '', status = 200, more: Record<string, string> = {}): void => {
      mock.requests.push(`${permission} ${key} ${status}`);
      response.writeHead(status, { 'content-type': 'application/xml', ...more }).end(text);
    };
    const { behaviour, files } = mock;
    if ((behaviour.silent ?? 0) > 0) {
      behaviour.silent = (behaviour.silent ?? 0) - 1;
      return;
    }
    const stored = files.get(key);
    try {
      if ((behaviour.slowDown ?? 0) > 0) {
        behaviour.slowDown = (behaviour.slowDown ?? 0) - 1;
        throw new Refused(503, 'SlowDown', 'Please reduce your request rate.');
      }
      if (name !== bucket) throw new Refused(404, 'NoSuchBucket', 'The bucket does not exist');
      const sent = headers['x-amz-checksum-sha256'];
      if (behaviour.hasOnlyMd5 === true && sent !== undefined) {
        const message = "Unsupported header 'x-amz-checksum-sha256' received for this API call.";
        throw new Refused(400, 'InvalidArgument', message);
      }
      const md5 = headers['content-md5'];
      if (
        (sent !== undefined && sent !== hash('sha256', body).toString('base64')) ||
        (md5 !== undefined && md5 !== hash('md5', body).toString('base64'))
      ) {
        throw new Refused(400, 'BadDigest', 'The checksum did not match what we received.');
      }
      const tag = (data: Buffer, end = '') =>
        `"${(behaviour.hasOpaqueTags === true ? hash('md5', Buffer.from(`key${count++}`)) : hash('md5', data)).toString('hex')}${end}"`;
      const sums = (data: Buffer) => ({
        etag: tag(data),
        ...(sent === undefined ? {} : { 'x-amz-checksum-sha256': sent }),
      });
      const upload = uploads.get(query('uploadId') ?? '');
      switch (permission) {
        case 's3:ListBucket': {
          list(response, query, send);
          return;
        }
        // Cloudflare R2 and Garage have no versions, but respond to an upload with the ID of one.
        case 's3:ListBucketVersions':
          throw new Refused(501, 'NotImplemented', 'Not implemented');
        case 's3:ListBucketMultipartUploads': {
          const items = [...uploads].map(
            ([id, { key: its, sha256 }]) =>
              `<Upload><Key>${xml(its)}</Key><UploadId>${id}</UploadId><Initiated>${new Date().toISOString()}</Initiated>${sha256 ? '<ChecksumAlgorithm>SHA256</ChecksumAlgorithm>' : ''}</Upload>`,
          );
          send(`<ListMultipartUploadsResult>${items.join('')}</ListMultipartUploadsResult>`);
          return;
        }
        case 's3:ListMultipartUploadParts': {
          const items = Array.from(upload?.parts ?? [], ([number, data]) => {
            const sum = `<ChecksumSHA256>${hash('sha256', data).toString('base64')}</ChecksumSHA256>`;
            return `<Part><PartNumber>${number}</PartNumber><ETag>${xml(tag(data))}</ETag><Size>${data.length}</Size>${upload?.sha256 === true ? sum : ''}</Part>`;
          });
          send(`<ListPartsResult>${items.join('')}</ListPartsResult>`);
          return;
        }
        case 's3:AbortMultipartUpload':
          uploads.delete(query('uploadId') ?? '');
          {
            send('', 204);
            return;
          }
        case 's3:DeleteObject':
          // As Google Cloud Storage does.
          if (!files.delete(key)) throw new Refused(404, 'NoSuchKey', 'The key does not exist.');
          send('', 204);
          return;
        case 's3:GetObject': {
          if (stored === undefined) throw new Refused(404, 'NoSuchKey', 'The key does not exist.');
          if (behaviour.isArchived === true) {
            const message = "The operation is not valid for the object's storage class";
            throw new Refused(403, 'InvalidObjectState', message);
          }
          mock.requests.push(`${permission} ${key} 200`);
          response.writeHead(200, { 'content-length': stored.length }).end(stored);
          return;
        }
        case 's3:PutObject':
          break;
        default: {
          const message = 'The specified method is not allowed against this resource.';
          throw new Refused(405, 'MethodNotAllowed', message);
        }
      }
      const store = (data: Buffer) => {
        files.set(key, behaviour.isCorrupting === true ? Buffer.from('other') : data);
        return { 'x-amz-version-id': `v${++count}` };
      };
      if (query('uploads') !== undefined) {
        const id = `u${++count}`;
        const sha256 = headers['x-amz-checksum-algorithm'] === 'SHA256';
        uploads.set(id, { key, sha256, parts: new Map() });
        send(
          `<InitiateMultipartUploadResult><UploadId>${id}</UploadId></InitiateMultipartUploadResult>`,
        );
        return;
      }
      if (query('uploadId') === undefined) {
        send('', 200, { ...store(body), ...sums(body) });
        return;
      }
      if (upload === undefined)
        throw new Refused(404, 'NoSuchUpload', 'The upload does not exist.');
      if (method === 'PUT') {
        if (upload.sha256 !== (sent !== undefined)) {
          throw new Refused(400, 'InvalidRequest', 'Checksum Type mismatch occurred.');
        }
        upload.parts.set(Number(query('partNumber')), body);
        send('', 200, sums(body));
        return;
      }
      if (upload.sha256 && !body.includes('<ChecksumSHA256>')) {
        throw new Refused(400, 'InvalidRequest', 'The checksum was missing for part 1.');
      }
      const parts = [...upload.parts].sort(([a], [b]) => a - b).map(([, data]) => data);
      uploads.delete(query('uploadId') ?? '');
      const all = (kind: 'md5' | 'sha256') => Buffer.concat(parts.map((data) => hash(kind, data)));
      const own = `${hash('sha256', all('sha256')).toString('base64')}-${parts.length}`;
      send(
        `<CompleteMultipartUploadResult><ETag>${xml(tag(all('md5'), `-${parts.length}`))}</ETag>${upload.sha256 ? `<ChecksumSHA256>${own}</ChecksumSHA256>` : ''}</CompleteMultipartUploadResult>`,
        200,
        store(Buffer.concat(parts)),
      );
      return;
    } catch (error) {
      if (!(error instanceof Refused)) throw error;
      const { status, code, message } = error;
      send(`<Error><Code>${code}</Code><Message>${xml(message)}</Message></Error>`, status);
    }
  };

  const list = (
    response: ServerResponse,
    query: (option: string) => string | undefined,
    send: (text: string) => void,
  ): void => {
    const { list: how } = mock.behaviour;
    const found = [...mock.files]
      .filter(([key]) => key.startsWith(query('prefix') ?? ''))
      .map(
        ([key, { length }]) => `<Contents><Key>${xml(key)}</Key><Size>${length}</Size></Contents>`,
      );
    if (how === 'endless' || how === 'dripping') {
      response.writeHead(200).write('<ListBucketResult>');
      const more = how === 'endless' ? ' '.repeat(1 << 20) : ' ';
      const timer = setInterval(() => response.write(more), how === 'endless' ? 1 : 20);
      response.on('close', () => clearInterval(timer));
      return;
    }
    const token = how === 'repeated' ? '<NextContinuationToken>x</NextContinuationToken>' : '';
    const shown = how === undefined ? found : found.slice(0, 1);
    send(
      `<ListBucketResult><IsTruncated>${how !== undefined}</IsTruncated>${token}${shown.join('')}</ListBucketResult>`,
    );
  };

  const server = createServer((request, response) => {
    answer(request, response).catch(() => response.destroy());
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const mock: MockS3 = {
    behaviour: {},
    requests: [],
    urls: [],
    files: new Map(),
    address: `http://127.0.0.1:${port}`,
    close: async () => {
      const closed = new Promise((resolve) => server.close(resolve));
      server.closeAllConnections();
      await closed;
    },
  };
  return mock;
}

/** By docs.aws.amazon.com/AmazonS3/latest/userguide/using-with-s3-policy-actions.html */
function permissionFor(
  method: string,
  key: string,
  query: (option: string) => string | undefined,
): string {
  const has = (option: string) => query(option) !== undefined;
  if (method === 'PUT' || method === 'POST') return 's3:PutObject';
  if (method === 'DELETE') {
    if (has('uploadId')) return 's3:AbortMultipartUpload';
    return has('versionId') ? 's3:DeleteObjectVersion' : 's3:DeleteObject';
  }
  if (key !== '') return has('uploadId') ? 's3:ListMultipartUploadParts' : 's3:GetObject';
  if (has('versions')) return 's3:ListBucketVersions';
  if (has('uploads')) return 's3:ListBucketMultipartUploads';
  return has('object-lock') ? 's3:GetBucketObjectLockConfiguration' : 's3:ListBucket';
}
