import { createHash } from 'node:crypto';
import {
  AbortMultipartUploadCommand,
  CompleteMultipartUploadCommand,
  CreateMultipartUploadCommand,
  ListMultipartUploadsCommand,
  ListPartsCommand,
  PutObjectCommand,
  UploadPartCommand,
} from '@aws-sdk/client-s3';
import type { CompletedPart, MultipartUpload, Part, S3Client } from '@aws-sdk/client-s3';
import { defined } from '../../core/defined';
import type { LocalFile, RunContext } from '../../core/ports';
import { copyErrors } from './errors';
import { pieces } from './reading';
import { isRefusal } from './s3Requests';
import type { Requests } from './s3Requests';

/** The smallest part size. S3 accepts at most 10,000 parts, and only the last may be below 5 MB. */
const PART_BYTES = 8 << 20;
const MOST_PARTS = 9_000;
/** With the part that is being read, this needs about 40 MB of memory. */
const AT_ONCE = 4;

/**
 * The checksum that is sent with data, and expected in the response. It is SHA-256 if the service supports that.
 * Otherwise it is MD5, which equals the ETag unless the service encrypts with its own key (SSE-KMS).
 */
export class Checksums {
  constructor(private readonly hasSha256: boolean) {}

  /** For a new multipart upload. */
  get algorithm(): 'SHA256' | undefined {
    return this.hasSha256 ? 'SHA256' : undefined;
  }

  of(data: Buffer): Buffer {
    return createHash(this.hasSha256 ? 'sha256' : 'md5')
      .update(data)
      .digest();
  }

  sent(checksum: Buffer): { ChecksumSHA256: string } | { ContentMD5: string } {
    const text = checksum.toString('base64');
    return this.hasSha256 ? { ChecksumSHA256: text } : { ContentMD5: text };
  }

  /** @param parts the part count of a completed multipart upload, whose checksum is that of the parts' checksums */
  isIn(response: Stored, checksum: Buffer, parts?: number): boolean {
    const end = parts === undefined ? '' : `-${parts}`;
    if (this.hasSha256) return response.ChecksumSHA256 === checksum.toString('base64') + end;
    return response.ETag?.replaceAll('"', '') === checksum.toString('hex') + end;
  }
}

interface Stored {
  ETag?: string | undefined;
  ChecksumSHA256?: string | undefined;
}

export interface Uploaded {
  /** Whether the service reported the right checksum. */
  isVerified: boolean;
  /** In a versioned bucket. */
  version: string | undefined;
}

/** The upload of one file. */
export class Upload {
  /**
   * The service's checksums are not those of the data. Existing parts are then matched by size, because the copy is
   * read back anyway.
   */
  private isOpaque = false;

  constructor(
    private readonly client: S3Client,
    private readonly requests: Requests,
    private readonly checksums: Checksums,
    private readonly target: { Bucket: string; Key: string },
    private readonly stored: object,
    private readonly where: string,
  ) {}

  async run(
    file: LocalFile,
    { signal, progress }: Pick<RunContext, 'signal' | 'progress'>,
  ): Promise<Uploaded> {
    const size = Math.max(PART_BYTES, Math.ceil(file.bytes / MOST_PARTS / 1e6) * 1e6);
    const told = (done: number): void =>
      progress({ phase: `Copying to ${this.where}`, done, total: file.bytes, unit: 'bytes' });
    if (file.bytes <= size) {
      let uploaded: Uploaded = { isVerified: false, version: undefined };
      for await (const piece of pieces(file, size, { signal })) {
        uploaded = await this.putWhole(piece, signal);
      }
      told(file.bytes);
      return uploaded;
    }
    const { UploadId, parts: known } = await this.begin(signal);
    const parts: CompletedPart[] = [];
    const sums: Buffer[] = [];
    const underWay = new Set<Promise<void>>();
    const spare: Buffer[] = [];
    let done = 0;
    let broken: unknown;
    const send = async (PartNumber: number, Body: Buffer): Promise<void> => {
      const sum = this.checksums.of(Body);
      sums[PartNumber - 1] = sum;
      let part: Stored = known.get(PartNumber) ?? {};
      const isThere = known.get(PartNumber)?.Size === Body.length;
      if (!isThere || !(this.isOpaque || this.checksums.isIn(part, sum))) {
        const sent = { ...this.target, UploadId, PartNumber, Body, ...this.checksums.sent(sum) };
        part = await this.requests.transfer('s3:PutObject', signal, () =>
          this.client.send(new UploadPartCommand(sent), { abortSignal: signal }),
        );
        this.isOpaque ||= !this.checksums.isIn(part, sum);
      }
      const { ETag } = part;
      const own = this.checksums.algorithm && { ChecksumSHA256: sum.toString('base64') };
      parts.push({ PartNumber, ETag, ...own });
      told((done += Body.length));
      // Buffers are reused, because thousands of new ones would stay in memory long after they were sent.
      if (Body.length === size) spare.push(Body);
    };
    try {
      let number = 0;
      for await (const piece of pieces(file, size, { signal }, () => spare.pop())) {
        if (broken !== undefined) break;
        const sent: Promise<void> = send(++number, piece)
          .catch((error: unknown) => void (broken ??= error))
          .finally(() => underWay.delete(sent));
        underWay.add(sent);
        // The first part shows whether the existing parts can be recognized by their checksums.
        const isFirst = number === 1 && known.size > 0;
        if (isFirst || underWay.size >= AT_ONCE) await Promise.race(underWay);
      }
    } finally {
      await Promise.all(underWay);
    }
    // The uploaded parts are kept, so that the next attempt can resume.
    if (broken !== undefined) throw broken as Error;
    parts.sort((a, b) => (a.PartNumber ?? 0) - (b.PartNumber ?? 0));
    const whole = { ...this.target, UploadId, MultipartUpload: { Parts: parts } };
    // Amazon may need minutes to assemble a large file, and sends whitespace meanwhile.
    const response = await this.requests.transfer('s3:PutObject', signal, () =>
      this.client.send(new CompleteMultipartUploadCommand(whole), { abortSignal: signal }),
    );
    const sum = this.checksums.of(Buffer.concat(sums));
    const isVerified = !this.isOpaque && this.checksums.isIn(response, sum, parts.length);
    return { isVerified, version: response.VersionId };
  }

