import { openpgpErrors } from './errors';

export const OCB = 2;
export const OCB_NONCE_BYTES = 15;
export const TAG_BYTES = 16;

/** A packet that is encrypted in chunks, each with its own tag. A last tag covers their total length. */
export interface AeadPacket {
  tag: number;
  /** The version, the cipher, the mode, and the code of the chunks' size. */
  head: Buffer;
  /** What follows the head. */
  body: AsyncIterable<Buffer>;
  key: Uint8Array;
  chunkBytes: number;
}

export function aeadDamagedError(cause?: unknown) {
  return openpgpErrors.damaged({
    message: 'The encrypted file was truncated or changed after it was written.',
    cause,
  });
}
