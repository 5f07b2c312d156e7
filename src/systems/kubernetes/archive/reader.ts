import { createHash } from 'node:crypto';
import * as z from 'zod';
import { coreErrors, hasCode } from '../../../core/errors';
import { Gunzip } from '../../shared/gunzip';
import { assertKnownVersion, snapshotErrors } from '../../../archives/snapshotErrors';
import type { TarEntry } from '../../../archives/tar/tarHeaders';
import { TarReader } from '../../../archives/tar/tarReader';
import { parseJson } from '../../../core/util/parseJson';
import type { Resource } from '../objects/resource';
import { MAX_OBJECT_BYTES, parseObject } from '../objects/object';
import type { StoredObject } from '../objects/walkedObject';
import { HEADER_FILE } from './formatInfo';
import {
  checksumLine,
  fileOf,
  FORMAT_NAME,
  FORMAT_VERSION,
  type Header,
  headerSchema,
  type Summary,
  SUMMARY_FILE,
  summarySchema,
} from './layout';

const OBJECT_FILE = /^(?:cluster|namespace\/[^/]+)\/([^/]+)\/[^/]+\.json$/;

/** Reads and verifies an archive in one pass. Don't reuse chunks: they are kept until they are decompressed. */
export class ArchiveReader {
  header: Header | undefined;
  summary: Summary | undefined;
  readonly #resources = new Map<string, Resource>();
  readonly #hash = createHash('sha256');
  /** Reported only once gzip's checksum shows that no damage has changed the version. */
  #newerVersion: Error | undefined;
  #file = '';
  #parts: Buffer[] = [];
  readonly #tar = new TarReader(
    {
      entry: (entry) => this.#begin(entry),
      data: (buffer, start, end) => this.#parts.push(buffer.subarray(start, end)),
      entryEnd: () => this.#end(Buffer.concat(this.#parts.splice(0))),
    },
    { what: 'The backup' },
  );
  readonly #gunzip = new Gunzip((chunk) => this.#unpack(chunk));

  /** @param take gets objects before the checksum is known, so act on them only after `finish` */
  constructor(private readonly take: (stored: StoredObject) => void) {}

  get bytesIn(): number {
    return this.#gunzip.bytesIn;
  }

  push(chunk: Uint8Array): Promise<void> {
    return this.#gunzip.push(chunk);
  }

  /** Resolves only if the archive is intact. */
  async finish(): Promise<{ header: Header; summary: Summary }> {
    await this.#gunzip.finish();
    if (this.#newerVersion !== undefined) throw this.#newerVersion;
    this.#tar.finish();
    const { header, summary } = this;
    if (header !== undefined && summary !== undefined) return { header, summary };
    throw snapshotErrors.missingMember({ message: `The backup has no ${SUMMARY_FILE}.` });
  }

  destroy(): void {
    this.#gunzip.destroy(coreErrors.cancelled({ message: 'The verification was stopped.' }));
  }

  #unpack(chunk: Buffer): void {
    try {
      if (this.#newerVersion === undefined) this.#tar.push(chunk);
    } catch (error) {
      if (!hasCode(error, /^snapshot\.unknownFormat$/)) throw error;
      this.#newerVersion = error as Error;
    }
  }

  #begin({ path, type, stored }: TarEntry): void {
    this.#file = path;
    if (type !== 'file') throw snapshotErrors.unsafeMember(this.#problem('is not a plain file'));
    if (this.summary !== undefined || (this.header === undefined) !== (path === HEADER_FILE)) {
      throw snapshotErrors.badOrder(this.#problem('is in the wrong position'));
    }
    if (stored > MAX_OBJECT_BYTES) {
      throw snapshotErrors.tooLarge(this.#problem(`has over ${MAX_OBJECT_BYTES >> 20} MiB`));
    }
  }

  #end(bytes: Buffer): void {
    if (this.#file === SUMMARY_FILE) {
      this.#readSummary(bytes.toString());
      return;
    }
    this.#hash.update(checksumLine(this.#file, bytes.length)).update(bytes);
    if (this.#file === HEADER_FILE) this.#readHeader(bytes.toString());
    else this.#readObject(bytes);
  }

  #readHeader(text: string): void {
    assertKnownVersion(parseJson(text, z.unknown()), FORMAT_NAME, FORMAT_VERSION);
    this.header = parseJson(text, headerSchema);
    if (this.header === undefined) throw snapshotErrors.badManifest(this.#problem('is damaged'));
    for (const resource of this.header.resources) this.#resources.set(resource.id, resource);
  }

  #readSummary(text: string): void {
    this.summary = parseJson(text, summarySchema);
    if (this.summary === undefined) throw snapshotErrors.badSummary(this.#problem('is damaged'));
    if (this.summary.sha256 === this.#hash.digest('hex')) return;
    throw snapshotErrors.badChecksum({ message: 'The objects do not match their checksum.' });
  }

  #readObject(json: Buffer): void {
    const resource = this.#resources.get(OBJECT_FILE.exec(this.#file)?.[1] ?? '');
    if (resource === undefined) {
      throw snapshotErrors.unexpectedMember(this.#problem('belongs to none of its resources'));
    }
    const object = parseObject(json);
    const { name = '', namespace } = object?.metadata ?? {};
    const ref = { resource: resource.id, namespace, name };
    if (object === undefined || fileOf(ref) !== this.#file) {
      throw snapshotErrors.badDefinition(this.#problem('is not the object that its name says'));
    }
    this.take({ ref, resource, object, json });
  }

  #problem(what: string) {
    return { message: `${JSON.stringify(this.#file.slice(0, 400))} in the backup ${what}.` };
  }
}
