import { openpgpErrors } from './errors';
import { endsEarlyError } from './byteSource';
import { skimText, textDecoderFor } from '../core/util/textEncoding';

const BEGIN = '-----BEGIN PGP MESSAGE-----';
const MAX_LINE_LENGTH = 1 << 16;
/** The limit for consecutive bytes without encrypted data: headers, empty lines and trailing text. */
const MAX_OTHER_BYTES = 4 << 20;

/** Whether the bytes start an ASCII-armored message. 64 bytes are enough. */
export function isArmored(head: Uint8Array): boolean {
  return skimText(head.subarray(0, 64)).trimStart().startsWith(BEGIN);
}

/**
 * Removes the armor (RFC 4880 section 6.2). Its checksum is ignored, because the content has a stronger one. As with
 * gpg, text may follow, but another message may not.
 *
 * @param armored its first chunk is what `isArmored` has accepted
 * @throws `openpgp.damaged`
 */
export async function* dearmor(
  armored: AsyncIterable<Uint8Array>,
): AsyncGenerator<Buffer, void, undefined> {
  let state: 'before' | 'headers' | 'body' | 'after' = 'before';
  let digits = '';
  let otherBytes = 0;
  for await (const { lines, bytes } of splitLines(armored)) {
    for (const line of lines) {
      if (line.includes(BEGIN)) {
        if (state === 'after') throw secondMessageError();
        if (state === 'before') state = 'headers';
      } else if (state === 'headers') {
        if (line === '') state = 'body';
      } else if (state === 'body') {
        if (line.startsWith('-----END')) state = 'after';
        else if (!line.startsWith('=')) digits += line;
      }
    }
    const decodableLength = digits.length - (digits.length % 4);
    otherBytes = decodableLength > 0 ? 0 : otherBytes + bytes;
    if (otherBytes > MAX_OTHER_BYTES) throw tooMuchTextError();
    if (decodableLength > 0) yield decodeBase64(digits.slice(0, decodableLength));
    digits = digits.slice(decodableLength);
  }
  if (state !== 'after') throw endsEarlyError();
  yield decodeBase64(digits);
}

async function* splitLines(
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<{ lines: string[]; bytes: number }, void, undefined> {
  let rest = '';
  let decoder: TextDecoder | undefined;
  for await (const chunk of chunks) {
    decoder ??= textDecoderFor(chunk);
    const lines = decoder.decode(chunk, { stream: true }).split('\n');
    lines[0] = rest + (lines[0] ?? '');
    rest = lines.pop() ?? '';
    // Armor has short lines, so this is other text.
    if (rest.length > MAX_LINE_LENGTH) lines.push(rest.slice(0, -BEGIN.length));
    if (rest.length > MAX_LINE_LENGTH) rest = rest.slice(-BEGIN.length);
    yield { lines: lines.map((line) => line.trimEnd()), bytes: chunk.length };
  }
  yield { lines: [rest.trimEnd()], bytes: 0 };
}

function decodeBase64(digits: string): Buffer {
  if (/^[A-Za-z0-9+/]*={0,2}$/.test(digits)) return Buffer.from(digits, 'base64');
  throw openpgpErrors.damaged({
    message:
      'The armour of the encrypted file is damaged: it contains characters that are not base64.',
  });
}

function tooMuchTextError() {
  return openpgpErrors.damaged({
    message: `The encrypted file contains more than ${MAX_OTHER_BYTES >> 20} MiB of other text.`,
  });
}

function secondMessageError() {
  return openpgpErrors.damaged({ message: 'A second encrypted message follows the first.' });
}

/** Armors a small message. gpg 2.2 needs the checksum (RFC 4880 section 6.1). */
export function armor(message: Buffer): string {
  let crc = 0xb704ce;
  for (const byte of message) {
    crc ^= byte << 16;
    for (let bit = 0; bit < 8; bit++) crc = (crc << 1) ^ (crc & 0x800000 ? 0x1864cfb : 0);
  }
  const lines = message.toString('base64').match(/.{1,64}/g) ?? [];
  const checksum = Buffer.of(crc >> 16, crc >> 8, crc).toString('base64');
  return [BEGIN, '', ...lines, `=${checksum}`, '-----END PGP MESSAGE-----', ''].join('\n');
}