  private async putWhole(Body: Buffer, signal: AbortSignal): Promise<Uploaded> {
    const sum = this.checksums.of(Body);
    const put = { ...this.stored, ...this.target, Body, ...this.checksums.sent(sum) };
    const response = await this.requests.transfer('s3:PutObject', signal, () =>
      this.client.send(new PutObjectCommand(put), { abortSignal: signal }),
    );
    return { isVerified: this.checksums.isIn(response, sum), version: response.VersionId };
  }

  /** Resumes an interrupted upload with its existing parts, or starts a new one. */
  private async begin(
    signal: AbortSignal,
  ): Promise<{ UploadId: string; parts: Map<number, Part> }> {
    try {
      const before = await this.unfinished(signal);
      if (before !== undefined)
        return { UploadId: before, parts: await this.parts(before, signal) };
    } catch (error) {
      // If the service or the user can't list uploads, the upload starts from the beginning.
      if (!isRefusal(error)) throw error;
    }
    const ChecksumAlgorithm = this.checksums.algorithm;
    const created = new CreateMultipartUploadCommand({
      ...this.stored,
      ...this.target,
      ...defined({ ChecksumAlgorithm }),
    });
    const { UploadId } = await this.requests.ask('s3:PutObject', signal, (options) =>
      this.client.send(created, options),
    );
    if (UploadId !== undefined) return { UploadId, parts: new Map() };
    throw copyErrors.failed({ message: `${this.where} did not start the upload.` });
  }

  /** Finds the newest unfinished upload of this file. Others are deleted, because their parts cost money. */
  private async unfinished(signal: AbortSignal): Promise<string | undefined> {
    const { Bucket, Key } = this.target;
    const listed = await this.requests.ask('s3:ListBucketMultipartUploads', signal, (options) =>
      this.client.send(new ListMultipartUploadsCommand({ Bucket, Prefix: Key }), options),
    );
    const time = ({ Initiated }: MultipartUpload) => Initiated?.getTime() ?? 0;
    const own = (listed.Uploads ?? []).filter((upload) => upload.Key === Key);
    own.sort((a, b) => time(b) - time(a));
    // S3 refuses parts with another kind of checksum than the upload was started with.
    const { algorithm } = this.checksums;
    const isUsable = (upload: MultipartUpload) =>
      algorithm === undefined || upload.ChecksumAlgorithm === algorithm;
    const newest = own.find(isUsable);
    for (const { UploadId } of own.filter((upload) => upload !== newest)) {
      await this.requests
        .ask('s3:AbortMultipartUpload', signal, (options) =>
          this.client.send(new AbortMultipartUploadCommand({ ...this.target, UploadId }), options),
        )
        .catch((error: unknown) => {
          if (!isRefusal(error)) throw error;
        });
    }
    return newest?.UploadId;
  }

  private async parts(UploadId: string, signal: AbortSignal): Promise<Map<number, Part>> {
    const parts = new Map<number, Part>();
    // A part that is not listed is sent again, so a list that is cut off does no harm.
    for (let last = -1, next = 0; next > last && Math.max(next, parts.size) < MOST_PARTS;) {
      last = next;
      const asked = { ...this.target, UploadId, PartNumberMarker: String(next) };
      const page = await this.requests.ask('s3:ListMultipartUploadParts', signal, (options) =>
        this.client.send(new ListPartsCommand(asked), options),
      );
      for (const part of page.Parts ?? []) parts.set(part.PartNumber ?? 0, part);
      next = page.IsTruncated === true ? Number(page.NextPartNumberMarker) : 0;
    }
    return parts;
  }
}
