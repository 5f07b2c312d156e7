import { contentsErrors } from '../contents/errors';
import { throwIfCancelled } from '../errors';
import type { Contents, ContentsObject, CoverageRule, Listing } from '../ports';
import { packBlocks } from './blocks';
import type { Block } from './blocks';

/** The bytes of an object's SHA-256 that are kept: one AES block. */
export const DIGEST_BYTES = 16;
/** The numbers of each object in `Listing.facts`: the end of its path, its type and its size. */
export const FACTS = 3;

/** Collects the objects of a backup in any order. */
export class ListingBuilder {
  readonly #kinds: string[] = [];
  #paths = Buffer.allocUnsafeSlow(1 << 12);
  #digests = Buffer.allocUnsafeSlow(1 << 12);
  #facts = new Float64Array(1 << 9);
  #count = 0;
  #pathBytes = 0;
  readonly #blocks: Block[] = [];
  /** The first object that is in no block yet. */
  #blockStart = 0;

  /** @param limit the maximum number of objects */
  constructor(private readonly limit = Infinity) {}

  add(object: Pick<ContentsObject, 'path' | 'kind' | 'size' | 'secret' | 'fingerprint'>): void {
    const { path, kind, size, secret, fingerprint } = object;
    this.#assertBelowLimit(this.#count);
    this.#makeRoom(path.length * 3);
    let kindIndex = this.#kinds.indexOf(kind);
    if (kindIndex < 0) kindIndex = this.#kinds.push(kind) - 1;
    this.#pathBytes += this.#paths.write(path, this.#pathBytes);
    this.#digests.write(fingerprint, this.#count * DIGEST_BYTES, DIGEST_BYTES, 'base64');
    const at = this.#count++ * FACTS;
    this.#facts[at] = this.#pathBytes;
    this.#facts[at + 1] = kindIndex * 2 + Number(secret);
    this.#facts[at + 2] = size;
  }

  /** Ends a block with the objects that were added since the previous one. */
  endBlock(digest: string): void {
    const first = this.#blockStart;
    this.#blockStart = this.#count;
    if (this.#count > first) this.#blocks.push({ digest, first, count: this.#count - first });
  }

  /** Stands for the objects of a block that the notes already have. */
  skipBlock(digest: string): void {
    this.#assertBelowLimit(this.#blocks.length);
    this.#blocks.push({ digest, first: 0, count: 0 });
  }

  finish(coverage?: readonly CoverageRule[]): Listing {
    return {
      kinds: this.#kinds,
      paths: this.#paths.subarray(0, this.#pathBytes),
      digests: this.#digests.subarray(0, this.#count * DIGEST_BYTES),
      facts: this.#facts.subarray(0, this.#count * FACTS),
      blocks: packBlocks(this.#blocks),
      coverage,
    };
  }

  #assertBelowLimit(count: number): void {
    if (count < this.limit) return;
    throw contentsErrors.tooLarge({
      message: `The backup has more than ${this.limit} objects.`,
      next: 'Its notes are made when they are first needed.',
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
export async function listingOf(
  contents: Contents,
  signal?: AbortSignal,
  limit?: number,
): Promise<Listing> {
  const builder = new ListingBuilder(limit);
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

/** As `Buffer.compare`, whose call costs more than comparing a path. */
export function compareBytes(
  a: Uint8Array,
  aStart: number,
  aEnd: number,
  b: Uint8Array,
  bStart: number,
  bEnd: number,
): number {
  const length = Math.min(aEnd - aStart, bEnd - bStart);
  for (let i = 0; i < length; i++) {
    const order = (a[aStart + i] as number) - (b[bStart + i] as number);
    if (order !== 0) return order;
  }
  return aEnd - aStart - (bEnd - bStart);
}
