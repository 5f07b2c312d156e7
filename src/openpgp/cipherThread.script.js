// The thread of backgroundCipher.ts. It encrypts each batch in place, and responds in order.
/* global require, Buffer */

const { createCipheriv, createHash } = require('node:crypto');
const { parentPort } = require('node:worker_threads');

const BLOCK_BYTES = 16;
/** Stays in the processor's cache between the hash, the cipher and the XOR. */
const SLICE_BYTES = 64 << 10;
const streams = new Map();

/*
 * In CFB mode, the next block of the key stream is E(key stream XOR plain block). That is the formula of CBC mode, which
 * OpenSSL computes almost twice as fast. So the key stream is the CBC encryption of a block of zeros and the plain blocks.
 */
function begin(key) {
  const zeros = Buffer.alloc(BLOCK_BYTES);
  const cipher = createCipheriv('aes-256-cbc', key, zeros);
  return { cipher, hash: createHash('sha1'), nextKeyBlock: cipher.update(zeros) };
}

/** `bytes` are whole blocks. */
function encrypt(stream, bytes) {
  const keyStream = stream.cipher.update(bytes);
  xorInto(bytes.subarray(0, BLOCK_BYTES), stream.nextKeyBlock);
  xorInto(bytes.subarray(BLOCK_BYTES), keyStream);
  stream.nextKeyBlock.set(keyStream.subarray(-BLOCK_BYTES));
  // Frees it now. This thread would collect it only with tens of megabytes of others.
  keyStream.buffer.transfer(0);
}

function xorInto(target, source) {
  const count = target.length / 8;
  const targetWords = new BigInt64Array(target.buffer, target.byteOffset, count);
  const sourceWords = new BigInt64Array(source.buffer, source.byteOffset, count);
  for (let at = 0; at < count; at++) targetWords[at] ^= sourceWords[at];
}

function update(stream, bytes) {
  for (let at = 0; at < bytes.length; at += SLICE_BYTES) {
    const slice = bytes.subarray(at, at + SLICE_BYTES);
    stream.hash.update(slice);
    encrypt(stream, slice);
  }
  return bytes;
}

/** Appends the SHA-1. The zeros that fill the last block are cut off again. */
function end(stream, bytes) {
  const digest = stream.hash.update(bytes).digest();
  const length = bytes.length + digest.length;
  const blocks = new Uint8Array(Math.ceil(length / BLOCK_BYTES) * BLOCK_BYTES);
  blocks.set(bytes);
  blocks.set(digest, bytes.length);
  encrypt(stream, blocks);
  return blocks.subarray(0, length);
}

parentPort.on('message', ({ id, key, bytes, isLast }) => {
  const stream = streams.get(id) ?? begin(key);
  if (isLast) streams.delete(id);
  else streams.set(id, stream);
  const encrypted = isLast ? end(stream, bytes) : update(stream, bytes);
  parentPort.postMessage(encrypted, [encrypted.buffer]);
});
