import { openpgpErrors } from './errors';
import type { ByteSource } from './byteSource';
import { readPacket, Tag, readWholeBody, type Packet } from './packets';

/** The packets before the encrypted data, which contain the session key for each recipient and passphrase. */
export interface MessageHead {
  /** Packets that a private key opens. */
  forKeys: { keyId: string; body: Buffer }[];
  /** Packets that a passphrase opens. */
  forPassphrases: Buffer[];
  /** The packet of the encrypted data; undefined when there is none. */
  data: Packet | undefined;
}

export function emptyHead(): MessageHead {
  return { forKeys: [], forPassphrases: [], data: undefined };
}

/**
 * Reads the packets up to the encrypted data.
 *
 * @param head is filled as far as the bytes go, even if an error follows
 * @throws `openpgp.damaged`
 */
export async function readMessageHead(
  source: ByteSource,
  head = emptyHead(),
): Promise<MessageHead> {
  // No real message has more recipients.
  for (let count = 0; count < 1000; count++) {
    const packet = await readPacket(source);
    if (packet === undefined) return head;
    if (packet.tag === Tag.publicKeySession || packet.tag === Tag.passphraseSession) {
      addSessionKeyPacket(head, packet.tag, await readWholeBody(packet));
    } else if (packet.tag === Tag.marker) await readWholeBody(packet);
    else {
      head.data = packet;
      return head;
    }
  }
  return head;
}

function addSessionKeyPacket(head: MessageHead, tag: number, body: Buffer): void {
  const versions = tag === Tag.passphraseSession ? [4, 5, 6] : [2, 3, 6];
  if (!versions.includes(body[0] ?? 0)) throw damagedHeadError();
  if (tag === Tag.passphraseSession) head.forPassphrases.push(body);
  else head.forKeys.push({ keyId: recipientId(body), body });
}

/** Version 3, RFC 4880 section 5.1, and version 6, RFC 9580 section 5.1.2: 16 hex digits, in upper case. */
function recipientId(body: Buffer): string {
  const id = body[0] === 6 ? fingerprintId(body) : body.subarray(1, 9);
  return id.toString('hex').toUpperCase().padStart(16, '0');
}

function fingerprintId(body: Buffer): Buffer {
  const fingerprint = body.subarray(3, 2 + (body[1] ?? 0));
  return body[2] === 4 ? fingerprint.subarray(-8) : fingerprint.subarray(0, 8);
}

/** Whether the first packet can start an encrypted message. Few other files start with these bytes. */
export function startsEncryptedMessage(head: Uint8Array): boolean {
  const [first = 0] = head;
  const tag = first & 0x40 ? first & 0x3f : (first & 0x3c) >> 2;
  const begins: unknown[] = [Tag.publicKeySession, Tag.passphraseSession, Tag.marker];
  return (first & 0x80) !== 0 && begins.includes(tag);
}

function damagedHeadError() {
  const message = 'The encrypted file is damaged, or has an unknown version.';
  return openpgpErrors.damaged({ message });
}
