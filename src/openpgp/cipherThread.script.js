// The thread of backgroundCipher.ts. It responds to each batch with its encryption, in order.
/* global require, Buffer */

const { createCipheriv, createHash } = require('node:crypto');
const { parentPort } = require('node:worker_threads');

const streams = new Map();

function begin(key) {
  return { cipher: createCipheriv('aes-256-cfb', key, Buffer.alloc(16)), hash: createHash('sha1') };
}

parentPort.on('message', ({ id, key, bytes, isLast }) => {
  const stream = streams.get(id) ?? begin(key);
  if (isLast) streams.delete(id);
  else streams.set(id, stream);
  const { cipher, hash } = stream;
  hash.update(bytes);
  const encrypted = cipher.update(isLast ? Buffer.concat([bytes, hash.digest()]) : bytes);
  // Frees the batch now. This thread would collect it only with tens of megabytes of others.
  bytes.buffer.transfer(0);
  parentPort.postMessage(encrypted, [encrypted.buffer]);
});
