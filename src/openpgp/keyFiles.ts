import type { Key } from 'openpgp';
import { messageOf } from '../core/errors';
import type { KeySource } from '../core/ports';
import type { openpgpErrors } from './errors';
import { skimText } from '../core/util/textEncoding';

/** A key, and its name in messages: its ID, its owner and its file. */
export interface NamedKey {
  key: Key;
  name: string;
}

const KEY_BLOCK = /^(PUBLIC|PRIVATE) KEY BLOCK-----([\s\S]*?)-----END PGP \1 KEY BLOCK-----/;

/**
 * Reads all keys of a text or a file. Armor may be indented or quoted in an email. A file may also be binary.
 *
 * @throws the error that `createError` returns
 */
export async function readKeys(
  source: KeySource,
  createError: typeof openpgpErrors.badKey,
): Promise<NamedKey[]> {
  const isText = typeof source === 'string';
  const bytes = isText ? Buffer.from(source) : source.bytes;
  const subject = isText ? 'The text' : `The file ${source.path}`;
  const found = startsWithKeyPacket(bytes) ? [bytes] : decodeKeyBlocks(bytes);
  const blocks = found.filter((block) => block !== undefined);
  if (blocks.length === 0)
    throw createError({ message: `${subject} does not contain an OpenPGP key.` });
  if (blocks.length < found.length)
    throw createError({ message: `${subject} contains an OpenPGP key that is cut off.` });
  const openpgp = await import('openpgp');
  let keys: Key[];
  try {
    const read = blocks.map((block) => openpgp.readKeys({ binaryKeys: Uint8Array.from(block) }));
    keys = (await Promise.all(read)).flat();
  } catch (cause) {
    throw createError({
      message: `${subject} contains an OpenPGP key that can't be read: ${messageOf(cause)}.`,
      cause,
    });
  }
  return keys.map((key) => ({ key, name: keyNameOf(key, isText ? undefined : source.path) }));
}

/** Whether the bytes begin with the packet of a public or private key. */
function startsWithKeyPacket([first = 0]: Uint8Array): boolean {
  const tag = first & 0x40 ? first & 0x3f : (first & 0x3c) >> 2;
  return (first & 0x80) !== 0 && (tag === 5 || tag === 6);
}

/** Decodes the armored key blocks. A block without an end gives undefined. */
function decodeKeyBlocks(bytes: Uint8Array): (Buffer | undefined)[] {
  const text = skimText(bytes);
  // Split first, so that a block without an end is not searched to the end of the file.
  return text.split('-----BEGIN PGP ').flatMap((part) => {
    const inner = KEY_BLOCK.exec(part)?.[2];
    if (inner === undefined) return /^(PUBLIC|PRIVATE) KEY/.test(part) ? [undefined] : [];
    // Mail programs indent, and quote with ">". Headers contain a colon, and the checksum starts with "=".
    const lines = inner.split(/\r\n|\r|\n/).map((line) => line.replace(/^[>\s]+/, ''));
    return [Buffer.from(lines.filter((line) => !/^=|:/.test(line)).join(''), 'base64')];
  });
}

/** 16 hex digits, as gpg prints them. */
export function hexKeyId(key: Pick<Key, 'getKeyID'>): string {
  return key.getKeyID().toHex().toUpperCase();
}

function keyNameOf(key: Key, path: string | undefined): string {
  const [user] = key.getUserIDs();
  const owner = user === undefined ? '' : ` (${user})`;
  return `${hexKeyId(key)}${owner}${path === undefined ? '' : ` of ${path}`}`;
}
