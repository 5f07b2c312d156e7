import { MAX_OBJECT_BYTES } from '../objects/object';

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const COMMA = 0x2c;
const OPEN_LIST = 0x5b;
const CLOSE_LIST = 0x5d;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;
/** The depth between the items of `{"items":[…]}`. */
const ITEMS_DEPTH = 2;
const MAX_ENVELOPE_BYTES = 1 << 20;

/**
 * Cuts the items out of a list while it arrives. A page can have 500 objects of a megabyte each, and no JSON parser
 * returns an item's original bytes. The syntax is checked by whoever parses the items and the envelope.
 */
export class ListSplitter {
  readonly #envelope: number[] = [];
  #item: Buffer[] = [];
  #itemBytes = 0;
  #depth = 0;
  #inString = false;
  #isEscaped = false;
  #inItems = false;
  #expectsComma = false;

  /** The list with an empty `items`, which is its only array. */
  get envelope(): string {
    return Buffer.from(this.#envelope).toString();
  }

  get isOverLimit(): boolean {
    return this.#itemBytes > MAX_OBJECT_BYTES || this.#envelope.length > MAX_ENVELOPE_BYTES;
  }

  /** Returns the items that end in this chunk. */
  push(chunk: Buffer): Buffer[] {
    const items: Buffer[] = [];
    let start = 0;
    for (let at = 0; at < chunk.length; at++) {
      const wasInItem = this.#isInItem();
      if (wasInItem && this.#inString && !this.#isEscaped) at = skipText(chunk, at);
      const byte = chunk[at] as number;
      this.#read(byte);
      if (this.#isInItem()) {
        if (!wasInItem) start = at;
      } else if (wasInItem) {
        items.push(Buffer.concat([...this.#item, chunk.subarray(start, at + 1)]));
        this.#item = [];
        this.#itemBytes = 0;
        this.#expectsComma = true;
      } else if (this.#inItems && this.#expectsComma && byte === COMMA) {
        this.#expectsComma = false;
      } else {
        this.#envelope.push(byte);
      }
    }
    if (this.#isInItem()) {
      this.#item.push(chunk.subarray(start));
      this.#itemBytes += chunk.length - start;
    }
    return items;
  }

  #isInItem(): boolean {
    return this.#inItems && this.#depth > ITEMS_DEPTH;
  }

  #read(byte: number): void {
    if (this.#inString) {
      if (this.#isEscaped) this.#isEscaped = false;
      else if (byte === BACKSLASH) this.#isEscaped = true;
      else if (byte === QUOTE) this.#inString = false;
    } else if (byte === QUOTE) {
      this.#inString = true;
    } else if (byte === OPEN_OBJECT || byte === OPEN_LIST) {
      if (++this.#depth === ITEMS_DEPTH) this.#inItems = byte === OPEN_LIST;
    } else if (byte === CLOSE_OBJECT || byte === CLOSE_LIST) {
      if (--this.#depth < ITEMS_DEPTH) this.#inItems = false;
    }
  }
}

/** Returns the position of the next quote or backslash, or of the last byte. Most bytes of a list are in strings. */
function skipText(chunk: Buffer, from: number): number {
  const last = chunk.length - 1;
  for (let at = from; at < last; at++) {
    const byte = chunk[at];
    if (byte === QUOTE || byte === BACKSLASH) return at;
  }
  return last;
}
