import { contentsErrors } from '../contents/errors';
import type { Fingerprints } from '../contents/fingerprint';
import { fileFingerprint } from '../contents/storedFile';
import { describeValue } from '../contents/storedValue';
import { throwIfCancelled } from '../errors';
import { isSecretFile } from '../masking/names';
import type { DataContent } from '../model/incrementalData';
import type {
  Contents,
  ContentsObject,
  CoverageRule,
  ObjectVisitor,
  WalkedFile,
  WalkedObject,
} from '../ports';
import { compareBytes } from '../util/compareBytes';

/** The bytes of an object's SHA-256 that are kept: one AES block. */
export const DIGEST_BYTES = 16;
/** The numbers of each object in `Listing.facts`: the end of its path, its type and its size. */
export const FACTS = 3;

/** Limits the memory that the index adds to a backup or a verification. */
export const MAX_OBJECTS_ON_THE_WAY = 1_000_000;

/**
 * The path, kind, size and digest of each object in a backup. It is packed, because a million JavaScript objects would take
 * several times the memory. It is never stored.
 */
export interface Listing {
  kinds: string[];
  paths: Uint8Array;
  digests: Uint8Array;
  facts: Float64Array;
  /** The digests of the few objects that have a base fingerprint, by their number. */
  bases: ReadonlyMap<number, Uint8Array>;
  coverage?: readonly CoverageRule[] | undefined;
  /** Where an incremental backup has its contents, so that other backups can be compared with them. */
  snapshots?: readonly Pick<DataContent, 'id' | 'repository' | 'snapshot' | 'path'>[] | undefined;
}

/** Collects the objects of a backup in any order. */
export class ListingBuilder implements ObjectVisitor {
  readonly #kinds: string[] = [];
  #paths = Buffer.allocUnsafeSlow(1 << 12);
  #digests = Buffer.allocUnsafeSlow(1 << 12);
  #facts = new Float64Array(1 << 9);
  readonly #bases = new Map<number, Uint8Array>();
  #count = 0;
  #pathBytes = 0;
  /** The hard links, by the path of their file. */
  readonly #hardLinks = new Map<string, number[]>();

  /** @param limit the maximum number of objects */
  constructor(private readonly limit = Infinity) {}

  object(object: WalkedObject): void {
    this.add(describeValue(object));
  }

  fileBytes(): void {
    // The walker computes the checksum.
  }

  file(file: WalkedFile): void {
    const { path, kind, size, sameAs } = file;
    const secret = isSecretFile(path, size);
    this.add({ path, kind, size, fingerprint: fileFingerprint(file), secret });
    if (sameAs === undefined) return;
    const links = this.#hardLinks.get(sameAs) ?? [];
    links.push(this.#count - 1);
    this.#hardLinks.set(sameAs, links);
  }

  add(object: Pick<ContentsObject, 'path' | 'kind' | 'size' | 'secret'> & Fingerprints): void {
    const { path, kind, size, secret, fingerprint, baseFingerprint } = object;
    this.#assertBelowLimit();
    this.#makeRoom(path.length * 3);
    let kindIndex = this.#kinds.indexOf(kind);
    if (kindIndex < 0) kindIndex = this.#kinds.push(kind) - 1;
    this.#pathBytes += this.#paths.write(path, this.#pathBytes);
    this.#digests.write(fingerprint, this.#count * DIGEST_BYTES, DIGEST_BYTES, 'base64');
    if (baseFingerprint !== undefined) {
      this.#bases.set(this.#count, Buffer.alloc(DIGEST_BYTES, baseFingerprint, 'base64'));
    }
    const at = this.#count++ * FACTS;
    this.#facts[at] = this.#pathBytes;
    this.#facts[at + 1] = kindIndex * 2 + Number(secret);
    this.#facts[at + 2] = size;
  }

  finish(coverage?: readonly CoverageRule[]): Listing {
    const listing = {
      kinds: this.#kinds,
      paths: this.#paths.subarray(0, this.#pathBytes),
      digests: this.#digests.subarray(0, this.#count * DIGEST_BYTES),
      facts: this.#facts.subarray(0, this.#count * FACTS),
      bases: this.#bases,
      coverage,
    };
    if (this.#hardLinks.size > 0) this.#resolveHardLinks(listing);
    return listing;
  }

  /** Gives each hard link the size and the digest of its file. */
  #resolveHardLinks(listing: Listing): void {
    const facts = this.#facts;
    for (let file = 0; file < this.#count; file++) {
      const path = this.#paths.toString('utf8', pathStart(listing, file), pathEnd(listing, file));
      const type = facts[file * FACTS + 1] as number;
      for (const link of this.#hardLinks.get(path) ?? []) {
        this.#digests.copyWithin(
          link * DIGEST_BYTES,
          file * DIGEST_BYTES,
          (file + 1) * DIGEST_BYTES,
        );
        facts[link * FACTS + 2] = facts[file * FACTS + 2] as number;
        // Another name for a symbolic link or a device is of that kind too.
        if (this.#kinds[type >> 1] !== 'file') facts[link * FACTS + 1] = type;
      }
    }
  }

  #assertBelowLimit(): void {
    if (this.#count < this.limit) return;
    throw contentsErrors.tooLarge({
      message: `The backup has more than ${this.limit} objects.`,
      next: 'It is added to the index when that is first needed.',
    });
  }

  #makeRoom(pathBytes: number): void {
    this.#paths = withRoom(this.#paths, this.#pathBytes + pathBytes);
    this.#digests = withRoom(this.#digests, (this.#count + 1) * DIGEST_BYTES);
    if ((this.#count + 1) * FACTS <= this.#facts.length) return;
    const larger = new Float64Array(this.#facts.length * 2);
    larger.set(this.#facts);
    this.#facts = larger;
  }
}

/** Returns the buffer, or a copy with at least this length. */
export function withRoom(buffer: Buffer<ArrayBuffer>, length: number): Buffer<ArrayBuffer> {
  if (length <= buffer.length) return buffer;
  const larger = Buffer.allocUnsafeSlow(Math.max(length, buffer.length * 2));
  buffer.copy(larger);
  return larger;
}

/** Lists contents that are open. */
export async function listingOf(contents: Contents, signal?: AbortSignal): Promise<Listing> {
  const builder = new ListingBuilder();
  for await (const object of contents.walk()) {
    if (signal) throwIfCancelled(signal);
    builder.add(object);
  }
  return builder.finish(contents.coverage);
}

/** The position of an object's path in `Listing.paths`. */
export const pathStart = ({ facts }: Listing, object: number): number =>
  object === 0 ? 0 : (facts[(object - 1) * FACTS] as number);
export const pathEnd = ({ facts }: Listing, object: number): number =>
  facts[object * FACTS] as number;

/** Returns the objects' numbers in path order. Of two equal paths the later one wins, as in a restore. */
export function inPathOrder(listing: Listing): number[] {
  const { paths, facts } = listing;
  const equal = new Set<number>();
  const all: number[] = [];
  for (let object = 0; object < facts.length / FACTS; object++) all.push(object);
  all.sort((a, b) => {
    const aStart = pathStart(listing, a);
    const bStart = pathStart(listing, b);
    const order = compareBytes(
      paths,
      aStart,
      pathEnd(listing, a),
      paths,
      bStart,
      pathEnd(listing, b),
    );
    // A sort compares all neighbours, so this finds every path that occurs again.
    if (order === 0) equal.add(Math.min(a, b));
    return order;
  });
  return equal.size === 0 ? all : all.filter((object) => !equal.has(object));
}
