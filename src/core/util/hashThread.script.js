// The thread of backgroundHash.ts. It responds in order, and gives each buffer back.
/* global require */

const { createHash } = require('node:crypto');
const { parentPort } = require('node:worker_threads');

const hashes = new Map();
parentPort.on('message', ({ id, algorithm, bytes, isLast }) => {
  const hash = (hashes.get(id) ?? createHash(algorithm)).update(bytes);
  if (isLast) hashes.delete(id);
  else hashes.set(id, hash);
  const { buffer } = bytes;
  parentPort.postMessage({ buffer, digest: isLast ? hash.digest('hex') : '' }, [buffer]);
});
