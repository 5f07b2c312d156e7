import { coreErrors } from '../errors';
import type { Listing } from '../ports';

/*
 * A block is a stretch of a backup's bytes with complete objects. The index keep the digests of the newest backup's
 * blocks. A lister skips a block that it finds there, so the index of the next backup cost only what has changed.
 *
 *   block   digest (16 bytes), first object, number of objects, length (4 bytes each)
 */

const DIGEST_BYTES = 16;
const BLOCK_BYTES = DIGEST_BYTES + 12;

/** In a listing, objects are numbered as listed, and a skipped block has none. In the index, they are in path order. */
export interface Block {
  /** One character for each byte. */
  digest: string;
  first: number;
  count: number;
  /** Its bytes, so that a lister can recognize it without parsing it. 0 if it must be parsed. */
  length: number;
}

/** @param sha256 of the block's bytes, with one character for each byte */
export const blockDigest = (sha256: string): string => sha256.slice(0, DIGEST_BYTES);

export function packBlocks(blocks: readonly Block[]): Buffer {
  const bytes = Buffer.alloc(blocks.length * BLOCK_BYTES);
  let at = 0;
  for (const { digest, first, count, length } of blocks) {
    at += bytes.write(digest, at, 'latin1');
    at = bytes.writeUInt32BE(first, at);
    at = bytes.writeUInt32BE(count, at);
    at = bytes.writeUInt32BE(length, at);
  }
  return bytes;
}

export function unpackBlocks(packed: Uint8Array = new Uint8Array()): Block[] {
  const bytes = Buffer.from(packed.buffer, packed.byteOffset, packed.length);
  const blocks: Block[] = [];
  for (let at = 0; at + BLOCK_BYTES <= bytes.length; at += BLOCK_BYTES) {
    blocks.push({
      digest: bytes.toString('latin1', at, at + DIGEST_BYTES),
      first: bytes.readUInt32BE(at + DIGEST_BYTES),
      count: bytes.readUInt32BE(at + DIGEST_BYTES + 4),
      length: bytes.readUInt32BE(at + DIGEST_BYTES + 8),
    });
  }
  return blocks;
}

/** Lower than the number of any block. */
export const NO_BLOCK = -1;

/** Finds the objects of a listing's blocks while the listing is merged into the index. Blocks are numbered as listed. */
export class BlockMerge {
  readonly #blocks: (Block & { found: number; isScattered: boolean })[];
  readonly #ofListed: Int32Array;
  readonly #ofNoted: Int32Array;
  #position = 0;

  /**
   * @param noted the blocks of the newest backup in the index
   * @param rowBytes the size of the index' rows, which limits the number of their objects
   * @throws if the lister has skipped a block that the index don't have
   */
  constructor(listing: Listing, listedObjects: number, indexed: Buffer, rowBytes: number) {
    const listed = unpackBlocks(listing.blocks);
    const hasSkipped = listed.some(({ count }) => count === 0);
    const known = new Map(hasSkipped ? unpackBlocks(indexed).map((one) => [one.digest, one]) : []);
    let notedObjects = 0;
    for (const one of known.values()) notedObjects = Math.max(notedObjects, one.first + one.count);
    this.#ofListed = new Int32Array(listedObjects).fill(NO_BLOCK);
    this.#ofNoted = new Int32Array(Math.min(notedObjects, rowBytes)).fill(NO_BLOCK);
    this.#blocks = listed.map((block, number) => {
      const source = block.count > 0 ? block : known.get(block.digest);
      if (source === undefined) {
        throw coreErrors.unexpected({ message: 'The index changed while the backup was made.' });
      }
      const { digest, first, count, length } = source;
      (source === block ? this.#ofListed : this.#ofNoted).fill(number, first, first + count);
      return { digest, first: 0, count, length, found: 0, isScattered: false };
    });
  }

  /** Returns the block of a listed object. */
  ofListed(object: number): number {
    return this.#ofListed[object] ?? NO_BLOCK;
  }

  /** Returns the skipped block that has this object of the newest backup in the index. */
  ofNoted(object: number): number {
    return object < this.#ofNoted.length ? (this.#ofNoted[object] as number) : NO_BLOCK;
  }

  /** Call this for each object of the new backup, in path order. */
  place(number: number): void {
    const position = this.#position++;
    const block = number === NO_BLOCK ? undefined : this.#blocks[number];
    if (block === undefined) return;
    if (block.found === 0) block.first = position;
    if (position !== block.first + block.found++) block.isScattered = true;
  }

  /** Returns the blocks whose objects are all there, and follow each other in path order. */
  finish(): Buffer {
    return packBlocks(this.#blocks.filter((one) => one.found === one.count && !one.isScattered));
  }
}
