import type { RawName } from '../../core/util/fileName';
import { TAR_BLOCK_BYTES, writeHeaderChecksum } from './tarHeaders';

export const NAME_FIELD_BYTES = 100;

/** A name that does not fit is cut off, so it needs a pax record too. */
interface HeaderFields {
  name: RawName;
  link?: RawName;
  typeFlag: string;
  mode: number;
  uid?: number;
  gid?: number;
  size: number;
  /** Whole seconds. A time before 1970 needs a pax record. */
  mtime?: number;
  device?: { major: number; minor: number };
}

/** Builds a ustar header. tar-stream can't write IDs above 262,143, or names that are not UTF-8. */
export function headerBlock(fields: HeaderFields): Buffer {
  const { name, link = '', typeFlag, mode, uid = 0, gid = 0, size, mtime = 0, device } = fields;
  const block = Buffer.alloc(TAR_BLOCK_BYTES);
  block.write(name, 0, NAME_FIELD_BYTES, 'latin1');
  writeNumber(block, 100, 8, mode);
  writeNumber(block, 108, 8, uid);
  writeNumber(block, 116, 8, gid);
  writeNumber(block, 124, 12, size);
  writeNumber(block, 136, 12, Math.max(0, mtime));
  block.write(typeFlag, 156, 'latin1');
  block.write(link, 157, NAME_FIELD_BYTES, 'latin1');
  block.write('ustar\x0000', 257, 'latin1');
  if (device !== undefined) {
    writeNumber(block, 329, 8, device.major);
    writeNumber(block, 337, 8, device.minor);
  }
  writeHeaderChecksum(block);
  return block;
}

/** Writes octal digits, or base 256 if they do not fit. */
function writeNumber(block: Buffer, start: number, length: number, value: number): void {
  const digits = value.toString(8).padStart(length - 1, '0');
  if (digits.length < length) {
    block.write(digits, start, 'latin1');
    return;
  }
  block[start] = 0x80;
  block.writeUIntBE(Math.min(value, 2 ** 48 - 1), start + length - 6, 6);
}
