import { createHash } from 'node:crypto';
import {
  AbortMultipartUploadCommand,
  type CompletedPart,
  CompleteMultipartUploadCommand,
  CreateMultipartUploadCommand,
  ListMultipartUploadsCommand,
  ListPartsCommand,
  type MultipartUpload,
  type Part,
  PutObjectCommand,
  type S3Client,
  UploadPartCommand,
} from '@aws-sdk/client-s3';
import { defined } from '../../../core/util/defined';
import { toErrorInfo } from '../../../core/errors';
import type { CopyCheck, CopyStore, LocalFile, RunContext } from '../../../core/ports';
import { copyErrors } from '../errors';
import { readVerifiedChunks, verifyByReadingBack } from '../verifiedReads';
import { isRefusedByService, type S3Requests } from './requests';

/** The smallest part size. S3 accepts at most 10,000 parts, and only the last may be below 5 MB. */
const MIN_PART_BYTES = 8 << 20;
const MAX_PARTS = 9_000;
/** With the part that is being read, this needs about 40 MB of memory. */
const PARALLEL_PARTS = 4;

/**
 * The checksum that is sent with data, and expected in the response. It is SHA-256 if the service supports that.
 * Otherwise it is MD5, which equals the ETag unless the service encrypts with its own key (SSE-KMS).
 */
export class S3Checksums {
  constructor(private readonly hasSha256: boolean) {}

  /** For a new multipart upload. */
  get algorithm(): 'SHA256' | undefined {
    return this.hasSha256 ? 'SHA256' : undefined;
  }

  compute(data: Buffer): Buffer {
    return createHash(this.hasSha256 ? 'sha256' : 'md5')
      .update(data)
      .digest();
  }

  requestFields(checksum: Buffer): { ChecksumSHA256: string } | { ContentMD5: string } {
    const text = checksum.toString('base64');
    return this.hasSha256 ? { ChecksumSHA256: text } : { ContentMD5: text };
  }

  /** @param parts the part count of a completed multipart upload, whose checksum is that of the parts' checksums */
  matches(response: StoredChecksums, checksum: Buffer, parts?: number): boolean {
    const end = parts === undefined ? '' : `-${parts}`;
    if (this.hasSha256) return response.ChecksumSHA256 === checksum.toString('base64') + end;
    return response.ETag?.replaceAll('"', '') === checksum.toString('hex') + end;
  }
}

interface StoredChecksums {
  ETag?: string | undefined;
  ChecksumSHA256?: string | undefined;
}

export interface UploadResult {
  /** Undefined if parts of an earlier attempt were matched only by their size. */
  confirmed: Exclude<CopyCheck, 'readBack'> | undefined;
  /** In a versioned bucket. */
  version: string | undefined;
}

/**
 * Reads an uploaded file back, unless the service has reported its checksum. A key that may not read has to rely on
 * the checksums of the requests.
 */
export async function verifyUpload(
  store: Pick<CopyStore, 'read' | 'remove'>,
  { name, file, confirmed }: { name: string; file: LocalFile } & Pick<UploadResult, 'confirmed'>,
  where: string,
  context: Pick<RunContext, 'signal' | 'progress'>,
): Promise<CopyCheck | undefined> {
  if (confirmed === 'checksum') return confirmed;
  const contents = await store.read(name, context.signal).catch((error: unknown) => {
    if (toErrorInfo(error).code !== 'copies.denied') throw error;
  });
  if (contents === undefined) return confirmed;
  const opened = { ...store, read: () => Promise.resolve(contents) };
  return verifyByReadingBack(opened, name, file, where, context);
}

/** The upload of one file. */
export class S3Upload {
  /**
   * The service's checksums are not those of the data. Existing parts are then matched by size, because the copy is
   * read back if possible.
   */
  private isOpaque = false;

  constructor(
    private readonly client: S3Client,
    private readonly requests: S3Requests,
    private readonly checksums: S3Checksums,
    private readonly target: { Bucket: string; Key: string },
    private readonly stored: object,
    private readonly where: string,
  ) {}

