import { type CipherOCBTypes, createDecipheriv, getCiphers, hkdfSync } from 'node:crypto';
import { aeadDamagedError, OCB_NONCE_BYTES, TAG_BYTES, type AeadPacket } from './aeadPacket';
import { ByteSource, MAX_DECRYPT_CHUNK_BYTES } from './byteSource';
import { Tag } from './packets';

const SALT_BYTES = 32;
const NUMBER_BYTES = 8;

/** OpenSSL has OCB. BoringSSL, which desktop VS Code uses, does not. */
export const hasNodeOcb = (): boolean => getCiphers().includes('aes-256-ocb');

/**
 * Yields the packets inside, each chunk only after its tag was verified.
 *
 * @throws `openpgp.damaged`
 */
export async function* decryptOcbWithNode(packet: AeadPacket): AsyncGenerator<Buffer> {
  const source = new ByteSource(packet.body);
  const isIndexed = packet.tag === Tag.aeadProtected;
  const header = Buffer.of(0xc0 | packet.tag, ...packet.head);
  const { key, iv } = isIndexed
    ? { key: packet.key, iv: await source.readExactly(OCB_NONCE_BYTES) }
    : deriveKey(packet.key, await source.readExactly(SALT_BYTES), header);
  let index = 0;
  let total = 0;
  const open = (sealed: Buffer, ...more: Buffer[]) => {
    const nonce = Buffer.from(iv);
    const at = nonce.length - NUMBER_BYTES;
    nonce.writeBigUInt64BE(nonce.readBigUInt64BE(at) ^ BigInt(index), at);
    const associated = Buffer.concat([header, ...(isIndexed ? [encode(index)] : []), ...more]);
    index++;
    total += sealed.length - TAG_BYTES;
    const plain = openOcb(key, nonce, associated, sealed);
    if (plain === undefined) throw aeadDamagedError();
    return plain;
  };

  const sealedBytes = packet.chunkBytes + TAG_BYTES;
  let parts: Buffer[] = [];
  let bytes = 0;
  for await (const part of source.readRest()) {
    parts.push(part);
    // The last tag is that of the whole message.
    if ((bytes += part.length) <= sealedBytes + TAG_BYTES) continue;
    let rest = Buffer.concat(parts);
    for (; rest.length > sealedBytes + TAG_BYTES; rest = rest.subarray(sealedBytes))
      yield* open(rest.subarray(0, sealedBytes));
    [parts, bytes] = [[rest], rest.length];
  }
  const rest = Buffer.concat(parts);
  const last = bytes > TAG_BYTES ? open(rest.subarray(0, -TAG_BYTES)) : [];
  open(rest.subarray(-TAG_BYTES), encode(total));
  yield* last;
}

/** Returns the plain bytes in pieces, or undefined if the tag at the end of `sealed` does not fit. */
export function openOcb(
  key: Uint8Array,
  nonce: Uint8Array,
  associated: Uint8Array,
  sealed: Buffer,
): Buffer[] | undefined {
  if (sealed.length < TAG_BYTES) return undefined;
  const name = `aes-${key.length * 8}-ocb` as CipherOCBTypes;
  const decipher = createDecipheriv(name, key, nonce, { authTagLength: TAG_BYTES });
  decipher.setAuthTag(sealed.subarray(-TAG_BYTES)).setAAD(associated);
  const data = sealed.subarray(0, -TAG_BYTES);
  const plain = [];
  for (let at = 0; at < data.length; at += MAX_DECRYPT_CHUNK_BYTES)
    plain.push(decipher.update(data.subarray(at, at + MAX_DECRYPT_CHUNK_BYTES)));
  try {
    return [...plain, decipher.final()].filter(({ length }) => length > 0);
  } catch {
    return undefined;
  }
}

/** RFC 9580 section 5.13.2. */
function deriveKey(sessionKey: Uint8Array, salt: Buffer, header: Buffer) {
  const { length } = sessionKey;
  const derived = Buffer.from(
    hkdfSync('sha256', sessionKey, salt, header, length + OCB_NONCE_BYTES),
  );
  return {
    key: derived.subarray(0, length),
    iv: derived.fill(0, derived.length - NUMBER_BYTES).subarray(length),
  };
}

function encode(number: number): Buffer {
  const bytes = Buffer.alloc(NUMBER_BYTES);
  bytes.writeBigUInt64BE(BigInt(number));
  return bytes;
}