  async run(
    file: LocalFile,
    { signal, progress }: Pick<RunContext, 'signal' | 'progress'>,
  ): Promise<UploadResult> {
    const size = Math.max(MIN_PART_BYTES, Math.ceil(file.bytes / MAX_PARTS / 1e6) * 1e6);
    const reportBytes = (done: number): void =>
      progress({ phase: `Copying to ${this.where}`, done, total: file.bytes, unit: 'bytes' });
    if (file.bytes <= size) {
      let uploaded: UploadResult = { confirmed: undefined, version: undefined };
      for await (const chunk of readVerifiedChunks(file, size, { signal })) {
        uploaded = await this.putWhole(chunk, signal);
      }
      reportBytes(file.bytes);
      return uploaded;
    }
    const { UploadId, listParts: existingParts } = await this.resumeOrStart(signal);
    const parts: CompletedPart[] = [];
    const partChecksums: Buffer[] = [];
    const inFlight = new Set<Promise<void>>();
    let done = 0;
    let failure: unknown;
    const unconfirmedParts: number[] = [];
    const send = async (PartNumber: number, Body: Buffer): Promise<void> => {
      const checksum = this.checksums.compute(Body);
      partChecksums[PartNumber - 1] = checksum;
      let part: StoredChecksums = existingParts.get(PartNumber) ?? {};
      const hasSameSize = existingParts.get(PartNumber)?.Size === Body.length;
      if (!hasSameSize || !(this.isOpaque || this.checksums.matches(part, checksum))) {
        const sent = {
          ...this.target,
          UploadId,
          PartNumber,
          Body,
          ...this.checksums.requestFields(checksum),
        };
        part = await this.requests.transfer('s3:PutObject', signal, () =>
          this.client.send(new UploadPartCommand(sent), { abortSignal: signal }),
        );
        this.isOpaque ||= !this.checksums.matches(part, checksum);
      } else if (!this.checksums.matches(part, checksum)) unconfirmedParts.push(PartNumber);
      const { ETag } = part;
      const checksumField = this.checksums.algorithm && {
        ChecksumSHA256: checksum.toString('base64'),
      };
      parts.push({ PartNumber, ETag, ...checksumField });
      reportBytes((done += Body.length));
    };
    try {
      let number = 0;
      for await (const chunk of readVerifiedChunks(file, size, { signal })) {
        if (failure !== undefined) break;
        const sent: Promise<void> = send(++number, chunk)
          .catch((error: unknown) => void (failure ??= error))
          .finally(() => inFlight.delete(sent));
        inFlight.add(sent);
        // The first part shows whether the existing parts can be recognized by their checksums.
        const isFirst = number === 1 && existingParts.size > 0;
        if (isFirst || inFlight.size >= PARALLEL_PARTS) await Promise.race(inFlight);
      }
    } finally {
      await Promise.all(inFlight);
    }
    // The uploaded parts are kept, so that the next attempt can resume.
    if (failure !== undefined) throw failure as Error;
    parts.sort((a, b) => (a.PartNumber ?? 0) - (b.PartNumber ?? 0));
    const completion = { ...this.target, UploadId, MultipartUpload: { Parts: parts } };
    // Amazon may need minutes to assemble a large file, and sends whitespace meanwhile.
    const response = await this.requests.transfer('s3:PutObject', signal, () =>
      this.client.send(new CompleteMultipartUploadCommand(completion), { abortSignal: signal }),
    );
    const checksum = this.checksums.compute(Buffer.concat(partChecksums));
    const isVerified = !this.isOpaque && this.checksums.matches(response, checksum, parts.length);
    const fallback = unconfirmedParts.length === 0 ? 'requests' : undefined;
    return { confirmed: isVerified ? 'checksum' : fallback, version: response.VersionId };
  }

  private async putWhole(Body: Buffer, signal: AbortSignal): Promise<UploadResult> {
    const checksum = this.checksums.compute(Body);
    const put = { ...this.stored, ...this.target, Body, ...this.checksums.requestFields(checksum) };
    const response = await this.requests.transfer('s3:PutObject', signal, () =>
      this.client.send(new PutObjectCommand(put), { abortSignal: signal }),
    );
    const confirmed = this.checksums.matches(response, checksum) ? 'checksum' : 'requests';
    return { confirmed, version: response.VersionId };
  }

  /** Resumes an interrupted upload with its existing parts, or starts a new one. */
  private async resumeOrStart(
    signal: AbortSignal,
  ): Promise<{ UploadId: string; listParts: Map<number, Part> }> {
    try {
      const before = await this.findUnfinishedUpload(signal);
      if (before !== undefined)
        return { UploadId: before, listParts: await this.listParts(before, signal) };
    } catch (error) {
      // If the service or the user can't list uploads, the upload starts from the beginning.
      if (!isRefusedByService(error)) throw error;
    }
    const ChecksumAlgorithm = this.checksums.algorithm;
    const created = new CreateMultipartUploadCommand({
      ...this.stored,
      ...this.target,
      ...defined({ ChecksumAlgorithm }),
    });
    const { UploadId } = await this.requests.send('s3:PutObject', signal, (options) =>
      this.client.send(created, options),
    );
    if (UploadId !== undefined) return { UploadId, listParts: new Map() };
    throw copyErrors.failed({ message: `${this.where} did not start the upload.` });
  }

  /** Finds the newest unfinished upload of this file. Others are deleted, because their parts cost money. */
  private async findUnfinishedUpload(signal: AbortSignal): Promise<string | undefined> {
    const { Bucket, Key } = this.target;
    const listed = await this.requests.send('s3:ListBucketMultipartUploads', signal, (options) =>
      this.client.send(new ListMultipartUploadsCommand({ Bucket, Prefix: Key }), options),
    );
    const time = ({ Initiated }: MultipartUpload) => Initiated?.getTime() ?? 0;
    const uploadsOfKey = (listed.Uploads ?? []).filter((upload) => upload.Key === Key);
    uploadsOfKey.sort((a, b) => time(b) - time(a));
    // S3 refuses parts with another kind of checksum than the upload was started with.
    const { algorithm } = this.checksums;
    const isUsable = (upload: MultipartUpload) =>
      algorithm === undefined || upload.ChecksumAlgorithm === algorithm;
    const newest = uploadsOfKey.find(isUsable);
    for (const { UploadId } of uploadsOfKey.filter((upload) => upload !== newest)) {
      await this.requests
        .send('s3:AbortMultipartUpload', signal, (options) =>
          this.client.send(new AbortMultipartUploadCommand({ ...this.target, UploadId }), options),
        )
        .catch((error: unknown) => {
          if (!isRefusedByService(error)) throw error;
        });
    }
    return newest?.UploadId;
  }

  private async listParts(UploadId: string, signal: AbortSignal): Promise<Map<number, Part>> {
    const parts = new Map<number, Part>();
    // A part that is not listed is sent again, so a list that is cut off does no harm.
    for (let last = -1, next = 0; next > last && Math.max(next, parts.size) < MAX_PARTS;) {
      last = next;
      const input = { ...this.target, UploadId, PartNumberMarker: String(next) };
      const page = await this.requests.send('s3:ListMultipartUploadParts', signal, (options) =>
        this.client.send(new ListPartsCommand(input), options),
      );
      for (const part of page.Parts ?? []) parts.set(part.PartNumber ?? 0, part);
      next = page.IsTruncated === true ? Number(page.NextPartNumberMarker) : 0;
    }
    return parts;
  }
}
